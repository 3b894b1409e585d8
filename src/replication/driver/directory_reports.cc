#include "replication/driver/directory_reports.h"

#include <algorithm>
#include <utility>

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

// At the end of this turn of the lane: what comes together goes in one request.
void DirectoryReports::report(const TopicPartition& id, const Uuid& directory) {
  waiting_[id] = lost_.contains(id) ? kLostDirectory : directory;
  if (!in_flight_ && !timer_) timer_ = lane_.after(Duration(0), [this] { send(); });
}

void DirectoryReports::report_lost(std::map<TopicPartition, Uuid> replicas, io::Task known) {
  if (replicas.empty()) return known();
  lost_ = std::move(replicas);
  lost_known_ = std::move(known);
  for (const auto& [id, directory] : lost_) report(id, directory);
}

void DirectoryReports::send() {
  timer_ = {};
  if (in_flight_ || waiting_.empty()) return;
  ports::Kept<protocol::AssignReplicasToDirsRequest> request;
  request.message.broker_id = self_.value;
  request.message.broker_epoch = epoch_().value;
  std::map<Uuid, std::map<Uuid, std::vector<PartitionId>>> by_directory;
  size_t count = 0;
  for (const auto& [id, directory] : waiting_) {
    if (count++ == kMostInRequest) break;
    by_directory[directory][id.topic_id].push_back(id.partition);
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
  in_flight_ = true;
  ports::RequestContext caller{.lane = &lane_,
                               .version = protocol::AssignReplicasToDirsRequest::kVersions.last};
  controller_.submit<protocol::AssignReplicasToDirsRequest>(
      std::move(caller), std::move(request),
      lifetime_.guard([this](const Result<ports::Kept<protocol::AssignReplicasToDirsResponse>>& answer) {
        answered(answer);
      }));
}

// A partition that the controller doesn't know is gone; what else it refuses is said again.
void DirectoryReports::answered(const Result<ports::Kept<protocol::AssignReplicasToDirsResponse>>& answer) {
  in_flight_ = false;
  bool failed = !answer || answer->message.error_code != 0;
  if (!failed) {
    for (const auto& directory : answer->message.directories) {
      for (const auto& topic : directory.topics) {
        for (const auto& partition : topic.partitions) {
          const auto error = static_cast<ErrorCode>(partition.error_code);
          const bool over = error == ErrorCode::kNone || error == ErrorCode::kUnknownTopicId ||
                            error == ErrorCode::kUnknownTopicOrPartition ||
                            error == ErrorCode::kNotLeaderOrFollower;
          const auto said = waiting_.find({topic.topic_id, PartitionId(partition.partition_index)});
          if (said == waiting_.end() || said->second != directory.id) continue;  // said anew meanwhile
          if (!over)
            failed = true;
          else if (const auto lost = lost_.extract(said->first))
            said->second = lost.mapped();
          else
            waiting_.erase(said);
        }
      }
    }
  }
  if (lost_.empty() && lost_known_) std::exchange(lost_known_, nullptr)();
  if (failed)
    runtime_.logger().warn(kComponent, "AssignReplicasToDirs failed for " + std::to_string(waiting_.size()) +
                                           " replicas and will be retried" +
                                           (answer ? "" : ": " + answer.error().message));
  if (waiting_.empty()) {
    retry_ = kFirstRetry;
    return;
  }
  timer_ = lane_.after(failed ? retry_ : Duration(0), [this] { send(); });
  retry_ = failed ? std::min(retry_ * 2, kLongestRetry) : kFirstRetry;
}

}  // namespace moldau
