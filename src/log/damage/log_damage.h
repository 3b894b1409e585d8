// LogDamage: what one log knows about damage in its files. Pure. Owner: the log's lane.
//
// A reader that meets bad bytes only suspects their segment. A SegmentCheck then finds the exact ranges, and a repair removes them.
//
// Invariants
//   ranges are ordered  by segment and by byte; each lies in one segment, between two intact batches or the ends of the file
#pragma once
#include <array>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "log/damage/log_status.h"

namespace moldau {

inline constexpr Offset kBeyondAnyOffset{INT64_MAX};

// Two reasons of a DamagedRange whose records are intact.
inline constexpr std::string_view kWrongLeaderEpoch = "the leader epoch is wrong";
inline constexpr std::string_view kWrongHeaderSum = "an offset or a leader epoch in this segment has changed";

struct DamagedRange {
  Offset first{0};  // may be below the log start offset
  Offset end{0};    // exclusive. Equal to `first`: stray bytes that hide no record
  Offset segment{0};
  int64_t begin_byte = 0;
  int64_t end_byte = 0;  // equal to begin_byte: the bytes are gone
  std::string reason;    // such as "the checksum is wrong"
  bool operator==(const DamagedRange&) const = default;
};

// The producer state was computed from batches of which some were damaged. It is computed again after their repair.
struct StaleProducerState {
  Offset from{0};  // the base offset of the first segment whose transaction index may be wrong
  Offset end =
      kBeyondAnyOffset;  // of the last one; without an end, the snapshots and the present state may be wrong too
  Offset transactions = kBeyondAnyOffset;  // from here up to `end`, it is unknown which records are aborted

  bool covers(Offset segment) const { return segment >= from && segment < end; }
  bool operator==(const StaleProducerState&) const = default;
};

using DamageRow = std::array<int64_t, 4>;  // a kind, and up to three offsets

class LogDamage {
 public:
  std::span<const DamagedRange> ranges() const { return ranges_; }
  std::vector<DamagedRange> in_segment(Offset segment) const;
  // The first range that ends above `offset`; null: none.
  const DamagedRange* next_from(Offset offset) const;
  bool contains(Offset offset) const;
  // True: call repair_locally(). It needs no other replica.
  bool needs_local_repair() const;
  // False: nothing is damaged, suspected or stale.
  bool any() const { return !ranges_.empty() || !suspects_.empty() || !bad_indexes_.empty() || stale_; }

  // Nothing proves that the ranges below this offset had records. What no replica has of them was deleted.
  Offset presumed_end() const { return presumed_end_; }

  LogStatus status() const { return status_; }
  // The high watermark that the replica had known, if a start found the log to end below it; otherwise 0.
  Offset lost_high_watermark() const { return lost_high_watermark_; }
  void lower_status(LogStatus status, Offset lost_high_watermark = Offset(0));
  void set_complete();

  // Asks the log's owner to check the segment that holds `offset`.
  void suspect(Offset offset);

  // ---- for src/log

  void set_listener(std::function<void()> listener) { listener_ = std::move(listener); }
  uint64_t version() const { return version_; }  // counts changes, except those of the suspects
  const std::set<Offset>& suspects() const { return suspects_; }
  void clear_suspects(Offset from, Offset end);
  void set_ranges(Offset segment, const std::vector<DamagedRange>& ranges);
  const std::set<Offset>& bad_indexes() const { return bad_indexes_; }  // base offsets of segments
  void set_bad_indexes(Offset segment, bool bad);
  const std::optional<StaleProducerState>& stale_producer_state() const { return stale_; }
  void add_stale_producer_state(StaleProducerState stale);
  void clear_stale_producer_state();
  bool can_rebuild_producer_state() const;
  // The producer state stays stale until the remote tier has supplied the producer state at the first local segment.
  bool lacks_first_snapshot() const { return lacks_first_snapshot_; }
  void set_lacks_first_snapshot(bool lacks);
  bool hides_nothing(const DamagedRange& range) const {
    return range.first == range.end || range.end <= log_start_;
  }
  void set_presumed_end(Offset end) { presumed_end_ = end; }  // before those ranges are set
  void set_log_start(Offset log_start);
  // A repair has brought records that compaction must see again, whatever its checkpoint says.
  Offset dirty_from() const { return dirty_from_; }
  void set_dirty_from(Offset offset);
  void forget(Offset from, Offset end);  // the segments that begin there are gone

  // For the manifest. They have only offsets: the bytes are examined again at each start.
  std::vector<DamageRow> rows() const;
  static LogDamage from_rows(std::span<const DamageRow> rows);

 private:
  void changed();

  std::vector<DamagedRange> ranges_;
  std::set<Offset> suspects_;
  std::set<Offset> bad_indexes_;
  std::optional<StaleProducerState> stale_;
  Offset log_start_{0};
  Offset presumed_end_{0};
  LogStatus status_ = LogStatus::kComplete;
  Offset lost_high_watermark_{0};
  bool lacks_first_snapshot_ = false;
  Offset dirty_from_ = kBeyondAnyOffset;
  uint64_t version_ = 0;
  std::function<void()> listener_;
};

}  // namespace moldau
