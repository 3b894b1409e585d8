// GroupMap: the groups of one shard, of all kinds, by id. Owner: the GroupShard.
#pragma once
#include <map>
#include <utility>

#include "coordinator/group/common/group.h"

namespace moldau {

class GroupMap {
 public:
  const std::map<std::string, std::unique_ptr<Group>, std::less<>>& all() const { return groups_; }
  // Null if there is no such group, or if it is not a G.
  template <class G = Group>
  const G* find(std::string_view id) const {
    const auto at = groups_.find(id);
    return at == groups_.end() ? nullptr : dynamic_cast<const G*>(at->second.get());
  }
  template <class G = Group>
  G* find(std::string_view id) {
    return const_cast<G*>(std::as_const(*this).find<G>(id));
  }

  // Replaces any group with the same id.
  template <class G>
  G& put(std::unique_ptr<G> group) {
    G& added = *group;
    if (groups_.contains(added.id())) remove(added.id());
    groups_.emplace(added.id(), std::move(group));
    return added;
  }
  // Returns null if there was no such group.
  std::unique_ptr<Group> remove(std::string_view id) {
    for (const auto& forget : on_remove_) forget(id);
    const auto at = groups_.find(id);
    return at == groups_.end() ? nullptr : std::move(groups_.extract(at).mapped());
  }
  // For a kind that caches by group id: another kind may replace its groups.
  void on_remove(std::function<void(std::string_view id)> forget) { on_remove_.push_back(std::move(forget)); }

 private:
  std::map<std::string, std::unique_ptr<Group>, std::less<>> groups_;
  std::vector<std::function<void(std::string_view)>> on_remove_;
};

}  // namespace moldau
