// BatchJudge: takes the batches of a segment whose checksums are right, and decides from their neighbours and the epoch history
// whether their base offsets and leader epochs are right too. What lies between two accepted batches is a damaged range. Pure.
//
// A gap in the offsets alone is no damage, whatever the cleanup policy: a follower copies the gaps of its leader.
#pragma once
#include <deque>
#include <functional>
#include <vector>

#include "log/damage/log_damage.h"
#include "log/state/leader_epochs.h"
#include "log/state/scanned_batch.h"

namespace moldau {

struct JudgeRules {
  Offset base{0};
  Offset end = kBeyondAnyOffset;    // exclusive; unknown only for the last segment at startup
  Offset batch_end{-1};             // some batch is known to end here, as at the recovery point
  int64_t batch_end_position = -1;  // if known: exactly the batches before this byte lie below batch_end
  bool compacted = true;            // false: a gap next to damage is part of it
  LeaderEpochs epochs;
  Offset epochs_end = kBeyondAnyOffset;       // from here on the history is unknown, and epochs must not fall
  LeaderEpoch epoch_before = kNoLeaderEpoch;  // of the batch before the segment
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
  // The header of a batch whose checksum is wrong. In a compacted log, it may be all that shows a neighbour's moved offset.
  void add_damaged(const BatchFrame& frame, int64_t position, uint32_t stored_crc = 0,
                   std::optional<uint32_t> computed_crc = std::nullopt);
  // The batches end here. With an unknown end offset, a last range is empty.
  void finish(int64_t position);

  const std::vector<DamagedRange>& ranges() const { return ranges_; }
  Offset next() const { return next_; }
  int64_t position() const { return position_; }  // behind the last accepted batch
  // Several batches agree with each other against the epoch history, so the history is wrong.
  bool history_differs() const { return history_differs_; }

 private:
  void decide();
  bool has_wrong_offset(const ScannedBatch& batch) const;
  bool has_undecidable_epoch(const BatchFrame& frame) const;
  bool has_wrong_epoch(const BatchFrame& frame) const;
  bool differs_from_history(const BatchFrame& frame) const;
  void close_range(Offset end, int64_t end_byte);

  JudgeRules rules_;
  Visitor visitor_;
  std::deque<ScannedBatch> waiting_;  // for their successors
  std::vector<std::pair<int64_t, std::string_view>> reasons_;
  std::vector<std::pair<int64_t, DamagedHeader>> damaged_headers_;  // by position
  std::vector<DamagedRange> ranges_;
  Offset next_;
  int64_t position_;
  int64_t end_position_ = 0;
  Offset damaged_base_{-1};  // of the last damaged batch
  int64_t damaged_end_position_ = -1;
  LeaderEpoch epoch_;
  bool last_differed_ = false;
  bool history_differs_ = false;
};

}  // namespace moldau
