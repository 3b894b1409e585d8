// BatchJudge: takes the batches of a segment whose checksums are right, and locates wrong base offsets and leader epochs, which
// those checksums omit: offsets must continue, and epochs must match the log's history. What lies between two accepted batches is a
// damaged range. A wrong value that fits all the same shows only in the segment's HeaderSum. Pure.
//
// A gap in the offsets alone is no damage, whatever the cleanup policy: a follower copies the gaps of its leader.
#pragma once
#include <functional>
#include <optional>
#include <vector>

#include "log/damage/log_damage.h"
#include "log/state/leader_epochs.h"
#include "log/state/scanned_batch.h"

namespace moldau {

struct JudgeRules {
  Offset base{0};
  bool begins_at_base = false;    // for a walk from inside the file: the batch before it ends at `base`
  Offset end = kBeyondAnyOffset;  // exclusive; unknown only for the last segment at startup
  Offset gapless_end{0};          // the HeaderSum shows that every offset below it has a batch
  LeaderEpochs epochs;
  Offset epochs_end = kBeyondAnyOffset;       // from here on the history is unknown, and epochs must not fall
  LeaderEpoch epoch_before = kNoLeaderEpoch;  // of the batch before the segment
  LeaderEpoch max_epoch{INT32_MAX};           // the partition's, for batches without a history
  std::vector<DamagedRange> known;  // their bytes stay damaged, and so do their offsets that have no batch
};

class BatchJudge {
 public:
  struct Visitor {  // called in the order of the file; either may be empty
    std::function<void(const ScannedBatch&)> on_batch;
    std::function<void(const DamagedRange&)> on_range;
  };
  BatchJudge(JudgeRules rules, int64_t position, Visitor visitor);

  bool may_follow(const BatchFrame& frame) const;  // the accepted batches, within the segment
  void add(const ScannedBatch& batch);
  void add_bad_bytes(int64_t position, std::string_view reason);
  // The batches end here. With an unknown end offset, a last range is empty.
  void finish(int64_t position);

  const std::vector<DamagedRange>& ranges() const { return ranges_; }
  Offset next() const { return next_; }
  int64_t position() const { return position_; }  // behind the last accepted batch
  // Several batches agree with each other against the epoch history, so the history is wrong.
  bool history_differs() const { return history_differs_; }

 private:
  void decide(const ScannedBatch& batch, const ScannedBatch& successor);
  bool has_wrong_offset(const ScannedBatch& batch, const ScannedBatch& successor) const;
  bool has_wrong_epoch(const BatchFrame& frame, const BatchFrame& successor) const;
  std::optional<LeaderEpoch> listed_epoch(const BatchFrame& frame) const;
  bool differs_from_history(const BatchFrame& frame) const;
  void close_range(Offset end, int64_t end_byte);

  JudgeRules rules_;
  Visitor visitor_;
  std::optional<ScannedBatch> waiting_;  // for its successor
  std::vector<std::pair<int64_t, std::string_view>> reasons_;
  std::vector<DamagedRange> ranges_;
  Offset next_;
  int64_t position_;
  bool knows_next_;  // false until the first accepted batch of a walk that begins inside the file
  LeaderEpoch epoch_;
  bool last_differed_ = false;
  bool history_differs_ = false;
};

}  // namespace moldau
