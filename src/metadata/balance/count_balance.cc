#include "metadata/balance/count_balance.h"

#include <numeric>
#include <ranges>

#include "metadata/balance/evener.h"

namespace moldau {
namespace {

bool is_changed(const PlacedPartition& p) {
  return p.replicas != p.holders;
}

class ReplicaTokens final : public Tokens {
 public:
  // Without `may_copy`, a replica moves only if that adds no copy to the plan.
  ReplicaTokens(Layout& layout, bool may_copy) : layout_(layout), may_copy_(may_copy) {}

  size_t group(uint32_t p) const override { return layout_.partitions[p].topic; }
  std::span<const int32_t> owners(uint32_t p) const override { return layout_.partitions[p].replicas; }
  std::span<const int32_t> candidates(uint32_t /*p*/) const override { return layout_.receivers(); }
  bool is_confined(uint32_t p, int32_t owner) const override {
    const std::vector<int32_t>& replicas = layout_.partitions[p].replicas;
    return !Layout::has(replicas, owner) ||
           (layout_.in_rack_of(replicas, owner) == 1 && !layout_.has_unused_rack(replicas));
  }
  std::span<const int32_t> neighbours(int32_t at) const override { return layout_.receivers_in_rack_of(at); }
  bool receives(int32_t at) const override { return layout_.receives(at); }
  bool can_move(uint32_t index, int32_t from, int32_t to) const override {
    const PlacedPartition& p = layout_.partitions[index];
    if (!layout_.can_move(p, from, to)) return false;
    return (may_copy_ && layout_.is_movable(p)) || !Layout::has(p.holders, from) ||
           (Layout::has(p.holders, to) && layout_.takes_part(from));
  }
  void move(uint32_t p, int32_t from, int32_t to) override { layout_.move(layout_.partitions[p], from, to); }

  // If no reordering follows, a leadership moves only with its replica.
  bool sort_of(uint32_t p, int32_t owner) const override {
    return layout_.partitions[p].replicas.front() == owner;
  }
  std::optional<bool> better_sort(uint32_t p, int32_t from, int32_t to) const override {
    if (layout_.goal.reorders) return std::nullopt;
    const int32_t gap = layout_.counts(layout_.partitions[p]).gap(from, to).leaders;
    return gap > 1 || (gap == 1 && layout_.totals().gap(from, to).leaders > 1);
  }

  std::vector<uint32_t> offered() const {
    std::vector<uint32_t> found;
    for (const uint32_t p : layout_.smallest_first())
      if (may_copy_ || is_changed(layout_.partitions[p])) found.push_back(p);
    return found;
  }

 private:
  Layout& layout_;
  bool may_copy_;
};

// One position in the order of the replicas. The first is grouped by topic, and the second by the broker in the first.
class PositionTokens final : public Tokens {
 public:
  PositionTokens(Layout& layout, size_t place) : layout_(layout), place_(place) {}

  size_t group(uint32_t p) const override {
    return place_ == 0 ? layout_.partitions[p].topic : layout_.partitions[p].replicas.front();
  }
  std::span<const int32_t> owners(uint32_t p) const override {
    const auto rest = candidates(p);
    return rest.first(std::min<size_t>(rest.size(), 1));
  }
  std::span<const int32_t> candidates(uint32_t p) const override {
    const std::span<const int32_t> replicas = layout_.partitions[p].replicas;
    return replicas.subspan(std::min(place_, replicas.size()));
  }
  bool receives(int32_t at) const override { return layout_.takes_part(at); }
  bool can_move(uint32_t p, int32_t from, int32_t to) const override {
    const auto rest = candidates(p);
    return rest.front() == from && from != to && Layout::has(rest, to) && receives(to) && receives(from);
  }
  void move(uint32_t p, int32_t /*from*/, int32_t to) override {
    layout_.put_at(layout_.partitions[p], place_, to);
  }

  // First those whose leader changes anyway, then those that change in another way.
  std::vector<uint32_t> offered() const {
    std::vector<uint32_t> found;
    for (const uint32_t index : layout_.smallest_first()) {
      const PlacedPartition& p = layout_.partitions[index];
      if (p.replicas.size() > place_ + 1 && (is_changed(p) || (layout_.goal.counts && layout_.is_movable(p))))
        found.push_back(index);
    }
    std::ranges::stable_sort(found, {}, [this](uint32_t index) {
      const PlacedPartition& p = layout_.partitions[index];
      return std::pair(!p.holders.empty() && p.replicas.front() == p.holders.front(), !is_changed(p));
    });
    return found;
  }

 private:
  Layout& layout_;
  size_t place_;
};

Evener evener_for(Tokens& tokens, const Layout& layout, std::span<const uint32_t> offered) {
  const size_t groups = std::max<size_t>(layout.topic_count(), layout.broker_count());
  return {tokens, {layout.partitions.size(), groups, layout.broker_count(), layout.goal.max_trials}, offered};
}

using Order = std::vector<int32_t> PlacedPartition::*;

// How many more of the first `places` replicas the fullest broker has than the emptiest.
int32_t spread_of_totals(const Layout& layout, Order which, size_t places) {
  std::vector<int32_t> totals(layout.broker_count());
  for (const PlacedPartition& p : layout.partitions)
    for (const int32_t at : p.*which | std::views::take(places)) ++totals[at];
  int32_t most = 0, least = INT32_MAX;
  for (int32_t at = 0; at < layout.broker_count(); ++at) {
    if (!layout.takes_part(at)) continue;
    most = std::max(most, totals[at]);
    least = std::min(least, totals[at]);
  }
  return std::max(most - least, 1);
}

using Snapshot = std::vector<std::vector<int32_t>>;

Snapshot snapshot_of(const Layout& layout) {
  Snapshot all;
  all.reserve(layout.partitions.size());
  for (const PlacedPartition& p : layout.partitions) all.push_back(p.replicas);
  return all;
}

void return_to(Layout& layout, const Snapshot& all) {
  for (size_t i = 0; i < all.size(); ++i)
    if (layout.partitions[i].replicas != all[i])
      layout.change(layout.partitions[i], [&](std::vector<int32_t>& replicas) { replicas = all[i]; });
}

// NeverWorse. `even(protects_totals)` puts the topics first. If the totals suffer from that, it runs again, protects them, and returns true if that helps.
template <class Even>
bool even_without_harm(Layout& layout, size_t places, const Even& even) {
  const Snapshot start = snapshot_of(layout);
  even(false);
  const int32_t spread = spread_of_totals(layout, &PlacedPartition::replicas, places);
  if (!layout.goal.counts || spread <= spread_of_totals(layout, &PlacedPartition::holders, places))
    return false;
  const Snapshot topics_first = snapshot_of(layout);
  return_to(layout, start);
  even(true);
  if (spread_of_totals(layout, &PlacedPartition::replicas, places) < spread) return true;
  return_to(layout, topics_first);
  return false;
}

// The replicas that stay keep their order, and new ones take the places of those that go.
void restore_order(Layout& layout, PlacedPartition& p) {
  std::vector<int32_t> added, ordered;
  for (const int32_t at : p.replicas)
    if (!Layout::has(p.holders, at)) added.push_back(at);
  auto next = added.begin();
  for (const int32_t at : p.holders) {
    if (Layout::has(p.replicas, at))
      ordered.push_back(at);
    else if (next != added.end())
      ordered.push_back(*next++);
  }
  ordered.insert(ordered.end(), next, added.end());
  layout.change(p, [&](std::vector<int32_t>& replicas) { replicas = ordered; });
}

// Reordering cannot even out leaders if, for example, some brokers have all partitions with one replica. Then a leading
// replica moves, and a following one moves back in exchange. No topic gets less even by that.
class LeaderExchange {
 public:
  explicit LeaderExchange(Layout& layout) : layout_(layout), queues_(layout.broker_count()) {
    for (const uint32_t index : layout.smallest_first())
      if (layout.is_movable(layout.partitions[index]))
        for (const int32_t at : layout.partitions[index].replicas) queues_[at].push(index);
  }

  bool run() {
    const auto leaders_of = [this](int32_t at) { return layout_.totals().of(at).leaders; };
    std::vector<int32_t> takers(layout_.receivers().begin(), layout_.receivers().end()), givers = takers;
    bool moved = false;
    while (!givers.empty()) {
      const auto fullest = std::ranges::max_element(givers, {}, leaders_of);
      std::ranges::stable_sort(takers, {}, leaders_of);
      if (std::ranges::any_of(takers, [&](int32_t to) { return exchange(*fullest, to); }))
        moved = true;
      else
        givers.erase(fullest);
    }
    return moved;
  }

 private:
  PlacedPartition* find(int32_t from, int32_t to, bool leading) {
    const auto found = queues_[from].find((2 * to) + (leading ? 1 : 0), [&](uint32_t index) {
      const PlacedPartition& p = layout_.partitions[index];
      if ((p.replicas.front() == from) != leading || !layout_.can_move(p, from, to)) return false;
      const ReplicaCounts::Count gap = layout_.counts(p).gap(from, to);
      return gap.replicas > 0 && (!leading || gap.leaders > 0);
    });
    return found ? &layout_.partitions[*found] : nullptr;
  }

  bool exchange(int32_t from, int32_t to) {
    const ReplicaCounts::Count gap = layout_.totals().gap(from, to);
    PlacedPartition* leading = gap.leaders > 1 ? find(from, to, true) : nullptr;
    if (!leading) return false;
    if (gap.replicas <= 0) {
      PlacedPartition* following = find(to, from, false);
      if (!following) return false;
      layout_.move(*following, to, from);
    }
    layout_.move(*leading, from, to);
    return true;
  }

  Layout& layout_;
  std::vector<TokenQueue> queues_;  // by broker
};

void move_replicas(Layout& layout, bool protects_totals) {
  std::vector<int32_t> racks(layout.broker_count());
  for (int32_t at = 0; at < layout.broker_count(); ++at) racks[at] = layout.broker(at).rack;
  // FewBytes: each stage first tries to do with the copies that the plan already has.
  const auto run = [&](bool (Evener::*stage)()) {
    bool moved = false;
    for (const bool may_copy : {false, true}) {
      if (may_copy && !layout.goal.counts) break;
      ReplicaTokens tokens(layout, may_copy);
      Evener evener = evener_for(tokens, layout, tokens.offered());
      if (protects_totals) evener.protect_totals(racks);
      moved |= (evener.*stage)();
    }
    return moved;
  };
  do {
    run(&Evener::even_groups);
  } while (run(&Evener::even_totals) && protects_totals);
}

void move_leaderships(Layout& layout, bool protects_totals) {
  PositionTokens tokens(layout, 0);
  Evener evener = evener_for(tokens, layout, tokens.offered());
  if (protects_totals) {
    std::vector<int32_t> brokers(layout.broker_count());
    std::iota(brokers.begin(), brokers.end(), 0);
    evener.protect_totals(std::move(brokers));
  }
  do {
    evener.even_groups();
  } while (evener.even_totals() && protects_totals);
}

}  // namespace

bool even_replicas(Layout& layout) {
  const bool has_protected = even_without_harm(
      layout, INT32_MAX, [&](bool protects_totals) { move_replicas(layout, protects_totals); });
  for (PlacedPartition& p : layout.partitions)
    if (is_changed(p)) restore_order(layout, p);
  return has_protected;
}

void even_leaders(Layout& layout, bool are_topics_held_back) {
  constexpr int kMaxRounds = 10;  // the second or third changes nothing
  for (int round = 0; round < kMaxRounds; ++round) {
    even_without_harm(layout, 1, [&](bool protects_totals) { move_leaderships(layout, protects_totals); });
    if (!layout.goal.counts || !LeaderExchange(layout).run()) return;
    if (are_topics_held_back) even_replicas(layout);  // an exchange can make room for them
  }
}

void spread_failover(Layout& layout) {
  PositionTokens tokens(layout, 1);
  evener_for(tokens, layout, tokens.offered()).even_groups();
}

}  // namespace moldau
