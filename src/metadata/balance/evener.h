// Evener: evens out one kind of token over the brokers. A token is a partition's replica, its leadership, or its second place,
// and belongs to a group, such as its topic. Pure.
//
// A step takes a token from one broker, and gives one to a broker that has at least two fewer. Where no token can go there
// directly, tokens move along a chain of brokers, so that only the two ends change their counts. These are the augmenting
// paths of a flow with convex costs: when none is left, no other placement of the tokens is more even.
#pragma once
#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <vector>

namespace moldau {

// Partitions and brokers are numbered from 0.
class Tokens {
 public:
  virtual ~Tokens() = default;
  virtual size_t group(uint32_t partition) const = 0;
  virtual std::span<const int32_t> owners(uint32_t partition) const = 0;
  virtual std::span<const int32_t> candidates(
      uint32_t partition) const = 0;  // all that can_move() may accept
  // Shortens searches: a confined token can go only to the neighbours of its owner.
  virtual bool is_confined(uint32_t /*partition*/, int32_t /*owner*/) const { return false; }
  virtual std::span<const int32_t> neighbours(int32_t /*broker*/) const { return {}; }
  virtual bool receives(int32_t broker) const = 0;
  virtual bool can_move(uint32_t partition, int32_t from, int32_t to) const = 0;
  virtual void move(uint32_t partition, int32_t from, int32_t to) = 0;
  // Tokens may be of two sorts, of which one is better for a step.
  virtual bool sort_of(uint32_t /*partition*/, int32_t /*owner*/) const { return false; }
  virtual std::optional<bool> better_sort(uint32_t /*partition*/, int32_t /*from*/, int32_t /*to*/) const {
    return std::nullopt;
  }
};

// Partitions in the order in which their tokens are offered. An entry stays after its token has left.
class TokenQueue {
 public:
  void push(uint32_t partition) { partitions_.push_back(partition); }
  std::span<const uint32_t> partitions() const { return partitions_; }
  bool is_long() const { return partitions_.size() > 32; }

  // In a long queue, a search continues where the last one with the same `purpose` ended, until rewind().
  template <class Accept>
  std::optional<uint32_t> find(size_t purpose, const Accept& accept) {
    uint32_t from_start = 0;
    if (is_long() && cursors_.size() <= purpose) cursors_.resize(purpose + 1);
    for (uint32_t& next = is_long() ? cursors_[purpose] : from_start; next < partitions_.size(); ++next)
      if (accept(partitions_[next])) return partitions_[next];
    return std::nullopt;
  }
  void rewind() { cursors_.clear(); }

 private:
  std::vector<uint32_t> partitions_, cursors_;
};

class Evener {
 public:
  struct Size {
    size_t partitions = 0, groups = 0;
    int32_t brokers = 0;
    int64_t max_trials = 0;
  };
  // All partitions count. Only the tokens of those that are `offered` move, the first ones first.
  Evener(Tokens& tokens, const Size& size, std::span<const uint32_t> offered);

  // From now on, even_groups() moves a token to another zone only if the zones' totals get no less even by it.
  void protect_totals(std::vector<int32_t> zone_of_broker);
  // Both return whether a token has moved. even_totals() makes no group less even.
  bool even_groups();
  bool even_totals();

 private:
  // The tokens of one group on one broker.
  struct Cell {
    size_t group = 0;
    int32_t broker = 0;
    int32_t count = 0;
    TokenQueue queue{};
    int64_t seen_in = 0;  // the search that has reached it, and the count at which that entered the group
    int32_t seen_from = 0;
  };
  struct Step {
    uint32_t partition = 0;
    int32_t from = 0, to = 0;
  };
  struct Link {  // of a chain
    Step step;
    int32_t previous = -1;  // in links_
  };
  struct Zone {
    int64_t tokens = 0, brokers = 0;
  };

  Cell& cell(size_t group, int32_t broker);
  Cell* find_cell(size_t group, int32_t broker) const;
  int32_t count(size_t group, int32_t broker) const;
  bool can_move(uint32_t partition, int32_t from, int32_t to);
  bool keeps_group(uint32_t partition, int32_t from,
                   int32_t to);  // can move, and makes its group no less even
  bool keeps_totals(int32_t from, int32_t to) const;
  std::span<const int32_t> destinations(TokenQueue& queue, int32_t from);
  void apply(const Step& step);
  bool apply_chain(int32_t last);

  bool even_group(size_t group);
  template <class Count, class Relieve>
  bool relieve_fullest(const Count& count_of, const Relieve& relieve);
  template <class Count, class Accept>
  bool give_directly(TokenQueue& queue, int32_t from, const Count& count_of, const Accept& accept);
  template <class Visit>
  bool any_step(Cell& from, const Visit& visit);
  template <class IsEnd>
  bool follow_chains(Cell& start, int32_t previous, const IsEnd& is_end);
  bool give_within_group(Cell& start);
  bool give_across_groups(int32_t start, bool chains_in_groups);

  Tokens& tokens_;
  int64_t trials_left_;
  std::deque<Cell> cells_;
  absl::flat_hash_map<std::pair<size_t, int32_t>, Cell*> index_;
  std::vector<std::vector<Cell*>> cells_of_group_, cells_of_broker_;
  std::vector<TokenQueue> queues_;  // by broker, over all groups
  std::vector<int32_t> totals_;     // by broker
  std::vector<int32_t> receivers_;
  std::vector<int32_t> zone_of_;  // empty: the totals are not protected
  std::vector<Zone> zones_;
  // A search that fails keeps its marks for the next, which starts at an emptier broker and would fail there too.
  int64_t search_ = 1;
  std::vector<int64_t> broker_seen_in_;
  std::vector<Link> links_;
};

}  // namespace moldau
