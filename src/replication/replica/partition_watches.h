// PartitionWatches: notifies the fetches and the coordinators that wait for changes of one partition (P10). Owner: the partition's lane.
#pragma once
#include "replication/replica/partition_log.h"
#include "replication/waits/fetch_watch.h"
#include "replication/waits/weak_list.h"

namespace moldau {

// A coordinator's shard that waits for the high watermark to rise.
class GrowthListener {
 public:
  virtual ~GrowthListener() = default;
  virtual void on_growth() = 0;
};

class PartitionWatches {
 public:
  PartitionWatches(PartitionLog& owner, std::optional<Leader>& leader) : owner_(owner), leader_(leader) {}

  // A watch is added for each read, unless it is still listed.
  void add_watch(const std::shared_ptr<FetchWatch>& watch) {
    (watch->replica() == kNoBroker ? consumer_watches_ : follower_watches_).add(watch);
  }
  void add_listener(std::weak_ptr<GrowthListener> listener) { listeners_.add(std::move(listener)); }

  // Something other than records has changed. Fetches report it when they respond, but go on waiting.
  void note_change();
  // Waiting fetches read again at once, and all watches are dropped.
  void release_fetches();
  // Remote records have arrived. The partition itself has not changed.
  void wake_consumers();
  void tell_listeners();
  void count_idle_fetches();
  // The arguments are those of FetchWatch::note_change.
  void tell_consumers(int64_t bytes, bool last = false);
  void tell_followers(int64_t bytes, bool last = false);

 private:
  PartitionLog& owner_;
  std::optional<Leader>& leader_;
  WeakList<GrowthListener> listeners_;
  WeakList<FetchWatch> consumer_watches_, follower_watches_;
};

}  // namespace moldau
