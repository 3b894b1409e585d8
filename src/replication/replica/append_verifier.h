// AppendVerifier: holds back a leader's transactional batches until they are verified (KIP-890). Owner: the partition's lane.
//
// The first batch of a transaction waits until the coordinator confirms that this partition belongs to the transaction. Without
// that, a late batch would open a transaction that no coordinator ever ends. The guard covers the time until the append: a marker
// that arrives in between makes it invalid. Later batches of the producer wait behind the first; other producers do not.
#pragma once
#include <map>

#include "replication/replica/partition_appender.h"

namespace moldau {

class AppendVerifier {
 public:
  AppendVerifier(PartitionLog& owner, PartitionRole& role, PartitionAppender& appender)
      : owner_(owner), role_(role), appender_(appender) {}

  // As PartitionAppender::append(), for a request with a transactional id. The first batch of a transaction waits for verify().
  std::optional<ports::AppendOutcome> append(const AppendCall& call, const std::string& transactional_id,
                                             AppendLater& later);
  // Whether the coordinator has to confirm the transaction before the producer may write here.
  bool needs_verification(ProducerIdAndEpoch producer, AddMode mode) const;
  // Only if it needs_verification(). `done` runs in a later task, with the guard that the append has to present.
  using VerifyDone = std::move_only_function<void(ErrorCode, VerificationGuard)>;
  void verify(TransactionalWriter writer, int32_t sequence, VerifyDone done);
  void abandon_waits();

 private:
  Log& log() const { return owner_.log(); }
  void drain_unverified(ProducerId producer);
  void release_unverified(AppendQueue& queue, ErrorCode verification);

  PartitionLog& owner_;
  PartitionHost& host_ = owner_.host();
  PartitionRole& role_;
  PartitionAppender& appender_;
  std::map<ProducerId, AppendQueue> unverified_;  // no queue is empty
};

}  // namespace moldau
