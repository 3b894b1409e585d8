#include "metadata/balance/evener.h"

#include <algorithm>
#include <utility>

namespace moldau {

// The first cells of a group are found without the index. With many small topics, its cache misses would take most of the time.
constexpr size_t kUnindexedCells = 6;

Evener::Evener(Tokens& tokens, const Size& size, std::span<const uint32_t> offered)
    : tokens_(tokens),
      trials_left_(size.max_trials),
      cells_of_group_(size.groups),
      cells_of_broker_(size.brokers),
      queues_(size.brokers),
      totals_(size.brokers),
      broker_seen_in_(size.brokers) {
  for (int32_t broker = 0; broker < size.brokers; ++broker)
    if (tokens.receives(broker)) receivers_.push_back(broker);
  if (offered.empty()) return;
  for (uint32_t partition = 0; partition < size.partitions; ++partition) {
    for (const int32_t owner : tokens.owners(partition)) {
      ++cell(tokens.group(partition), owner).count;
      ++totals_[owner];
    }
  }
  for (const uint32_t partition : offered) {
    for (const int32_t owner : tokens.owners(partition)) {
      cell(tokens.group(partition), owner).queue.push(partition);
      queues_[owner].push(partition);
    }
  }
}

Evener::Cell& Evener::cell(size_t group, int32_t broker) {
  if (Cell* known = find_cell(group, broker)) return *known;
  Cell& added = cells_.emplace_back(Cell{.group = group, .broker = broker});
  std::vector<Cell*>& cells = cells_of_group_[group];
  if (cells.size() >= kUnindexedCells) index_[{group, broker}] = &added;
  cells.push_back(&added);
  cells_of_broker_[broker].push_back(&added);
  return added;
}

Evener::Cell* Evener::find_cell(size_t group, int32_t broker) const {
  const std::vector<Cell*>& cells = cells_of_group_[group];
  for (size_t i = 0; i < std::min(cells.size(), kUnindexedCells); ++i)
    if (cells[i]->broker == broker) return cells[i];
  if (cells.size() <= kUnindexedCells) return nullptr;
  const auto at = index_.find(std::pair(group, broker));
  return at == index_.end() ? nullptr : at->second;
}

int32_t Evener::count(size_t group, int32_t broker) const {
  const Cell* found = find_cell(group, broker);
  return found ? found->count : 0;
}

bool Evener::can_move(uint32_t partition, int32_t from, int32_t to) {
  --trials_left_;
  return tokens_.can_move(partition, from, to);
}

void Evener::protect_totals(std::vector<int32_t> zone_of_broker) {
  zone_of_ = std::move(zone_of_broker);
  zones_.assign(totals_.size(), {});
  for (size_t broker = 0; broker < totals_.size(); ++broker) {
    zones_[zone_of_[broker]].tokens += totals_[broker];
    zones_[zone_of_[broker]].brokers += totals_[broker] > 0 || tokens_.receives(static_cast<int32_t>(broker));
  }
}

// Within a zone, even_totals() can make up for any step. So what counts is the fullest broker of one zone and the emptiest
// of the other, once both zones are even.
bool Evener::keeps_totals(int32_t from, int32_t to) const {
  if (zone_of_.empty() || zone_of_[from] == zone_of_[to]) return true;
  const Zone &giver = zones_[zone_of_[from]], &taker = zones_[zone_of_[to]];
  return (giver.tokens + giver.brokers - 1) / giver.brokers > taker.tokens / taker.brokers;
}

std::span<const int32_t> Evener::destinations(TokenQueue& queue, int32_t from) {
  const auto is_free = [&](uint32_t partition) { return !tokens_.is_confined(partition, from); };
  return queue.find(0, is_free) ? receivers_ : tokens_.neighbours(from);
}

void Evener::apply(const Step& step) {
  const size_t group = tokens_.group(step.partition);
  tokens_.move(step.partition, step.from, step.to);
  --cell(group, step.from).count;
  Cell& target = cell(group, step.to);
  ++target.count;
  target.queue.push(step.partition);
  queues_[step.to].push(step.partition);
  --totals_[step.from];
  ++totals_[step.to];
  if (zone_of_.empty()) return;
  --zones_[zone_of_[step.from]].tokens;
  ++zones_[zone_of_[step.to]].tokens;
}

// A chain may move two tokens of one partition, and the first move may forbid the second. Such a chain is undone.
bool Evener::apply_chain(int32_t last) {
  std::vector<Step> done;
  for (; last >= 0; last = links_[last].previous) {
    const Step step = links_[last].step;
    if (!can_move(step.partition, step.from, step.to)) break;
    apply(done.emplace_back(step));
  }
  for (; last >= 0 && !done.empty(); done.pop_back())
    apply({done.back().partition, done.back().to, done.back().from});
  ++search_;
  return last < 0;
}

// Calls `relieve` for the fullest broker, until it has failed for each one that has two more than a receiver.
template <class Count, class Relieve>
bool Evener::relieve_fullest(const Count& count_of, const Relieve& relieve) {
  std::vector<int32_t> open;
  for (int32_t broker = 0; broker < std::ssize(totals_); ++broker)
    if (count_of(broker) > 1) open.push_back(broker);
  bool moved = false;
  for (++search_; !open.empty() && !receivers_.empty() && trials_left_ > 0;) {
    const auto fullest =
        std::ranges::max_element(open, {}, [&](int32_t at) { return std::pair(count_of(at), totals_[at]); });
    const int32_t most = count_of(*fullest);
    if (std::ranges::none_of(receivers_, [&](int32_t at) { return count_of(at) + 2 <= most; })) break;
    if (relieve(*fullest))
      moved = true;
    else
      open.erase(fullest);
  }
  return moved;
}

// Moves one token to the emptiest broker that can take one.
template <class Count, class Accept>
bool Evener::give_directly(TokenQueue& queue, int32_t from, const Count& count_of, const Accept& accept) {
  const auto rank = [&](int32_t at) { return std::pair(count_of(at), totals_[at]); };
  const int32_t most = count_of(from);
  std::optional<Step> best;
  for (const int32_t to : destinations(queue, from)) {
    if (count_of(to) + 2 > most || (best && rank(best->to) <= rank(to))) continue;
    if (const auto found = queue.find(1 + to, [&](uint32_t p) { return accept(p, to); }))
      best = Step{*found, from, to};
  }
  if (!best) return false;
  if (const std::optional<bool> sort = tokens_.better_sort(best->partition, from, best->to)) {
    const auto is_better = [&](uint32_t p) {
      return tokens_.sort_of(p, from) == *sort && accept(p, best->to);
    };
    const size_t purpose = 1 + ((*sort ? 2 : 1) * totals_.size()) + best->to;
    best->partition = queue.find(purpose, is_better).value_or(best->partition);
  }
  apply(*best);
  return true;
}

// Calls `visit` with at least one step to each broker that can take a token of the cell, until it returns true.
template <class Visit>
bool Evener::any_step(Cell& from, const Visit& visit) {
  if (from.queue.is_long()) {
    return std::ranges::any_of(destinations(from.queue, from.broker), [&](int32_t to) {
      const auto found = from.queue.find(1 + to, [&](uint32_t p) { return can_move(p, from.broker, to); });
      return found && visit(Step{*found, from.broker, to});
    });
  }
  for (const uint32_t partition : from.queue.partitions()) {
    const bool is_confined = tokens_.is_confined(partition, from.broker);
    for (const int32_t to : is_confined ? tokens_.neighbours(from.broker) : tokens_.candidates(partition))
      if (can_move(partition, from.broker, to) && visit(Step{partition, from.broker, to})) return true;
  }
  return false;
}

// Searches breadth first within the cell's group. `is_end(link, count)` gets each broker that has fewer tokens of the group
// than the start. If it returns true, the search ends with true, and the chain is the last of links_.
template <class IsEnd>
bool Evener::follow_chains(Cell& start, int32_t previous, const IsEnd& is_end) {
  const int32_t level = start.count;
  std::vector<std::pair<Cell*, int32_t>> reached;
  const auto reach = [&](Cell& next) {
    if (next.count == 0 || (next.seen_in == search_ && next.seen_from >= level)) return false;
    next.seen_in = search_;
    next.seen_from = level;
    return true;
  };
  if (reach(start)) reached.emplace_back(&start, previous);
  for (size_t i = 0; i < reached.size(); ++i) {
    const bool ended = any_step(*reached[i].first, [&](const Step& step) {
      const Link link{step, reached[i].second};
      Cell* next = find_cell(start.group, step.to);
      const int32_t there = next ? next->count : 0;
      if (there < level && is_end(link, there)) {
        links_.push_back(link);
        return true;
      }
      if (!next || !reach(*next)) return false;
      reached.emplace_back(next, static_cast<int32_t>(links_.size()));
      links_.push_back(link);
      return false;
    });
    if (ended) return true;
  }
  return false;
}

bool Evener::give_within_group(Cell& start) {
  links_.clear();
  const auto is_end = [&](const Link& link, int32_t there) {
    return there + 2 <= start.count && keeps_totals(start.broker, link.step.to);
  };
  return follow_chains(start, -1, is_end) && apply_chain(static_cast<int32_t>(links_.size()) - 1);
}

// A broker on the way gains a token of one group and loses one of another, and both groups stay as even as they were.
// Without `chains_in_groups`, each group contributes one step, which is much quicker to find.
bool Evener::give_across_groups(int32_t start, bool chains_in_groups) {
  links_.clear();
  std::vector<std::pair<int32_t, int32_t>> reached{{start, -1}};  // a broker, and the link that leads to it
  const auto is_end = [&](const Link& link, int32_t /*there*/) {
    if (totals_[link.step.to] + 2 <= totals_[start]) return true;
    if (std::exchange(broker_seen_in_[link.step.to], search_) == search_) return false;
    reached.emplace_back(link.step.to, static_cast<int32_t>(links_.size()));
    links_.push_back(link);
    return false;
  };
  broker_seen_in_[start] = search_;
  for (size_t i = 0; i < reached.size(); ++i) {
    const int32_t broker = reached[i].first, link = reached[i].second;
    const auto ends_in_group = [&](Cell* own) { return follow_chains(*own, link, is_end); };
    const auto ends_at = [&](int32_t to) {
      if (broker_seen_in_[to] == search_) return false;
      const auto found = queues_[broker].find(1 + to, [&](uint32_t p) { return keeps_group(p, broker, to); });
      if (!found || !is_end({{*found, broker, to}, link}, 0)) return false;
      links_.push_back({{*found, broker, to}, link});
      return true;
    };
    if (chains_in_groups ? std::ranges::any_of(cells_of_broker_[broker], ends_in_group)
                         : std::ranges::any_of(destinations(queues_[broker], broker), ends_at))
      return apply_chain(static_cast<int32_t>(links_.size()) - 1);
  }
  return false;
}

bool Evener::keeps_group(uint32_t partition, int32_t from, int32_t to) {
  const size_t group = tokens_.group(partition);
  return can_move(partition, from, to) && count(group, from) > count(group, to);
}

bool Evener::even_group(size_t group) {
  const std::vector<Cell*>& cells = cells_of_group_[group];
  if (std::ranges::none_of(cells, [](const Cell* own) { return own->count > 1; })) return false;
  std::vector<int32_t> row(totals_.size());
  const auto read_counts = [&] {
    for (const Cell* own : cells) row[own->broker] = own->count;
    return true;
  };
  const auto count_of = [&](int32_t at) { return row[at]; };
  const auto directly = [&](int32_t from) {
    const auto accept = [&](uint32_t p, int32_t to) { return can_move(p, from, to); };
    const auto guarded = [&](int32_t at) { return keeps_totals(from, at) ? row[at] : row[from]; };
    return give_directly(cell(group, from).queue, from, guarded, accept) && read_counts();
  };
  const auto by_chain = [&](int32_t from) { return give_within_group(cell(group, from)) && read_counts(); };
  read_counts();
  // A step can make a token movable that a queue has passed, so the last round is one that moves nothing.
  for (bool moved = false;; moved = true) {
    for (Cell* own : cells) own->queue.rewind();
    if (!relieve_fullest(count_of, directly) && !relieve_fullest(count_of, by_chain)) return moved;
  }
}

bool Evener::even_groups() {
  bool moved = false;
  for (bool again = true; again;) {
    again = false;
    for (size_t group = 0; group < cells_of_group_.size(); ++group) again |= even_group(group);
    moved |= again;
    again &= !zone_of_.empty();  // only then can one group's steps make way for another's
  }
  return moved;
}

bool Evener::even_totals() {
  const auto count_of = [this](int32_t at) { return totals_[at]; };
  const auto directly = [&](int32_t from) {
    const auto accept = [&](uint32_t p, int32_t to) { return keeps_group(p, from, to); };
    return give_directly(queues_[from], from, count_of, accept);
  };
  const auto by_steps = [this](int32_t from) { return give_across_groups(from, false); };
  const auto by_chains = [this](int32_t from) { return give_across_groups(from, true); };
  for (bool moved = false;; moved = true) {
    for (TokenQueue& queue : queues_) queue.rewind();
    for (Cell& each : cells_) each.queue.rewind();
    if (!relieve_fullest(count_of, directly) && !relieve_fullest(count_of, by_steps) &&
        !relieve_fullest(count_of, by_chains))
      return moved;
  }
}

}  // namespace moldau
