#include "log/cleaner/removal_bound.h"

#include <algorithm>
#include <utility>

namespace moldau {

void RemovalBound::lead(BrokerId self, std::span<const BrokerId> replicas) {
  leads_ = true;
  absl::erase_if(reports_, [&](const auto& report) {
    return std::ranges::find(replicas, report.first) == replicas.end();
  });
  for (const BrokerId id : replicas)
    if (id != self && id.value >= 0) reports_.try_emplace(id, Offset(0));
}

bool RemovalBound::on_report(BrokerId follower, Offset cleaned) {
  const auto report = reports_.find(follower);
  return report != reports_.end() && std::exchange(report->second, cleaned) != cleaned;
}

std::optional<BrokerId> RemovalBound::slowest_follower() const {
  if (reports_.empty()) return std::nullopt;
  return std::ranges::min_element(reports_, {}, [](const auto& report) { return report.second; })->first;
}

Offset RemovalBound::bound(Offset own_cleaned) const {
  if (!leads_) return std::min(own_cleaned, leader_bound_);
  const auto slowest = slowest_follower();
  return slowest ? std::min(own_cleaned, reports_.at(*slowest)) : own_cleaned;
}

RemovalLimit RemovalBound::begin_round(Offset own_cleaned, WallMs now_ms) {
  if (leads_ && reports_.empty()) return {};
  const Offset below = bound(own_cleaned);
  const Progress latest{own_cleaned, now_ms};
  if (!awaited_ || below >= own_cleaned) awaited_ = latest;
  if (below >= awaited_->cleaned) {
    markers_expired_by_ = awaited_->at_ms;
    awaited_ = latest;
  }
  return {below, markers_expired_by_};
}

}  // namespace moldau
