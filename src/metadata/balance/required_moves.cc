#include "metadata/balance/required_moves.h"

#include <ranges>
#include <tuple>

namespace moldau {
namespace {

class RequiredMoves {
 public:
  explicit RequiredMoves(Layout& layout) : layout_(layout), followers_(layout.broker_count()) {
    for (const PlacedPartition& p : layout.partitions) note_followers(p, 1);
  }

  bool make(PlacedPartition& p) {
    const size_t factor = p.factor > 0 ? p.factor : p.holders.size();
    note_followers(p, -1);
    while (p.replicas.size() > factor) drop_one(p);
    for (size_t place = 0; place < factor; ++place)
      if ((place == p.replicas.size() || leaves(p.replicas[place])) && !fill(p, place)) return false;
    if (layout_.goal.counts && layout_.is_movable(p))
      while (add_rack(p)) continue;
    note_followers(p, 1);
    return true;
  }

 private:
  bool leaves(int32_t at) const { return layout_.broker(at).role == BrokerRole::kLeaves; }

  void note_followers(const PlacedPartition& p, int32_t by) {
    if (!p.replicas.empty()) followers_[p.replicas.front()].add(p.replicas, by);
  }

  // The position of the replica that the partition can best do without.
  size_t least_needed(const PlacedPartition& p) const {
    return std::ranges::max(std::views::iota(size_t{0}, p.replicas.size()), {}, [&](size_t place) {
      const int32_t at = p.replicas[place];
      return std::tuple(leaves(at), !layout_.broker(at).is_listed, layout_.in_rack_of(p.replicas, at) > 1,
                        layout_.counts(p).of(at).replicas, place > 0, layout_.totals().of(at).replicas,
                        place);
    });
  }

  void drop_one(PlacedPartition& p) {
    const int32_t at = p.replicas[least_needed(p)];
    layout_.change(p, [at](std::vector<int32_t>& replicas) { std::erase(replicas, at); });
  }

  bool fill(PlacedPartition& p, size_t place) {
    const auto penalty_of = [&](int32_t at) -> std::optional<BrokerPenalty> {
      if (!layout_.receives(at)) return std::nullopt;
      // Failover: among equals, the broker that follows this leader least often.
      return BrokerPenalty{layout_.in_rack_of(p.replicas, at) > 0 ? 1 : 0,
                           place == 0 ? 0 : followers_[p.replicas.front()].of(at).replicas};
    };
    const auto chosen = choose_broker(std::views::iota(0, layout_.broker_count()), layout_.counts(p),
                                      layout_.totals(), p.replicas, place, penalty_of);
    if (!chosen) return false;
    layout_.change(p, [&](std::vector<int32_t>& replicas) {
      replicas.resize(std::max(replicas.size(), place + 1));
      replicas[place] = *chosen;
    });
    return true;
  }

  // Moves one replica from a rack that has several to a rack that has none.
  bool add_rack(PlacedPartition& p) {
    const auto is_crowded = [&](int32_t at) { return layout_.in_rack_of(p.replicas, at) > 1; };
    return std::ranges::any_of(p.replicas, is_crowded) && layout_.has_unused_rack(p.replicas) &&
           fill(p, least_needed(p));
  }

  Layout& layout_;
  std::vector<ReplicaCounts> followers_;  // by preferred leader
};

}  // namespace

std::optional<size_t> make_required_moves(Layout& layout) {
  RequiredMoves moves(layout);
  for (size_t i = 0; i < layout.partitions.size(); ++i)
    if (!layout.partitions[i].pinned && !moves.make(layout.partitions[i])) return i;
  return std::nullopt;
}

}  // namespace moldau
