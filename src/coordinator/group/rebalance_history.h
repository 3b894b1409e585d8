// RebalanceHistory: why the groups of one shard last rebalanced. It is in memory only, so it ends when the shard is unloaded.
// Groups are known by their ids, so a history continues when a group is converted to the other kind.
//
// Invariants
//   RH1  A group has at most kMaxPerGroup entries. A group without entries takes no memory.
//   RH2  All entries together take at most max_bytes. Those of the group that rebalanced longest ago are dropped first.
// Owner: the shard's lane.
#pragma once
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"

namespace moldau {

class RebalanceHistory {
 public:
  static constexpr size_t kMaxPerGroup = 16;

  struct Entry {
    WallMs at_ms = 0;
    int32_t epoch = 0;  // the generation or group epoch that the rebalance leads to
    std::string reason;
  };

  explicit RebalanceHistory(size_t max_bytes) : max_bytes_(max_bytes) {}

  void add(std::string_view group, Entry entry);
  void forget(std::string_view group);
  std::span<const Entry> of(std::string_view group) const;  // the oldest first
  size_t bytes() const { return bytes_; }                   // an estimate of the memory

 private:
  struct Group {
    std::vector<Entry> entries;
    uint64_t last_added = 0;
  };
  using Groups = std::map<std::string, Group, std::less<>>;

  void drop_oldest(Groups::iterator group);

  size_t max_bytes_;
  size_t bytes_ = 0;
  uint64_t added_ = 0;
  Groups groups_;
  std::map<uint64_t, Groups::iterator> by_last_added_;
};

}  // namespace moldau
