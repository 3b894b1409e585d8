#include "coordinator/group/member_users.h"

#include <algorithm>

namespace moldau {

void MemberUsers::note(std::string_view group, std::string_view member, std::string principal, Instant now) {
  Members& members = groups_[std::string(group)];
  if (members.insert_or_assign(std::string(member), Member{std::move(principal), now}).second) ++size_;
  if (size_ < drop_at_) return;
  for (auto& [id, others] : groups_)
    size_ -= absl::erase_if(others, [now](const auto& entry) { return now - entry.second.seen > kKept; });
  absl::erase_if(groups_, [](const auto& entry) { return entry.second.empty(); });
  drop_at_ = std::max(2 * size_, kLeastToDrop);
}

const MemberUsers::Members* MemberUsers::of(std::string_view group) const {
  const auto found = groups_.find(std::string(group));
  return found == groups_.end() ? nullptr : &found->second;
}

}  // namespace moldau
