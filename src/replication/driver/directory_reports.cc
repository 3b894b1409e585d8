#include "replication/driver/directory_reports.h"

#include <algorithm>
#include <utility>

#include "base/planted_bug.h"
#include "base/simulation_hooks.h"

namespace moldau {
namespace {
constexpr std::string_view kComponent = "broker";
}

DirectoryReports::DirectoryReports(io::Runtime& runtime, ports::ControllerPort& controller, BrokerId self,
                                   std::function<BrokerEpoch()> epoch)
    : runtime_(runtime),
      lane_(runtime.control_lane()),
      controller_(controller),
      self_(self),
      epoch_(std::move(epoch)) {}

void DirectoryReports::report(const TopicPartition& id, const Uuid& directory) {
  if (const auto lost = lost_.find(id); lost != lost_.end()) lost->second = directory;
  waiting_[id] = lost_.contains(id) ? kLostDirectory : directory;
  due_.insert(id);
  send_soon();
}

void DirectoryReports::forget(const TopicPartition& id) {
  if (lost_.contains(id)) return;
  waiting_.erase(id);
  due_.erase(id);
}

// At the end of this turn of the lane: what comes together goes in one request.
void DirectoryReports::send_soon() {
  if (in_flight_.empty() && !timer_) timer_ = lane_.after(Duration(0), [this] { send(); });
}

void DirectoryReports::report_lost(std::map<TopicPartition, Uuid> replicas, io::Task known) {
  if (replicas.empty()) return known();
  lost_ = std::move(replicas);
  lost_known_ = std::move(known);
  for (const auto& [id, directory] : lost_) report(id, directory);
}

void DirectoryReports::send() {
  timer_ = {};
  if (!in_flight_.empty()) return;
  if (due_.empty()) return repeat_later();
  ports::Kept<protocol::AssignReplicasToDirsRequest> request;
  request.message.broker_id = self_.value;
  request.message.broker_epoch = epoch_().value;
  std::map<Uuid, std::map<Uuid, std::vector<PartitionId>>> by_directory;
  const size_t limit = internal_limit("directory reports in a request", kMostInRequest);
  while (!due_.empty() && in_flight_.size() < limit) {
    const TopicPartition id = due_.extract(due_.begin()).value();
    by_directory[waiting_.at(id)][id.topic_id].push_back(id.partition);
    in_flight_.push_back(id);
  }
  for (const auto& [directory, topics] : by_directory) {
    auto& out = request.message.directories.emplace_back();
    out.id = directory;
    for (const auto& [topic_id, partitions] : topics) {
      auto& topic = out.topics.emplace_back();
      topic.topic_id = topic_id;
      for (const PartitionId partition : partitions) topic.partitions.push_back({partition.value});
    }
  }
  ports::RequestContext caller{.lane = &lane_,
                               .version = protocol::AssignReplicasToDirsRequest::kVersions.last};
  controller_.submit<protocol::AssignReplicasToDirsRequest>(
      std::move(caller), std::move(request),
      lifetime_.guard([this](const Result<ports::Kept<protocol::AssignReplicasToDirsResponse>>& answer) {
        answered(answer);
      }));
}

void DirectoryReports::repeat_later() {
  if (repeat_timer_) return;
  repeat_timer_ = lane_.after(kRepeat.delay(repeats_, lane_.clock().now()), [this] {
    repeat_timer_.cancel();
    repeats_ = waiting_.empty() ? 0 : repeats_ + 1;
    if (waiting_.empty()) return;
    for (const auto& [id, directory] : waiting_) due_.insert(id);
    send_soon();
  });
}

// False if the controller has refused the report. It then waits for the next repetition, and holds up no other.
bool DirectoryReports::on_result(const TopicPartition& id, const Uuid& directory, ErrorCode error) {
  const auto report = waiting_.find(id);
  if (report == waiting_.end() || report->second != directory) return true;  // replaced meanwhile
  const bool gone = error == ErrorCode::kUnknownTopicId || error == ErrorCode::kUnknownTopicOrPartition ||
                    error == ErrorCode::kNotLeaderOrFollower;
  if (error != ErrorCode::kNone && !gone) return false;
  const auto lost = lost_.extract(id);
  if (lost && lost.mapped() != kLostDirectory) {
    report->second = lost.mapped();
    due_.insert(id);
  } else if (lost || is_planted(PlantedBug::kDropsDirectoryReport) || (gone && !due_.contains(id))) {
    forget(id);
  }
  return true;
}

void DirectoryReports::answered(const Result<ports::Kept<protocol::AssignReplicasToDirsResponse>>& answer) {
  const std::vector<TopicPartition> sent = std::exchange(in_flight_, {});
  const bool failed = !answer || answer->message.error_code != 0;
  size_t refused = failed ? sent.size() : 0;
  if (failed) {
    for (const TopicPartition& id : sent)
      if (waiting_.contains(id)) due_.insert(id);
  } else {
    for (const auto& directory : answer->message.directories)
      for (const auto& topic : directory.topics)
        for (const auto& partition : topic.partitions)
          refused += !on_result({topic.topic_id, PartitionId(partition.partition_index)}, directory.id,
                                static_cast<ErrorCode>(partition.error_code));
  }
  if (lost_.empty() && lost_known_) std::exchange(lost_known_, nullptr)();
  if (refused > 0)
    runtime_.logger().warn(kComponent, "AssignReplicasToDirs failed for " + std::to_string(refused) +
                                           " replicas and will be retried" +
                                           (answer ? "" : ": " + answer.error().message));
  timer_ =
      lane_.after(failed ? kRetry.delay(failures_, lane_.clock().now()) : Duration(0), [this] { send(); });
  failures_ = failed ? failures_ + 1 : 0;
}

}  // namespace moldau
