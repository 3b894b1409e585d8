// LogManifest: what a log's directory must contain (docs/internals/trusted-logs.md). Pure.
//
// Invariants
//   LagsButNeverLies  it lists only bytes that were synced, and it stops listing them, durably, before they are removed or
//                     changed. So whatever it lists and the directory lacks is lost
#pragma once
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "log/damage/log_damage.h"
#include "log/state/header_sum.h"
#include "log/state/leader_epochs.h"

namespace moldau {

inline constexpr int64_t kUnknownSize = -1;

struct ListedSegment {
  Offset base;
  int64_t size = 0;  // the last segment may have more bytes
  std::optional<uint32_t> txn_sum = {};
  std::optional<HeaderSum> header_sum = {};  // of the batches in those bytes
  bool operator==(const ListedSegment&) const = default;
};

// The part that each write copies from the log's memory.
struct ListedState {
  Offset log_start{0};
  Offset local_start{0};
  std::optional<Offset> cleaned_to = {};
  std::vector<EpochEntry> epochs = {};
  std::vector<DamageRow> damage = {};
  bool operator==(const ListedState&) const = default;
};

struct LogManifest {
  const ListedSegment* find(Offset base) const;
  Offset end_of(const ListedSegment& segment) const {
    return &segment == &segments.back() ? end : (&segment + 1)->base;
  }

  // ---- edits

  void add_synced(std::span<const ListedSegment> synced, Offset synced_end);
  void add_header_sums(std::span<const ListedSegment> summed);  // to segments that are listed without one
  void truncate(Offset base, int64_t size, Offset new_end);     // in the segment with that base offset
  // Also unlists the segments that begin inside the merged one.
  void merge(const ListedSegment& merged, Offset merged_end);
  void begin_restart(ListedState new_state, std::string producer_snapshot);
  void unlist_deleted();  // the segments below the local start offset

  bool operator==(const LogManifest&) const = default;

  Uuid topic_id = {};
  ListedState state = {};
  std::vector<ListedSegment> segments = {};
  Offset end{0};           // the records below it are durable
  bool truncated = false;  // since the end last rose: the recovery point checkpoint may be too high
  // Set: no file of the log counts. It begins again at the local start offset, with this producer snapshot unless it is empty.
  std::optional<std::string> restart = {};
};

// Whether `after` only adds records to the last segment. Then `before` stays true, and its successor needs no sync.
bool only_grows(const LogManifest& before, const LogManifest& after);

}  // namespace moldau
