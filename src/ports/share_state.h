// ShareStatePort: the client of the share coordinators (APIs 83 to 87), which may be Kafka brokers.
//
// A call may be made on any data lane or the control lane. `done` runs on `from`, once, and never inside the call. The client finds
// the coordinator, batches calls, and retries for a bounded time while the coordinator moves, loads or is unreachable. After that
// it reports COORDINATOR_NOT_AVAILABLE, and a change may or may not have been stored. Other errors are the coordinator's.
#pragma once
#include <functional>

#include "base/result.h"
#include "base/share/share_state.h"
#include "io/lane.h"

namespace moldau::ports {

class ShareStatePort {
 public:
  using Done = std::move_only_function<void(Status)>;
  using StateDone = std::move_only_function<void(Result<ShareState>)>;

  virtual ~ShareStatePort() = default;

  // ---- for partition leaders
  // Fences lower leader epochs. The result has the state epoch, the start offset and the batches.
  virtual void read(io::Lane& from, SharePartitionKey key, LeaderEpoch leader_epoch, StateDone done) = 0;
  // The coordinator merges `update.batches` into those that it has.
  virtual void write(io::Lane& from, SharePartitionKey key, ShareState update, Done done) = 0;

  // ---- for group coordinators
  virtual void initialize(io::Lane& from, SharePartitionKey key, int32_t state_epoch, Offset start_offset,
                          Done done) = 0;
  virtual void remove(io::Lane& from, SharePartitionKey key, Done done) = 0;
  // The result has everything but the batches.
  virtual void read_summary(io::Lane& from, SharePartitionKey key, StateDone done) = 0;
};

}  // namespace moldau::ports
