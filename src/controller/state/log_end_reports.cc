#include "controller/state/log_end_reports.h"

#include <algorithm>

#include "base/planted_bug.h"

namespace moldau {

void LogEndReports::add(const ClusterImage& image, const protocol::BrokerHeartbeatRequest& heartbeat,
                        Instant now) {
  if (heartbeat.want_fence) return;
  const BrokerId broker(heartbeat.broker_id);
  for (const auto& report : heartbeat.log_ends) {
    const TopicPartition which{report.topic_id, PartitionId(report.partition)};
    const PartitionRegistration* p = image.partition(which);
    if (!p || !p->awaits_log_ends() || !p->is_member(broker) || report.log_end < 0) continue;
    if (report.leader_epoch != p->leader_epoch.value && !is_planted(PlantedBug::kAcceptsReportBeforeFence))
      continue;
    Round& round = rounds_.try_emplace(which, Round{p->leader_epoch, now, {}}).first->second;
    std::erase_if(round.reports, [&](const Report& old) { return old.broker == broker; });
    round.reports.push_back({broker, BrokerEpoch(heartbeat.broker_epoch), Offset(report.log_end)});
    due_.insert(which);
  }
}

void LogEndReports::note(const TopicPartition& which, const PartitionRegistration& partition) {
  if (const auto round = rounds_.find(which);
      round != rounds_.end() && round->second.leader_epoch != partition.leader_epoch)
    rounds_.erase(round);
  if (partition.awaits_log_ends()) due_.insert(which);
}

void LogEndReports::forget_topic(const Uuid& topic_id) {
  rounds_.erase(rounds_.lower_bound({topic_id, PartitionId(INT32_MIN)}),
                rounds_.upper_bound({topic_id, PartitionId(INT32_MAX)}));
}

std::optional<Offset> LogEndReports::log_end(const ClusterImage& image, const TopicPartition& which,
                                             BrokerId member) const {
  const auto round = rounds_.find(which);
  const BrokerRegistration* broker = image.broker(member);
  if (round == rounds_.end() || !broker) return std::nullopt;
  const auto report = std::ranges::find(round->second.reports, member, &Report::broker);
  if (report == round->second.reports.end() || report->broker_epoch != broker->epoch) return std::nullopt;
  return report->log_end;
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
