// EpochStore: a log's leader epochs, and whether leader-epoch-checkpoint has them yet.
#pragma once
#include <algorithm>
#include <utility>

#include "log/damage/log_damage.h"
#include "log/state/leader_epochs.h"

namespace moldau {

class EpochStore {
 public:
  const LeaderEpochs& operator*() const { return epochs_; }
  const LeaderEpochs* operator->() const { return &epochs_; }

  void assign(LeaderEpoch epoch, Offset start) {
    const bool is_later = epochs_.empty() || epochs_.latest()->epoch < epoch;
    note(epochs_.assign(epoch, start), is_later ? start : Offset(0));
  }
  void truncate_from_start(Offset start) { note(epochs_.truncate_from_start(start), Offset(0)); }
  void truncate_from_end(Offset end) { note(epochs_.truncate_from_end(end), end); }
  void clear() { replace({}); }
  void replace(LeaderEpochs epochs) {
    epochs_ = std::move(epochs);
    note(true, Offset(0));
  }

  uint64_t version() const { return version_; }
  bool unwritten() const { return version_ != written_; }
  void mark_written(uint64_t version) {
    written_ = version;
    written_below_ = unwritten() ? Offset(0) : kBeyondAnyOffset;
  }
  // The file has the epochs that begin below this offset. Each election adds one at the log end, which needs no write until it has records.
  Offset written_below() const { return written_below_; }
  void mark_written_below(Offset end) { written_below_ = end; }

 private:
  void note(bool changed, Offset from) {
    if (!changed) return;
    ++version_;
    written_below_ = std::min(written_below_, from);
  }

  LeaderEpochs epochs_;
  uint64_t version_ = 0;
  uint64_t written_ = 0;
  Offset written_below_{0};
};

}  // namespace moldau
