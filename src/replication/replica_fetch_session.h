// ReplicaFetchSession: the fetcher's side of a fetch session (KIP-227): which partitions the next request has to name, so
// that an incremental one tells only what has changed. Pure. Owner: the fetcher's lane.
//
// Invariants
//   S1  after every request the other end, if it keeps the session, has exactly the partitions that are wanted, where they
//       were wanted
//   S2  after an answer that doesn't fit, or none, the next request is a full one, which replaces the session
#pragma once
#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <span>
#include <vector>

#include "base/error_code.h"
#include "base/ids.h"

namespace moldau {

struct FetchPoint {  // what a request says of a partition
  Offset offset;
  Offset log_start;
  LeaderEpoch current_epoch;
  LeaderEpoch last_fetched_epoch = kNoLeaderEpoch;
  Offset cleaned{-1};
  Offset defended{-1};
  Offset synced{-1};
  bool operator==(const FetchPoint&) const = default;
};

class ReplicaFetchSession {
 public:
  // The partition is to be fetched from there on, or is not to be fetched for now.
  void want(const TopicPartition& id, const FetchPoint& from);
  void leave(const TopicPartition& id);
  bool empty() const { return partitions_.empty(); }

  struct Request {
    int32_t session_id = 0;
    int32_t epoch = 0;  // 0: a full request, in which everything is named
    std::vector<std::pair<TopicPartition, FetchPoint>> fetch;
    std::vector<TopicPartition> forget;
  };
  Request next();
  // What the request that was answered last asked of the partition; null: it isn't in the session.
  const FetchPoint* asked(const TopicPartition& id) const;

  // The answer to the last request. False if its partitions are of no use.
  bool on_answer(ErrorCode error, int32_t session_id, std::span<const TopicPartition> answered);
  // It will have no answer that can be read.
  void on_lost();

 private:
  struct Entry {
    FetchPoint point;
    FetchPoint sent;
    uint64_t turn = 0;   // full requests name those first that were moved longest ago
    bool wanted = true;  // false: to be forgotten with the next request
    bool in_session = false;
    bool changed = true;  // it is in changed_
  };

  void change(const TopicPartition& id, Entry& entry);
  Request full();
  void restart(int32_t session_id);

  absl::flat_hash_map<TopicPartition, Entry> partitions_;  // its order must not reach a request
  std::vector<TopicPartition> changed_;
  uint64_t turns_ = 0;
  int32_t id_ = 0;
  int32_t epoch_ = 0;  // of the next request
};

}  // namespace moldau
