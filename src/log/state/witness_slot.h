// WitnessSlot: where a log notes how far it reaches, in memory that outlives the process (replication/logs/crash_witness.h).
// A crash may come between two stores. The mixture still covers every append that had returned.
// Owner: the log's. A slot without memory ignores the calls that change it.
#pragma once
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <utility>

#include "base/ids.h"

namespace moldau {

struct LogExtent {
  Offset end{0};
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // of the record before `end`, if known
  int64_t bytes = 0;                        // the segments have at least this many
  Offset epoch_start{-1};  // of last_epoch, if known. A slot returns a later offset of a very long epoch
  bool has_earlier_epoch = false;  // if not, epoch_start may be the log start offset or that later one
};

class WitnessSlot {
 public:
  static constexpr size_t kWords = 8;  // one cache line, so that lanes share none

  WitnessSlot() = default;
  explicit WitnessSlot(std::shared_ptr<int64_t> words) : words_(std::move(words)) {}

  void assign(const Uuid& topic_id, PartitionId partition) {
    store(kTopicHigh, static_cast<int64_t>(topic_id.high));
    store(kTopicLow, static_cast<int64_t>(topic_id.low));
    store(kPartition, partition.value);
  }
  void note(const LogExtent& extent) {
    store(kEnd, extent.end.value);
    // One store, so that the start belongs to the epoch. Release 0.3 reads only the lower half.
    const int64_t start = extent.epoch_start.value < 0 ? 0 : (extent.epoch_start.value % kStartCycle) + 1;
    // The later offset of a very long epoch is no change of the epoch. Half a cycle leaves room for a crash between the stores.
    const bool is_change =
        extent.has_earlier_epoch && extent.end.value - extent.epoch_start.value < kStartCycle / 2;
    store(kLastEpoch, ((is_change ? -start : start) << 32) | static_cast<uint32_t>(extent.last_epoch.value));
    store(kBytes, extent.bytes);
    if (words_ && extent.end.value < load(kHighWatermark)) note_high_watermark(extent.end);
  }
  void note_high_watermark(Offset offset) { store(kHighWatermark, offset.value); }
  void note_failure() { store(kFailed, 1); }

  Uuid topic_id() const {
    return {static_cast<uint64_t>(load(kTopicHigh)), static_cast<uint64_t>(load(kTopicLow))};
  }
  PartitionId partition() const { return PartitionId(static_cast<int32_t>(load(kPartition))); }
  LogExtent extent() const {
    const int64_t end = load(kEnd), start = std::abs(load(kLastEpoch) >> 32) - 1;
    return {Offset(end), LeaderEpoch(static_cast<int32_t>(load(kLastEpoch))), load(kBytes),
            Offset(start < 0 || start >= end ? -1 : end - 1 - ((end - 1 - start) % kStartCycle)),
            load(kLastEpoch) < 0};
  }
  Offset high_watermark() const { return std::min(Offset(load(kHighWatermark)), Offset(load(kEnd))); }
  bool has_failed() const { return load(kFailed) != 0; }

 private:
  static constexpr int64_t kStartCycle = 1 << 30;
  enum Word { kTopicHigh, kTopicLow, kPartition, kEnd, kLastEpoch, kBytes, kFailed, kHighWatermark };

  // Volatile, because the reader is the next process.
  void store(Word word, int64_t value) {
    if (volatile int64_t* words = words_.get()) words[word] = value;
  }
  int64_t load(Word word) const { return words_.get()[word]; }

  std::shared_ptr<int64_t> words_;
};

}  // namespace moldau
