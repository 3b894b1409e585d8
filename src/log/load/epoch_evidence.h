// EpochEvidence: what the manifest and the crash witness know of a batch's leader epoch, which no checksum covers. Pure.
#pragma once
#include "log/state/batch_frame.h"
#include "log/state/leader_epochs.h"
#include "log/state/witness_slot.h"

namespace moldau {

class EpochEvidence {
 public:
  // `listed` holds below `listed_end`, and outlives this object. `witnessed` is empty unless the log ended exactly there.
  EpochEvidence(const LeaderEpochs& listed, Offset listed_end, const LogExtent& witnessed)
      : listed_(listed), listed_end_(listed_end), witnessed_(witnessed) {}

  LeaderEpoch epoch_of(const BatchFrame& frame) const {
    if (frame.leader_epoch.value < 0) return frame.leader_epoch;
    if (frame.last_offset < listed_end_)
      return listed_.epoch_for_offset(frame.last_offset).value_or(frame.leader_epoch);
    if (is_raised(frame)) return LeaderEpoch(frame.leader_epoch.value - 1);
    // Only the epoch's first batch can be lowered without a fall. The last batch must show that the file is the witnessed one.
    return begins_last_epoch(frame) && frame.next_offset() < witnessed_.end ? witnessed_.last_epoch
                                                                            : frame.leader_epoch;
  }
  // Whether the batch's epoch is wrong and several could be right. `recovered` has the epochs of the batches before it.
  bool has_unknown_epoch(const BatchFrame& frame, const LeaderEpochs& recovered) const {
    return is_raised(frame) && recovered.epoch_for_offset(frame.base_offset) != epoch_of(frame);
  }
  bool adjoins_last_change(const BatchFrame& frame) const {
    return precedes_last_epoch(frame) || begins_last_epoch(frame);
  }
  // No batch follows the last one, so a wrong epoch there would look like another history.
  bool is_wrong_last_batch(const BatchFrame& frame) const {
    if (witnessed_.last_epoch == kNoLeaderEpoch || frame.leader_epoch.value < 0 ||
        frame.next_offset() != witnessed_.end)
      return false;
    return frame.leader_epoch > witnessed_.last_epoch ||
           (frame.leader_epoch < witnessed_.last_epoch && begins_last_epoch(frame));
  }

 private:
  // Only the batch before the last epoch can be raised to it without a fall.
  bool is_raised(const BatchFrame& frame) const {
    return frame.leader_epoch.value > 0 && frame.last_offset >= listed_end_ && precedes_last_epoch(frame) &&
           frame.leader_epoch == witnessed_.last_epoch;
  }
  bool begins_last_epoch(const BatchFrame& frame) const {
    return witnessed_.last_epoch != kNoLeaderEpoch && frame.base_offset == witnessed_.epoch_start;
  }
  bool precedes_last_epoch(const BatchFrame& frame) const {
    return witnessed_.has_earlier_epoch && frame.next_offset() == witnessed_.epoch_start;
  }

  const LeaderEpochs& listed_;
  Offset listed_end_;
  LogExtent witnessed_;
};

}  // namespace moldau
