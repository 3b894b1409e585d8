#include "replication/partition/log_end_reporter.h"

namespace moldau {

void LogEndReporter::set(const TopicPartition& id, LeaderEpoch epoch, Offset log_end) {
  const auto [at, is_new] = reports_.try_emplace(id);
  if (is_new || at->second.leader_epoch != epoch.value) unsent_.insert(id);
  at->second = {id.topic_id, id.partition.value, epoch.value, log_end.value};
}

void LogEndReporter::forget(const TopicPartition& id) {
  reports_.erase(id);
  unsent_.erase(id);
}

std::vector<LogEndReporter::Report> LogEndReporter::take() {
  std::set<TopicPartition> chosen;
  while (!unsent_.empty() && chosen.size() < kMaxPerHeartbeat)
    chosen.insert(unsent_.extract(unsent_.begin()));
  for (size_t i = 0; i < reports_.size() && chosen.size() < kMaxPerHeartbeat; ++i) {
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
