// Observers: the nodes that follow the metadata log without a vote, and how far they are: for those who ask. Only a leader knows;
// a new one begins with none. Owner: the control lane.
#pragma once
#include <map>

#include "raft/replica_key.h"
#include "raft/replica_progress.h"

namespace moldau {

class Observers {
 public:
  static constexpr WallMs kForgetAfterMs = 300'000;  // without a fetch

  // It asks for what follows `offset`; the leader's log ends at `leader_end`.
  void on_fetch(const ReplicaKey& key, Offset offset, Offset leader_end, WallMs now) {
    known_[key].on_fetch(offset, leader_end, now);
  }
  void clear() { known_.clear(); }
  void forget(const ReplicaKey& key) { known_.erase(key); }  // it has a vote now
  void forget_silent(WallMs now) {
    std::erase_if(known_,
                  [&](const auto& entry) { return now - entry.second.last_fetch_ms >= kForgetAfterMs; });
  }

  // Whether it has asked within that time, and once had all that there was.
  bool has_caught_up(const ReplicaKey& key, WallMs now, WallMs within) const {
    const auto at = known_.find(key);
    return at != known_.end() && at->second.last_caught_up_ms > 0 && now - at->second.last_fetch_ms < within;
  }

  template <class Visit>
  void for_each(Visit visit) const {  // by key
    for (const auto& [key, progress] : known_) visit(key, progress);
  }

 private:
  std::map<ReplicaKey, ReplicaProgress> known_;
};

}  // namespace moldau
