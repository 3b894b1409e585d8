// FetchWatch: which partitions of a fetch subscription have changed since they were read. The partitions write it on their lanes and
// the subscription reads it on its own, under a lock. So a change is known before any client can have heard of it, and the
// subscription's lane is woken only if a fetch waits there for that many bytes.
#pragma once
#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <mutex>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "io/lane.h"

namespace moldau {

class FetchWatch {
 public:
  static constexpr int64_t kAnyBytes = int64_t{1} << 40;  // more than any min_bytes

  // `replica`: the follower that fetches, or kNoBroker.
  FetchWatch(io::Lane& lane, BrokerId replica) : lane_(lane), replica_(replica) {}

  BrokerId replica() const { return replica_; }

  // ---- on the subscription's lane
  void begin_fetch(Instant now);
  void end_fetch();
  // Appends the partitions that have changed, and starts to count bytes from 0.
  void take_changed(std::vector<TopicPartition>& into);
  // Posts `wake` once the count has reached `bytes`. The next take_changed() or end_fetch() cancels that.
  void wait(int64_t bytes, io::Task wake);
  void forget(const TopicPartition& id);

  // ---- on the partition's lane
  // The partition is about to be read. True if it has to add this watch to its list.
  bool before_read(const TopicPartition& id);
  // `bytes`: an upper bound of what has become readable. `last`: the partition drops its list.
  // Returns whether this watch stays in the list; between two fetches one notice is enough.
  bool note_change(const TopicPartition& id, int64_t bytes, bool last);
  // When the latest fetch began that included the partition.
  Instant last_fetch(const TopicPartition& id);

 private:
  struct Watched {
    bool listed = false;  // by the partition
    bool wanted = true;
    bool changed = false;
    Instant last_fetch{};  // once it isn't wanted
  };

  io::Task due_wake();

  io::Lane& lane_;
  const BrokerId replica_;
  std::mutex mutex_;
  absl::flat_hash_map<TopicPartition, Watched> partitions_;
  std::vector<TopicPartition> changed_;
  int64_t bytes_ = 0;
  int64_t awaited_bytes_ = 0;
  io::Task wake_;
  bool fetching_ = false;
  Instant last_fetch_{};
};

}  // namespace moldau
