// Continuity: decides whether the source's log still continues a mirrored partition. An error of any method fails the partition.
//
// Invariants
//   CheckBeforeChange  after an interruption, nothing is appended or deleted before the last copied batch was compared again
//   NoMissedTombstone  a compacted log takes no gap that may have held a tombstone or a marker for its records
//   NoLostMarker       no transaction stays open that the source has ended
//   ProofAfterFailure  once the source has diverged, only an equal last batch lets the copy continue
#pragma once
#include <optional>
#include <string>

#include "base/time.h"
#include "mirror/source_batches.h"
#include "mirror/synced.h"

namespace moldau::mirror {

inline constexpr std::string_view kDiverged = "it was truncated or re-created";  // ends such a failure

struct LocalLog {
  Offset start{0}, committed{0}, end{0};
  std::optional<Offset> open_transaction{};  // the first offset of the earliest
  int64_t delete_retention_ms = Synced::kNotCompacted;
};

class Continuity {
 public:
  explicit Continuity(Synced synced) : synced_(synced) {}

  void interrupt();
  // The last failure with kDiverged that `mirror recover` has cleared.
  void set_divergence(std::string_view failure) { divergence_ = failure; }
  Offset fetch_offset(const LocalLog& local) const;
  // The source has refused fetch_offset(), and its log starts at `start`.
  Status on_out_of_range(const LocalLog& local, Offset start);

  // True: compare the overlap with the local log, and call on_compared() before admit().
  Result<bool> on_fetched(const LocalLog& local, const SourceLog& source, const SourceBatches& batches);
  Status on_compared(const LocalLog& local, Overlap overlap);
  struct Admitted {
    Buffer batches;
    int64_t skipped = 0;  // offsets before them that the source has deleted
  };
  Result<Admitted> admit(const LocalLog& local, const SourceBatches& batches, LeaderEpoch epoch,
                         WallMs now_ms);
  // The last fetched offsets of the source were still true at that time.
  Status on_contact(const LocalLog& local, WallMs at_ms);

  bool is_confirmed() const { return overlap_.has_value(); }
  bool is_unchecked() const { return overlap_ == Overlap::kUnknown; }
  const SourceLog& source() const { return source_; }
  Offset log_start(const LocalLog& local) const;
  std::optional<int64_t> lag(const LocalLog& local) const;
  const Synced& synced(const LocalLog& local);

 private:
  struct Seen {
    Offset offset;
    WallMs at_ms = 0;
  };

  Status take_on_trust(const LocalLog& local, Overlap overlap);

  std::string divergence_;
  std::optional<Overlap> overlap_;
  Offset lowest_fetch_{0};
  SourceLog source_;
  Synced synced_;
  bool was_level_ = false;
  // The compared batch crosses the local end, and was not built for this fetch. In Kafka, only a divergence causes that.
  bool needs_proof_ = false;
  std::optional<Seen> goal_;   // an end of the source that is not committed here yet
  std::optional<Seen> ended_;  // a transaction that is open only here
};

}  // namespace moldau::mirror
