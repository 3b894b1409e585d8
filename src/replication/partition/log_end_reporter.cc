#include "replication/partition/log_end_reporter.h"

#include <algorithm>

#include "base/simulation_hooks.h"

namespace moldau {

LogEndReporter::Report LogEndReporter::describe(LeaderEpoch epoch, Offset log_end, Offset high_watermark,
                                                const LeaderEpochs& epochs) {
  Report report{.leader_epoch = epoch.value, .log_end = log_end.value, .committed = high_watermark.value};
  std::span<const EpochEntry> entries = epochs.entries();
  // A leader begins its epoch before it has a record of it.
  while (entries.size() > 1 && entries.back().start >= log_end) entries = entries.first(entries.size() - 1);
  for (const EpochEntry& entry : entries.last(std::min(entries.size(), kMaxEpochs)))
    report.epochs.push_back({entry.epoch.value, entry.start.value});
  return report;
}

void LogEndReporter::set(const TopicPartition& id, Report report) {
  report.topic_id = id.topic_id;
  report.partition = id.partition.value;
  const auto [at, is_new] = reports_.try_emplace(id);
  if (is_new || at->second.leader_epoch != report.leader_epoch) unsent_.insert(id);
  at->second = std::move(report);
}

void LogEndReporter::forget(const TopicPartition& id) {
  reports_.erase(id);
  unsent_.erase(id);
}

std::vector<LogEndReporter::Report> LogEndReporter::take() {
  const size_t limit = internal_limit("log ends per heartbeat", kMaxPerHeartbeat, 4);
  std::set<TopicPartition> chosen;
  while (!unsent_.empty() && chosen.size() < limit) chosen.insert(unsent_.extract(unsent_.begin()));
  for (size_t i = 0; i < reports_.size() && chosen.size() < limit; ++i) {
    const auto next = reports_.upper_bound(last_repeated_);
    last_repeated_ = (next == reports_.end() ? reports_.begin() : next)->first;
    chosen.insert(last_repeated_);
  }
  std::vector<Report> taken;
  taken.reserve(chosen.size());
  for (const TopicPartition& id : chosen) taken.push_back(reports_.at(id));
  return taken;
}

}  // namespace moldau
