#include "coordinator/group/assignor/simple_assignor.h"

#include <algorithm>
#include <map>

#include "base/assert.h"

namespace moldau::assignor {
namespace {

// Assigns one pool. Members and partitions are indexes into the pool's lists.
class SharedPool {
 public:
  SharedPool(const std::vector<size_t>& subscribers, const Assignment& partitions,
             std::vector<Assignment>& out)
      : subscribers_(subscribers),
        partitions_(partitions),
        out_(out),
        open_(partitions.size(), (subscribers.size() + partitions.size() - 1) / partitions.size()),
        held_(subscribers.size()),
        quota_(open_.front() * partitions.size() / subscribers.size()),
        extras_(open_.front() * partitions.size() % subscribers.size()) {}

  void assign(const std::vector<SharingMember>& members) {
    for (size_t m = 0; m < held_.size(); ++m) keep(m, members[subscribers_[m]].previous, quota_);
    for (size_t m = 0; m < held_.size() && extras_ > 0; ++m) {
      keep(m, members[subscribers_[m]].previous, quota_ + 1);
      if (held_[m].size() > quota_) --extras_;
    }
    // If partitions are shared the quota is 1, so this gives no member a partition twice.
    size_t next = 0;
    for (size_t m = 0; m < held_.size(); ++m) {
      while (held_[m].size() < quota_) {
        while (open_[next] == 0) ++next;
        give(m, next);
      }
    }
    for (; next < open_.size(); ++next)
      while (open_[next] > 0) give(member_for_extra(next), next);
  }

 private:
  bool holds(size_t member, size_t partition) const {
    return open_.size() < held_.size() && std::ranges::count(held_[member], partition) > 0;
  }

  void give(size_t member, size_t partition) {
    --open_[partition];
    held_[member].push_back(partition);
    out_[subscribers_[member]].push_back(partitions_[partition]);
  }

  void keep(size_t member, const Assignment* previous, size_t limit) {
    if (!previous) return;
    for (auto at = std::ranges::lower_bound(*previous, partitions_.front());
         at != previous->end() && *at <= partitions_.back() && held_[member].size() < limit; ++at) {
      const auto p = static_cast<size_t>(std::ranges::lower_bound(partitions_, *at) - partitions_.begin());
      if (partitions_[p] == *at && open_[p] > 0 && !holds(member, p)) give(member, p);
    }
  }

  // Prefers the member with the fewest partitions of all pools.
  size_t member_for_extra(size_t partition) const {
    std::optional<size_t> best;
    for (size_t m = 0; m < held_.size(); ++m) {
      if (held_[m].size() > quota_ || holds(m, partition)) continue;
      if (!best || out_[subscribers_[m]].size() < out_[subscribers_[*best]].size()) best = m;
    }
    ASSERT(best, "more members are at their quota than can hold one partition");
    return *best;
  }

  const std::vector<size_t>& subscribers_;
  const Assignment& partitions_;
  std::vector<Assignment>& out_;
  std::vector<size_t> open_;  // how many more members each partition needs
  std::vector<std::vector<size_t>> held_;
  const size_t quota_;
  size_t extras_;  // members that may still keep one more than the quota
};

}  // namespace

std::vector<Assignment> assign_simple(const std::vector<SharingMember>& members,
                                      const Assignment& partitions) {
  std::map<Uuid, std::vector<size_t>> subscribers;
  for (size_t m = 0; m < members.size(); ++m)
    for (const Uuid& topic : members[m].topics) subscribers[topic].push_back(m);
  std::map<std::vector<size_t>, Assignment> pools;
  for (const auto& [topic, of_topic] : subscribers) {
    Assignment& pool = pools[of_topic];
    for (auto at = std::ranges::lower_bound(partitions, topic, {}, &TopicPartition::topic_id);
         at != partitions.end() && at->topic_id == topic; ++at)
      pool.push_back(*at);
  }
  std::vector<Assignment> out(members.size());
  for (const auto& [of_pool, pool] : pools)
    if (!pool.empty()) SharedPool(of_pool, pool, out).assign(members);
  for (Assignment& assignment : out) std::ranges::sort(assignment);
  return out;
}

}  // namespace moldau::assignor
