#include "coordinator/group/rebalance_history.h"

#include <utility>

namespace moldau {
namespace {

// Two nodes of maps, and a full array of entries.
constexpr size_t kHistoryBytesPerGroup =
    192 + RebalanceHistory::kMaxPerGroup * sizeof(RebalanceHistory::Entry);

}  // namespace

void RebalanceHistory::add(std::string_view group, Entry entry) {
  auto at = groups_.find(group);
  if (at == groups_.end()) {
    at = groups_.emplace(group, Group()).first;
    bytes_ += kHistoryBytesPerGroup + group.size();
  } else {
    if (at->second.entries.size() == kMaxPerGroup) drop_oldest(at);
    by_last_added_.erase(at->second.last_added);
  }
  at->second.last_added = ++added_;
  by_last_added_.emplace(added_, at);
  entry.reason.shrink_to_fit();
  bytes_ += entry.reason.size();
  at->second.entries.push_back(std::move(entry));
  while (bytes_ > max_bytes_) drop_oldest(by_last_added_.begin()->second);
}

void RebalanceHistory::forget(std::string_view group) {
  const auto at = groups_.find(group);
  if (at == groups_.end()) return;
  for (size_t left = at->second.entries.size(); left > 0; --left) drop_oldest(at);
}

std::span<const RebalanceHistory::Entry> RebalanceHistory::of(std::string_view group) const {
  const auto at = groups_.find(group);
  if (at == groups_.end()) return {};
  return at->second.entries;
}

// Removes the group with its last entry.
void RebalanceHistory::drop_oldest(Groups::iterator group) {
  std::vector<Entry>& entries = group->second.entries;
  bytes_ -= entries.front().reason.size();
  entries.erase(entries.begin());
  if (!entries.empty()) return;
  bytes_ -= kHistoryBytesPerGroup + group->first.size();
  by_last_added_.erase(group->second.last_added);
  groups_.erase(group);
}

}  // namespace moldau
