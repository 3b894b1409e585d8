#include "replication/replica/partition_watches.h"

namespace moldau {

void PartitionWatches::tell_consumers(int64_t bytes, bool last) {
  ++owner_.host().news;
  consumer_watches_.notify(
      [&](FetchWatch& watch) { return watch.note_change(owner_.identity().id, bytes, last); });
}

void PartitionWatches::tell_followers(int64_t bytes, bool last) {
  ++owner_.host().news;
  count_idle_fetches();
  follower_watches_.notify(
      [&](FetchWatch& watch) { return watch.note_change(owner_.identity().id, bytes, last); });
}

// A follower's fetches don't read an idle partition, so the leader learns here that the follower has kept up.
void PartitionWatches::count_idle_fetches() {
  if (!leader_) return;
  follower_watches_.notify([this](FetchWatch& watch) {
    leader_->on_rest(watch.replica(), watch.last_fetch(owner_.identity().id));
    return true;
  });
}

void PartitionWatches::note_change() {
  tell_consumers(0);
  tell_followers(0);
}

void PartitionWatches::release_fetches() {
  tell_consumers(FetchWatch::kAnyBytes, true);
  tell_followers(FetchWatch::kAnyBytes, true);
}

void PartitionWatches::wake_consumers() {
  consumer_watches_.notify([&](FetchWatch& watch) {
    return watch.note_change(owner_.identity().id, FetchWatch::kAnyBytes, false);
  });
}

void PartitionWatches::tell_listeners() {
  listeners_.notify([](GrowthListener& listener) {
    listener.on_growth();
    return true;
  });
}

}  // namespace moldau
