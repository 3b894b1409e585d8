// WitnessSlot: where a log notes how far it reaches, in memory that outlives the process (replication/logs/crash_witness.h).
// A crash may come between two stores. The mixture still covers every append that had returned.
// Owner: the log's. A slot without memory ignores the calls that change it.
#pragma once
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "base/ids.h"

namespace moldau {

struct LogExtent {
  Offset end{0};
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // of the record before `end`, if known
  int64_t bytes = 0;                        // the segments have at least this many
  uint32_t header_sum = 0;                  // HeaderSum::checksum of the last segment; 0: unknown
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
    store(kLastEpoch, static_cast<int64_t>((uint64_t{extent.header_sum} << 32) |
                                           static_cast<uint32_t>(extent.last_epoch.value)));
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
    return {Offset(load(kEnd)), LeaderEpoch(static_cast<int32_t>(load(kLastEpoch))), load(kBytes),
            static_cast<uint32_t>(load(kLastEpoch) >> 32)};
  }
  Offset high_watermark() const { return std::min(Offset(load(kHighWatermark)), Offset(load(kEnd))); }
  bool has_failed() const { return load(kFailed) != 0; }

 private:
  enum Word { kTopicHigh, kTopicLow, kPartition, kEnd, kLastEpoch, kBytes, kFailed, kHighWatermark };

  // Volatile, because the reader is the next process.
  void store(Word word, int64_t value) {
    if (volatile int64_t* words = words_.get()) words[word] = value;
  }
  int64_t load(Word word) const { return words_.get()[word]; }

  std::shared_ptr<int64_t> words_;
};

}  // namespace moldau
