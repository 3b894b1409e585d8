#include "sim/groups/classic_membership.h"

#include <algorithm>

#include "protocol/messages/heartbeat.h"
#include "protocol/messages/leave_group.h"
#include "protocol/messages/sync_group.h"
#include "sim/groups/classic_assignor.h"

namespace moldau::sim {
namespace {

Duration rebalance_patience(const GroupContext& group) {
  return from_ms(group.rebalance_timeout_ms + 2000);
}

}  // namespace

ClassicMembership::ClassicMembership(GroupContext& group, RoutingClient& client,
                                     std::optional<std::string> instance_id, bool cooperative)
    : group_(group),
      client_(client),
      cooperative_(cooperative),
      subscription_(group.draw_subscription()),
      claim_{"", std::move(instance_id)} {}

// A static member gets its predecessor's assignment even if the subscription or the topics have changed, as in Kafka. So it asks
// for a rebalance before the group is expected to be stable.
bool ClassicMembership::must_join() const {
  return rejoins_ || joined_with_ != group_.topics || (group_.calm && may_have_inherited_);
}

void ClassicMembership::poll(const Done& done) {
  if (must_join()) return join(done);
  const protocol::HeartbeatRequest request{group_.id, claim_.epoch, claim_.id, claim_.instance_id};
  client_.send(group_.coordinator, request, 4, [this, done](const protocol::HeartbeatResponse* response) {
    error_in(response) == ErrorCode::kNone ? done() : on_error("Heartbeat", error_in(response), done);
  });
}

void ClassicMembership::join(const Done& done) {
  rejoins_ = true;
  claim_.holdings.clear();
  joined_with_ = group_.topics;
  may_have_inherited_ = claim_.instance_id && synced_generation_ == -1;
  metadata_ = encode_subscription(group_, subscription_, owned_, synced_generation_);
  protocol::JoinGroupRequest request;
  request.group_id = group_.id;
  request.session_timeout_ms = group_.session_timeout_ms;
  request.rebalance_timeout_ms = group_.rebalance_timeout_ms;
  request.member_id = claim_.id;
  request.group_instance_id = claim_.instance_id;
  request.protocol_type = "consumer";
  request.protocols.push_back({protocol_name(), as_bytes(metadata_)});
  const int32_t stored = group_.ledger.stored_generation();
  const auto on_joined = [this, done, stored](const protocol::JoinGroupResponse* response) {
    const ErrorCode error = error_in(response);
    if (error != ErrorCode::kNone && error != ErrorCode::kMemberIdRequired)
      return on_error("JoinGroup", error, done);
    claim_.id = response->member_id;
    if (error == ErrorCode::kMemberIdRequired) return join(done);
    claim_.epoch = response->generation_id;
    if (group_.has_one_coordinator()) group_.ledger.on_joined(claim_.epoch, stored);
    note_kind_of_group(*response);
    assignments_.clear();
    if (!response->skip_assignment) assignments_ = assign_partitions(group_, *response);
    sync(done);
  };
  client_.send(group_.coordinator, request, 9, on_joined, rebalance_patience(group_));
}

void ClassicMembership::note_kind_of_group(const protocol::JoinGroupResponse& joined) {
  const bool is_consumer_group = joined.leader.empty();
  if (in_consumer_group_ == !is_consumer_group)
    group_.machine.rare.met(is_consumer_group ? "group: converted to a consumer group"
                                              : "group: converted to a classic group");
  in_consumer_group_ = is_consumer_group;
}

void ClassicMembership::sync(const Done& done) {
  protocol::SyncGroupRequest request{group_.id,  claim_.epoch,    claim_.id, claim_.instance_id,
                                     "consumer", protocol_name(), {}};
  for (const auto& [member, assignment] : assignments_)
    request.assignments.push_back({member, as_bytes(assignment)});
  const auto on_synced = [this, done](const protocol::SyncGroupResponse* response) {
    if (error_in(response) != ErrorCode::kNone) return on_error("SyncGroup", error_in(response), done);
    take_up(response->assignment);
    done();
  };
  client_.send(group_.coordinator, request, 5, on_synced, rebalance_patience(group_));
}

// Ownership starts anew in each generation: a consumer group lets a removed member join under its old id without telling it.
void ClassicMembership::take_up(Bytes assignment) {
  const auto assigned = decode_assignment(group_, assignment);
  if (!assigned)
    return group_.machine.report.violate("group error", "SyncGroup returned a malformed assignment");
  synced_generation_ = claim_.epoch;
  group_.ledger.on_synced(claim_.epoch);
  rejoins_ = !std::ranges::includes(*assigned, owned_);
  if (cooperative_) owned_ = *assigned;
  for (const GroupPartition& partition : *assigned)
    claim_.holdings[partition] = group_.ledger.on_assigned(claim_.id, partition);
}

void ClassicMembership::on_error(std::string_view request, ErrorCode error, const Done& done) {
  switch (error) {
    case ErrorCode::kUnknownMemberId:
    case ErrorCode::kFencedInstanceId:
      claim_.id.clear();
      in_consumer_group_.reset();
      [[fallthrough]];
    case ErrorCode::kIllegalGeneration:
      claim_.holdings.clear();
      owned_.clear();
      synced_generation_ = -1;
      [[fallthrough]];
    case ErrorCode::kRebalanceInProgress: rejoins_ = true; return done();
    default:
      rejoins_ |= group_.steady;
      group_.expect_retriable(request, error);
      return client_.back_off(done);
  }
}

void ClassicMembership::leave(const Done& done) {
  if (claim_.id.empty()) return done();
  protocol::LeaveGroupRequest request;
  request.group_id = group_.id;
  request.members.push_back({claim_.id, claim_.instance_id, std::nullopt});
  client_.send(group_.coordinator, request, 5,
               [this, done](const protocol::LeaveGroupResponse* /*response*/) { client_.back_off(done); });
}

}  // namespace moldau::sim
