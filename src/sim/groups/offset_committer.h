// OffsetCommitter: commits offsets for a member's partitions, with OffsetCommit or in a transaction. After an accepted commit it may
// fetch all of the group's offsets from the same broker; in a steady group it fetches them first. It tells the ledger about both.
// Owner: one lane of a client node.
#pragma once
#include "base/transaction.h"
#include "sim/groups/membership.h"

namespace moldau::sim {

class OffsetCommitter {
 public:
  // An empty `transactional_id` means no transactions.
  OffsetCommitter(GroupContext& group, RoutingClient& client, std::string transactional_id);

  // One attempt. The claim has partitions. `done` must not call commit() at once.
  void commit(MemberClaim claim, Membership::Done done);

 private:
  void init_producer();
  void commit_plainly();
  void commit_in_transaction();
  template <class Request>
  void send_commit(Request request, int16_t version, bool transactional);
  void on_commit_errors(const std::set<ErrorCode>& errors, bool transactional);
  void end_transaction();
  void fetch_before_commit();
  void check_fetch_before_commit();
  void fetch_after_commit();
  // Fills `fetched_` and calls `next`, or backs off.
  void fetch_offsets(const Membership::Done& next);

  GroupContext& group_;
  RoutingClient& client_;
  const Destination transaction_coordinator_;
  std::optional<ProducerIdAndEpoch> producer_;  // unset while a transaction may be open
  ProducerIdAndEpoch in_transaction_;
  MemberClaim claim_;
  Membership::Done done_;
  int64_t number_ = 0;
  int64_t fetch_sent_ = 0;  // in the ledger's time
  std::map<GroupPartition, int64_t> fetched_;
};

}  // namespace moldau::sim
