#include "controller/state/log_end_reports.h"

#include <algorithm>
#include <span>

#include "base/planted_bug.h"

namespace moldau {
namespace {

constexpr size_t kMaxEpochsKept = 16;

LogStatus status_of(const protocol::BrokerHeartbeatRequest::LogEnd& report) {
  using enum LogStatus;
  if (report.missing) return kReplacement;
  if (report.committed > report.log_end) return kShort;
  return report.unconfirmed ? kUnverified : kComplete;
}

ReportedLog log_of(const protocol::BrokerHeartbeatRequest::LogEnd& report) {
  ReportedLog log{.end = Offset(report.log_end),
                  .committed = Offset(report.committed),
                  .start = Offset(report.log_start),
                  .uncommitted = std::clamp<int64_t>(report.uncommitted, 0, report.log_end),
                  .status = status_of(report)};
  for (const auto& entry : std::span(report.epochs).last(std::min(report.epochs.size(), kMaxEpochsKept)))
    log.epochs.push_back({LeaderEpoch(entry.epoch), Offset(entry.start)});
  return log;
}

}  // namespace

void LogEndReports::add(const ClusterImage& image, const protocol::BrokerHeartbeatRequest& heartbeat,
                        Instant now) {
  if (heartbeat.want_fence) return;
  const BrokerId broker(heartbeat.broker_id);
  if (const auto& failed = heartbeat.offline_log_dirs; !failed.empty())
    for (auto& [which, round] : rounds_)
      if (std::ranges::find(failed, image.partition(which)->directory_of(broker)) != failed.end())
        std::erase_if(round.reports, [&](const Report& old) { return old.broker == broker; });
  for (const auto& report : heartbeat.log_ends) {
    const TopicPartition which{report.topic_id, PartitionId(report.partition)};
    const PartitionRegistration* p = image.partition(which);
    if (!p || p->has_leader() || !p->replicas.contains(broker) || report.log_end < 0) continue;
    if (report.leader_epoch != p->leader_epoch.value && !is_planted(PlantedBug::kAcceptsReportBeforeFence))
      continue;
    Round& round = rounds_.try_emplace(which, Round{p->leader_epoch, now, {}}).first->second;
    const Report* repeated = find(image, which, broker);
    const Instant since = repeated ? repeated->since : now;
    std::erase_if(round.reports, [&](const Report& old) { return old.broker == broker; });
    round.reports.push_back(
        {broker, BrokerEpoch(heartbeat.broker_epoch), since, log_of(report), heartbeat.clock_ms});
    if (p->may_truncate.contains(broker)) round.reports.back().log.committed = Offset(0);
    due_.insert(which);
  }
  add_conflicts(image, heartbeat, now);
}

// A follower whose conflict is in the metadata has had its election. A leader that reports one has stopped leading.
void LogEndReports::add_conflicts(const ClusterImage& image,
                                  const protocol::BrokerHeartbeatRequest& heartbeat, Instant now) {
  for (const auto& conflict : heartbeat.conflicts) {
    const TopicPartition which{conflict.topic_id, PartitionId(conflict.partition)};
    const PartitionRegistration* p = image.partition(which);
    const BrokerId replica(conflict.replica);
    if (!p || !p->has_leader() || conflict.leader_epoch != p->leader_epoch.value) continue;
    const bool is_new = conflict.replica == heartbeat.broker_id && p->replicas.contains(replica) &&
                        !p->in_conflict.contains(replica) && !p->may_truncate.contains(replica);
    if (!is_new && p->leader.value != heartbeat.broker_id) continue;
    rounds_.try_emplace(which, Round{p->leader_epoch, now, {}}).first->second.conflicts.insert(replica.value);
    due_.insert(which);
  }
}

ReplicaList LogEndReports::conflicts(const TopicPartition& which) const {
  const auto round = rounds_.find(which);
  if (round == rounds_.end()) return {};
  return ReplicaList(std::vector(round->second.conflicts.begin(), round->second.conflicts.end()));
}

void LogEndReports::note(const TopicPartition& which, const PartitionRegistration& partition) {
  if (partition.awaits_log_ends() || (!partition.has_leader() && rounds_.contains(which))) due_.insert(which);
  const auto found = rounds_.find(which);
  if (found == rounds_.end() || found->second.leader_epoch == partition.leader_epoch) return;
  // A reassignment raises the epoch without changing a log. A series of them must not postpone the election.
  Round& round = found->second;
  round.leader_epoch = partition.leader_epoch;
  std::erase_if(round.reports, [&](const Report& old) { return !partition.replicas.contains(old.broker); });
  if (partition.has_leader() || round.reports.empty()) rounds_.erase(found);
}

void LogEndReports::forget_topic(const Uuid& topic_id) {
  rounds_.erase(rounds_.lower_bound({topic_id, PartitionId(INT32_MIN)}),
                rounds_.upper_bound({topic_id, PartitionId(INT32_MAX)}));
}

const LogEndReports::Report* LogEndReports::find(const ClusterImage& image, const TopicPartition& which,
                                                 BrokerId replica) const {
  const auto round = rounds_.find(which);
  const BrokerRegistration* broker = image.broker(replica);
  if (round == rounds_.end() || !broker) return nullptr;
  const auto report = std::ranges::find(round->second.reports, replica, &Report::broker);
  return report == round->second.reports.end() || report->broker_epoch != broker->epoch ? nullptr : &*report;
}

std::optional<Instant> LogEndReports::first_report(const TopicPartition& which) const {
  const auto round = rounds_.find(which);
  return round == rounds_.end() ? std::nullopt : std::optional(round->second.began);
}

std::vector<TopicPartition> LogEndReports::take_due(size_t limit) {
  std::vector<TopicPartition> taken;
  while (!due_.empty() && taken.size() < limit) taken.push_back(due_.extract(due_.begin()).value());
  return taken;
}

}  // namespace moldau
