// RemoteSegment: one upload of a log segment, as __remote_log_metadata describes it (KIP-405).
#pragma once
#include <absl/container/inlined_vector.h>

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "log/state/leader_epochs.h"

namespace moldau::tiered {

// The numbers are those of the records.
enum class SegmentState : int8_t {
  kCopyStarted = 0,
  kCopyFinished = 1,
  kDeleteStarted = 2,
  kDeleteFinished = 3
};

struct NamedPartition {
  std::string topic;
  TopicPartition id;
  bool operator==(const NamedPartition&) const = default;
};

// A replica's leader epochs, as in LeaderEpochs::entries().
using EpochHistory = std::span<const EpochEntry>;
std::optional<LeaderEpoch> epoch_in_history(EpochHistory epoch_history, Offset offset);

using SegmentEpochs = absl::InlinedVector<EpochEntry, 1>;  // most segments have one

struct RemoteSegment {
  Uuid id;  // new for each attempt
  Offset start_offset;
  Offset end_offset;  // inclusive
  WallMs max_timestamp = -1;
  WallMs event_timestamp = -1;  // of the latest record
  int32_t size_bytes = 0;
  BrokerId broker = kNoBroker;  // wrote the latest record
  SegmentState state = SegmentState::kCopyStarted;
  bool txn_index_empty = false;
  bool lost = false;  // see Catalog::set_lost()
  // Not empty. Epochs rise. Kafka also lists epochs without records, so neighbours may have the same start.
  // Entries that start after the segment stem from Catalog::add_later_epoch().
  SegmentEpochs epochs;
  std::string custom_metadata;  // see object_layout.h

  bool operator==(const RemoteSegment&) const = default;
  Offset next_offset() const { return end_offset + int64_t{1}; }
  bool is_valid() const;
  // nullopt outside the segment.
  std::optional<LeaderEpoch> epoch_at(Offset offset) const;
  // The first offset whose epoch both the segment and the epoch history know. It may lie after the segment.
  Offset first_comparable(EpochHistory epoch_history) const;
  // Where the latest epoch of both the segment and the epoch history ends in either, but at least `from`. They are one log below that
  // offset, even if compaction has left them different starts of epochs. After an unclean election only a segment's beginning may
  // belong to the log: serve nothing from this offset on.
  Offset agrees_until(EpochHistory epoch_history, Offset from) const;
  // True if the segment ends inside the log, and agrees with the epoch history wherever both have offsets.
  bool is_within(EpochHistory epoch_history, Offset log_end) const;
};

// RemoteSegment::epochs for the offsets from `start` to `end`, inclusive. Empty if the epoch history begins after `end`.
SegmentEpochs epochs_between(EpochHistory epoch_history, Offset start, Offset end);

}  // namespace moldau::tiered
