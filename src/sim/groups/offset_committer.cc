#include "sim/groups/offset_committer.h"

#include <algorithm>
#include <utility>

#include "protocol/messages/end_txn.h"
#include "protocol/messages/init_producer_id.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/offset_fetch.h"
#include "protocol/messages/txn_offset_commit.h"

namespace moldau::sim {
namespace {

bool refuses_member(const GroupContext& group, ErrorCode error) {
  // These need a group that changes its protocol.
  if (error == ErrorCode::kStaleMemberEpoch || error == ErrorCode::kGroupIdNotFound) return !group.steady;
  return error == ErrorCode::kUnknownMemberId || error == ErrorCode::kIllegalGeneration ||
         error == ErrorCode::kFencedInstanceId || error == ErrorCode::kRebalanceInProgress;
}

}  // namespace

OffsetCommitter::OffsetCommitter(GroupContext& group, RoutingClient& client, std::string transactional_id)
    : group_(group),
      client_(client),
      transaction_coordinator_{Destination::Kind::kTransaction, std::move(transactional_id)} {}

void OffsetCommitter::commit(MemberClaim claim, Membership::Done done) {
  claim_ = std::move(claim);
  done_ = std::move(done);
  if (group_.steady) return fetch_before_commit();
  if (transaction_coordinator_.name.empty() || group_.machine.prng.chance(50)) return commit_plainly();
  producer_ ? commit_in_transaction() : init_producer();
}

void OffsetCommitter::init_producer() {
  protocol::InitProducerIdRequest request;
  request.transactional_id = transaction_coordinator_.name;
  request.transaction_timeout_ms = 4000;
  client_.send(transaction_coordinator_, request, 5,
               [this](const protocol::InitProducerIdResponse* response) {
                 if (error_in(response) != ErrorCode::kNone) return client_.back_off(done_);
                 producer_ = {ProducerId(response->producer_id), ProducerEpoch(response->producer_epoch)};
                 commit_in_transaction();
               });
}

void OffsetCommitter::commit_plainly() {
  send_commit(protocol::OffsetCommitRequest(), group_.machine.prng.chance(50) ? int16_t{9} : int16_t{10},
              false);
}

void OffsetCommitter::commit_in_transaction() {
  in_transaction_ = *std::exchange(producer_, std::nullopt);
  protocol::TxnOffsetCommitRequest request;
  request.transactional_id = transaction_coordinator_.name;
  request.producer_id = in_transaction_.id.value;
  request.producer_epoch = in_transaction_.epoch.value;
  send_commit(std::move(request), group_.machine.prng.chance(50) ? int16_t{5} : int16_t{6}, true);
}

template <class Request>
void OffsetCommitter::send_commit(Request request, int16_t version, bool transactional) {
  number_ = group_.ledger.on_commit_sent(claim_.id, claim_.holdings, transactional);
  request.group_id = group_.id;
  request.member_id = claim_.id;
  request.group_instance_id = claim_.instance_id;
  request.generation_id_or_member_epoch = claim_.epoch;
  for (const auto& [partition, ownership] : claim_.holdings) {
    const std::string_view name = group_.topic_name(partition.topic);
    if (request.topics.empty() || request.topics.back().name != name)
      request.topics.push_back({name, group_.topics.at(static_cast<size_t>(partition.topic)).id, {}});
    // The number is no position in the log. With this epoch, no unclean election moves it.
    request.topics.back().partitions.push_back({.partition_index = partition.index,
                                                .committed_offset = number_,
                                                .committed_leader_epoch = INT32_MAX});
  }
  // Only the last version has topic ids, and a classic member may be assigned a topic before it knows the id.
  if (std::ranges::any_of(request.topics, [](const auto& topic) { return topic.topic_id.is_zero(); }))
    version = Request::kVersions.last - 1;
  client_.send(group_.coordinator, std::move(request), version,
               [this, transactional](const typename Request::Response* response) {
                 if (!response) return client_.back_off(done_);
                 std::set<ErrorCode> errors;
                 for (const auto& topic : response->topics)
                   for (const auto& partition : topic.partitions) errors.insert(error_in(&partition));
                 on_commit_errors(errors, transactional);
               });
}

void OffsetCommitter::on_commit_errors(const std::set<ErrorCode>& errors, bool transactional) {
  if (errors == std::set{ErrorCode::kNone}) {
    ++group_.accepted_commits;
    group_.ledger.on_commit_accepted(number_);
    group_.machine.rare.met("group: a commit was accepted");
    if (group_.steady) {
      check_fetch_before_commit();
      return done_();
    }
    return transactional ? end_transaction() : fetch_after_commit();
  }
  if (std::ranges::all_of(errors, [this](ErrorCode error) { return refuses_member(group_, error); }))
    group_.ledger.on_commit_refused(number_);
  for (const ErrorCode error : errors) {
    if (error == ErrorCode::kNone) continue;
    group_.machine.rare.met("group commit: " + std::string(error_name(error)));
    if (!transactional && !refuses_member(group_, error)) group_.expect_retriable("OffsetCommit", error);
  }
  client_.back_off(done_);
}

void OffsetCommitter::end_transaction() {
  const bool commits = group_.machine.prng.chance(80);
  if (commits) group_.ledger.on_transaction_commit_requested(number_);
  const protocol::EndTxnRequest request{transaction_coordinator_.name, in_transaction_.id.value,
                                        in_transaction_.epoch.value, commits};
  client_.send(transaction_coordinator_, request, 5,
               [this, commits](const protocol::EndTxnResponse* response) {
                 if (error_in(response) != ErrorCode::kNone) return client_.back_off(done_);
                 producer_ = {ProducerId(response->producer_id), ProducerEpoch(response->producer_epoch)};
                 if (commits) {
                   group_.ledger.on_transaction_committed(number_);
                   group_.machine.rare.met("group: a transaction was committed");
                 }
                 fetch_after_commit();
               });
}

// A broker that may be deposed has to accept the commit before its offsets count.
void OffsetCommitter::fetch_before_commit() {
  fetch_sent_ = group_.ledger.now();
  fetch_offsets([this] {
    if (group_.has_one_coordinator()) check_fetch_before_commit();
    commit_plainly();
  });
}

void OffsetCommitter::check_fetch_before_commit() {
  for (const auto& [partition, offset] : std::exchange(fetched_, {})) {
    group_.ledger.on_fetched_since(fetch_sent_, partition, offset);
    group_.machine.rare.met("group: an offset was fetched before a commit");
  }
}

// The client has not backed off since the commit, so this goes to the same broker.
void OffsetCommitter::fetch_after_commit() {
  if (!group_.calm && group_.machine.prng.chance(50)) return done_();
  fetch_offsets([this] {
    for (const auto& [partition, offset] : fetched_) {
      group_.ledger.on_fetched(number_, partition, offset);
      group_.machine.rare.met("group: an offset was fetched");
    }
    done_();
  });
}

void OffsetCommitter::fetch_offsets(const Membership::Done& next) {
  protocol::OffsetFetchRequest request;
  request.require_stable = true;
  auto& group = request.groups.emplace_back();
  group.group_id = group_.id;
  group.member_id = claim_.id;
  group.member_epoch = claim_.epoch;
  for (const GroupPartition& partition : group_.ledger.committed_partitions()) {
    const std::string_view name = group_.topic_name(partition.topic);
    if (group.topics->empty() || group.topics->back().name != name) group.topics->push_back({name, {}, {}});
    group.topics->back().partition_indexes.push_back(partition.index);
  }
  client_.send(group_.coordinator, request, 9, [this, next](const protocol::OffsetFetchResponse* response) {
    if (!response) return client_.back_off(done_);
    if (const ErrorCode error = error_in(&response->groups.at(0)); error != ErrorCode::kNone) {
      if (!refuses_member(group_, error)) group_.expect_retriable("OffsetFetch", error);
      return client_.back_off(done_);
    }
    fetched_.clear();
    for (const auto& topic : response->groups[0].topics)
      for (const auto& partition : topic.partitions)
        if (partition.error_code == 0 || group_.steady)  // only transactions excuse a missing offset
          fetched_[{group_.topic_index(topic.name), partition.partition_index}] = partition.committed_offset;
    next();
  });
}

}  // namespace moldau::sim
