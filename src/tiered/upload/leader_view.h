// LeaderView: a leader's log at one moment, as the planners of uploads and remote retention see it.
#pragma once
#include "tiered/remote_segment.h"

namespace moldau::tiered {

struct TierPolicy {  // of a topic; -1: no limit
  bool tiered = true;
  bool uploads = true;
  bool delete_on_disable = false;
  bool compacts = false;
  int64_t retention_ms = -1;
  int64_t retention_bytes = -1;
  int64_t copy_lag_ms = 0;
  int64_t copy_lag_bytes = -1;
};

struct LeaderView {
  TierPolicy policy;
  LeaderEpoch epoch;
  std::vector<EpochEntry> epochs;
  Offset agreed_start;  // the lowest log start offset that a member of the ISR has checkpointed
  Offset log_start;
  Offset local_start;
  Offset pending_start;  // the first local offset without a remote copy
  Offset high_watermark;
  Offset log_end;
  bool all_replicas_in_sync = false;
  int64_t pending_bytes = 0;  // of the segments that end above pending_start, with the active one
  int64_t committed_bytes =
      0;  // of the segments that lie wholly between pending_start and the high watermark
};

}  // namespace moldau::tiered
