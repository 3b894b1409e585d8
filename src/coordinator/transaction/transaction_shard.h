// TransactionShard: the transactional ids of one partition of __transaction_state (KIP-98, KIP-360, KIP-890). Pure. A plan reads
// the state; the owner appends the plan's record and then calls apply().
//
//   Empty ──► Ongoing ──► PrepareCommit ──► CompleteCommit
//                │                                            both continue like Empty
//                └──────► PrepareAbort ───► CompleteAbort
//
// Invariants
//   TS1  Only plan_completion() leaves a Prepare state, and it keeps the decision.
//   TS2  The epoch of a producer id never falls. No producer is given epoch 32767, so the coordinator can always fence it.
//   TS3  An id with an open or ending transaction does not expire.
//   TS4  A transaction times out by the wall clock or by the monotonic clock, whichever is first: the wall clock may step back.
//
// Owner: the partition's lane; while it is loaded, the loader.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "coordinator/transaction/transaction_metadata.h"

namespace moldau {

struct TransactionPlanInput {
  WallMs now_ms = 0;
  int16_t feature_level = 0;                          // transaction.version
  std::optional<ProducerId> fresh_id = std::nullopt;  // after a plan with needs_producer_id
};

struct TransactionResult {
  ErrorCode error = ErrorCode::kNone;
  ProducerIdAndEpoch producer = {};
  std::vector<size_t> missing =
      {};  // of a verification: the indexes of partitions that are not in the transaction
};

struct TransactionPlan {
  enum class Abort : uint8_t { kNone, kTimedOut, kFenced };

  TransactionResult result = {};
  std::optional<TransactionMetadata> next = std::nullopt;  // to append and apply
  bool needs_producer_id = false;                          // nothing else is set: plan again with a fresh id
  Abort abort = Abort::kNone;                              // why the coordinator aborts by itself
};

class TransactionShard {
 public:
  using Ids = std::map<std::string, TransactionMetadata, std::less<>>;

  Status replay(Bytes key, std::optional<Bytes> value);
  void apply(std::string_view id, TransactionMetadata metadata);

  const Ids& ids() const { return ids_; }
  const TransactionMetadata* find(std::string_view id) const;
  size_t open_transactions() const { return open_.size(); }

  // ---- requests. The transactional id is not empty, and a timeout is valid.
  TransactionPlan plan_init(const InitProducer& request, const TransactionPlanInput& input) const;
  TransactionPlan plan_add(const AddPartitions& request, const TransactionPlanInput& input) const;
  TransactionPlan plan_end(const EndTransaction& request, const TransactionPlanInput& input) const;

  // ---- the coordinator's own steps
  // The id is in a Prepare state, and all its markers are acknowledged.
  TransactionPlan plan_completion(std::string_view id, const TransactionPlanInput& input) const;
  // The id is in a Prepare state, but this log has lost later epochs. To be stored after the completion: an abort with the last
  // epoch, which every partition accepts, and which ends the use of the producer id.
  TransactionPlan plan_retirement(std::string_view id, const TransactionPlanInput& input) const;
  // Call before each timed_out(). A transaction gets its monotonic deadline at the first call that sees it (TS4).
  void check_deadlines(WallMs now_ms, Instant now);
  std::vector<std::string> timed_out(WallMs now_ms) const;
  // Changes nothing unless the transaction has timed out.
  TransactionPlan plan_timeout(std::string_view id, const TransactionPlanInput& input) const;

  struct Expired {
    std::vector<CoordinatorRecord> tombstones;
    std::optional<std::string> next;  // where to continue; empty: the end was reached
  };
  // Looks at up to `max_ids` ids, starting at `from`.
  Expired expired(std::string_view from, size_t max_ids, WallMs now_ms, int64_t expiration_ms) const;

 private:
  struct Deadline {
    std::optional<Instant> at;
    bool has_passed = false;
  };

  bool has_timed_out(std::string_view id, WallMs now_ms) const;

  Ids ids_;
  std::map<std::string, Deadline, std::less<>> open_;  // the ids in state Ongoing
};

// The marker that the partitions of an ending transaction get.
TransactionMarker marker_of(const TransactionMetadata& metadata, LeaderEpoch coordinator_epoch);

}  // namespace moldau
