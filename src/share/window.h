// Window: the delivery state of one share partition, as ranges of offsets (KIP-932). Pure: no clock, no I/O.
//
// The ranges cover the offsets from the stored start offset up to the first that was never delivered. A change is never rolled back:
// if its write fails, the next write repeats it.
//
// Invariants
//   W1  the ranges are contiguous, so a record has one state and at most one holder
//   W2  a record's (delivery count, state) only rises between writes, which is the order in which the coordinator merges batches
//   W3  the start offset passes only finished records
//   W4  a record is delivered again, or gets its dead letter, only after its state is stored
//   W5  nothing is delivered before the start offset is stored: another leader could choose a later one
#pragma once
#include <optional>
#include <span>
#include <vector>

#include "base/planted_bug.h"
#include "base/result.h"
#include "base/share/share_state.h"
#include "base/time.h"

namespace moldau::delivery {

using Holder = Strong<struct HolderTag, uint64_t>;  // a member; 0: none

struct Rules {
  Duration lock_duration = std::chrono::seconds(30);
  int32_t delivery_limit = 5;
  int32_t max_locks = 2000;
  bool renewals = true;
  bool dead_letters = false;
  Duration backoff{};  // before the second delivery; it doubles for each further one
  Duration max_backoff{};
  bool operator==(const Rules&) const = default;
  // Whether a record that was delivered so often has one attempt left. It makes that alone in its response.
  bool is_last_attempt(int32_t deliveries) const {
    return deliveries > 0 && deliveries >= delivery_limit - 1;
  }
};

struct RecordCounts {
  int64_t acquired = 0, accepted = 0, released = 0, rejected = 0, renewed = 0, expired = 0, exhausted = 0;
};

struct LogBatch {
  Offset first;
  Offset end;
  bool deliverable = true;  // false: a marker, an empty batch, or aborted records under read_committed
  int64_t position = 0;     // within the bytes that were read
  int64_t size = 0;
  WallMs timestamp = -1;
};

struct Demand {
  Holder holder;
  int64_t max_records = 0;
  int64_t batch_size = 0;
  bool record_limit = false;
  bool has_company =
      false;  // the response has records of another partition, or the member has a last attempt
};

class Window {
 public:
  // A batch is completed beyond Rules::max_locks by at most this many records, so that the state fits into one record batch.
  static constexpr int64_t kMaxExcess = 20'000;

  // `rules` and `counts` outlive the window; the rules may change. `initial` is the start offset if `stored` has none.
  Window(const Rules& rules, RecordCounts& counts, const ShareState& stored, Offset initial);

  // ---- delivery
  struct Wanted {
    Offset first;
    int64_t length = 0;
  };
  // The part of the log that holds the next `max_records` available records.
  std::optional<Wanted> wanted(int64_t max_records) const;
  // `batches` is what an intact log returns for `from`: offsets that they leave out do not exist.
  std::vector<AcquiredRange> acquire(const Demand& demand, Offset from, std::span<const LogBatch> batches,
                                     Instant now);
  // Finishes the available offsets of a range that has no records. It must not begin after end().
  void skip(Offset first, Offset end);
  // Applies all of the batches or none. True if the response has to wait for the next write.
  Result<bool> acknowledge(Holder holder, std::span<const Acknowledgement> batches, Instant now);
  void release(Holder holder, Instant now);
  // Ends locks and backoffs. True if a lock has expired.
  bool expire(Instant now);
  std::optional<Instant> next_deadline() const;

  // ---- storage; one write at a time
  bool has_changes() const;
  ShareState begin_write();  // without a leader epoch
  void end_write(bool stored);
  bool is_start_stored() const { return start_stored_; }
  // False if this window's writes cannot have led to `stored`: the offsets were reset, or the group was created again.
  bool continues(const ShareState& stored) const;

  // ---- dead letters
  struct Undeliverable {
    Offset first;
    Offset end;
    int16_t delivery_count = 0;
    bool rejected = false;  // otherwise it has reached the delivery limit
  };
  std::vector<Undeliverable> due_dead_letters(int64_t max_records) const;
  // Finishes the archiving records of these ascending ranges.
  void archive(const std::vector<Undeliverable>& records);

  Offset start() const { return ranges_.empty() ? end_ : ranges_.front().first; }
  Offset end() const { return end_; }
  Offset first_unfinished() const;
  int64_t count(DeliveryState state) const;
  bool holds(Holder holder) const;
  bool holds_last_attempt(Holder holder) const;
  bool offers_last_attempt() const;  // as its next record

 private:
  enum class Storage : int8_t { kStored, kChanged, kWriting };
  struct Delivery {
    Holder holder{};
    Instant deadline{};        // of the lock or the backoff; zero: none
    int32_t first_length = 0;  // of the range in which it was first delivered
    int16_t count = 0;
    DeliveryState state = DeliveryState::kAvailable;
    Storage storage = Storage::kStored;
    bool rejected = false;

    bool operator==(const Delivery&) const = default;
    bool finished() const {
      return state == DeliveryState::kAcknowledged || state == DeliveryState::kArchived;
    }
    bool acquirable() const {
      if (is_planted(PlantedBug::kAcquiresHeldRecord) && state == DeliveryState::kAcquired && count == 1)
        return true;
      return state == DeliveryState::kAvailable && storage == Storage::kStored && deadline == Instant();
    }
    void change_to(DeliveryState next);
  };
  struct Range {
    Offset first;
    Offset end;
    Delivery delivery = {};
    int64_t length() const { return end - first; }
  };
  class Acquisition;

  // Calls `change(range, span)` for every part of a range within one of the ascending spans.
  template <class Spans, class Change>
  void update(const Spans& spans, const Change& change);
  void merge_ranges();
  void extend_to(Offset end);
  int64_t free_locks() const;
  Status check(Holder holder, const Acknowledgement& batch) const;
  void apply(AcknowledgeType type, Range& range, Instant now);
  void give_back(Range& range, Instant now);
  void give_up(Delivery& delivery) const;

  const Rules& rules_;
  RecordCounts& counts_;
  std::vector<Range> ranges_;
  Offset end_;
  Offset written_start_;  // of the latest write, whatever its result
  int32_t state_epoch_;
  bool start_stored_;
  bool writing_ = false;
};

}  // namespace moldau::delivery
