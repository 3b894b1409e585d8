// ShareStateLedger: what the only writer of one key has stored at the share coordinator, and the rules for it.
//
//   stale epoch     a write with a fenced leader epoch or state epoch was accepted
//   changed state   a read did not return what the accepted writes had left, whatever was snapshotted, pruned or replayed since
//
// After a write without a clear result, the writer reads with a higher leader epoch, so the write cannot take effect later.
// Each write has higher delivery counts than the earlier ones, and none changes a finished offset. Pure.
#pragma once
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/share/share_state.h"
#include "sim/history/ledger_fault.h"

namespace moldau::sim {

class ShareStateLedger {
 public:
  void on_initialized(int32_t state_epoch, Offset start_offset);
  void on_write_sent(const ShareState& update);
  // Of the last write that was sent.
  void on_write_accepted();
  // `state.leader_epoch` is that of the request.
  void on_read(const ShareState& state);

  Offset start_offset() const { return stored_.start_offset; }
  bool is_finished(Offset offset) const;
  const std::vector<LedgerFault>& faults() const { return faults_; }

 private:
  struct Contents {
    int32_t state_epoch = 0;
    Offset start_offset = kUninitializedStartOffset;
    std::map<Offset, std::pair<DeliveryState, int16_t>> offsets = {};

    void apply(const ShareState& update);
    std::string text() const;
    bool operator==(const Contents&) const = default;
  };

  LeaderEpoch leader_epoch_ = kNoLeaderEpoch;
  Contents stored_;
  std::optional<Contents> proposed_;  // by the last write, unless it is stale or accepted
  std::vector<LedgerFault> faults_;
};

}  // namespace moldau::sim
