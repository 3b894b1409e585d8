#include "coordinator/group/streams/streams_membership.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "base/quote.h"

namespace moldau::streams {
namespace {

Result<const Member*> find_sender(const StreamsGroup& group, const HeartbeatRequest& request) {
  const Member* member =
      request.instance_id ? group.static_member(*request.instance_id) : group.member(request.member_id);
  if (!member) return fail(ErrorCode::kUnknownMemberId, "The group has no such member.");
  if (*member->id != request.member_id)
    return fail(ErrorCode::kFencedInstanceId,
                fmt::format("The instance id now belongs to member {}.", quote(*member->id)));
  return member;
}

Status adopt_topology(StreamsDraft& draft, const TopologyValue& sent) {
  const Topology* known = draft.group().topology().get();
  if (!known)
    draft.write(topology_record(draft.group().id(), sent));
  else if (sent.epoch >= known->epoch() && !known->same_as(sent))
    return invalid_request(
        "Topology updates are not supported yet. The topology differs from that of the group.");
  return {};
}

void take_over(StreamsDraft& draft, const std::string& old_id, std::string_view new_id) {
  const StreamsGroup& group = draft.group();
  const Member old = *group.member(old_id);
  CoordinatorRecord target = target_record(group.id(), new_id, group.target(old_id));
  CurrentAssignment current = *old.current;
  current.epoch = current.previous_epoch = kJoinEpoch;
  draft.erase_member(old_id);
  draft.write(member_record(group.id(), new_id, *old.metadata));
  draft.write(std::move(target));
  draft.write(current_record(group.id(), new_id, current));
}

// A field that the request omits is unchanged.
MemberMetadata updated_metadata(MemberMetadata metadata, const HeartbeatRequest& request,
                                const GroupClient& client) {
  metadata.client_id = client.id;
  metadata.client_host = client.host;
  if (request.instance_id) metadata.instance_id = request.instance_id;
  if (request.rack_id) metadata.rack_id = request.rack_id;
  if (request.rebalance_timeout_ms != -1) metadata.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (request.topology) metadata.topology_epoch = request.topology->epoch;
  if (request.process_id) metadata.process_id = *request.process_id;
  if (request.member_epoch == kJoinEpoch) metadata.endpoint.reset();
  if (const auto& endpoint = request.user_endpoint)
    metadata.endpoint = UserEndpoint{std::string(endpoint->host), endpoint->port};
  if (request.client_tags) {
    metadata.tags.clear();
    for (const auto& tag : *request.client_tags) metadata.tags.emplace(tag.key, tag.value);
  }
  return metadata;
}

auto assignor_input(const MemberMetadata& m) {
  return std::tie(m.topology_epoch, m.rack_id, m.process_id, m.tags);
}

// SG3: a member may return in another process, whose other members have copies of its tasks. It owns no task while it joins.
void drop_duplicate_copies(StreamsDraft& draft, std::string_view id) {
  const StreamsGroup& group = draft.group();
  const Member& member = *group.member(id);
  CurrentAssignment current = *member.current;
  const auto is_duplicate = [&](const auto& entry) {
    return group.is_taken(entry.first, entry.second.role, member);
  };
  if (std::erase_if(current.assigned, is_duplicate) == 0) return;
  current.state = MemberState::kUnreleasedTasks;
  draft.write(current_record(group.id(), id, current));
}

}  // namespace

Status admit_member(StreamsDraft& draft, const HeartbeatRequest& request, int32_t max_size) {
  const StreamsGroup& group = draft.group();
  const Member* holder = request.instance_id ? group.static_member(*request.instance_id) : nullptr;
  const bool is_known = group.member(request.member_id) != nullptr;
  if (!holder && !is_known && std::cmp_greater_equal(group.size(), max_size))
    return fail(ErrorCode::kGroupMaxSizeReached,
                fmt::format("The group is full: group.streams.max.size is {}.", max_size));
  // The holder itself joins again if it has missed a response or was fenced.
  if (holder && *holder->id != request.member_id) {
    if (holder->current->epoch != kStaticLeaveEpoch)
      return fail(ErrorCode::kUnreleasedInstanceId,
                  fmt::format("Member {} still uses the instance id.", quote(*holder->id)));
    if (is_known)
      return invalid_request("A member of the group cannot take the instance id of another member.");
    take_over(draft, std::string(*holder->id), request.member_id);
  }
  return adopt_topology(draft, topology_value(*request.topology));
}

Status check_member(const StreamsGroup& group, const HeartbeatRequest& request,
                    const std::optional<Tasks>& owned) {
  TRY_ASSIGN(const Member* member, find_sender(group, request));
  const CurrentAssignment& current = *member->current;
  if (current.state == MemberState::kUnknown || !group.topology())
    return fail(ErrorCode::kFencedMemberEpoch,
                "The member's state is unknown. It must abandon its tasks and rejoin.");
  if (request.member_epoch == current.epoch) return {};
  // The member has missed a response. That may have promoted one of its standby tasks.
  const auto is_assigned = [&](const auto& entry) {
    return has_copy(current.assigned, entry.first, entry.second.role) ||
           has_copy(current.assigned, entry.first, Role::kActive);
  };
  if (request.member_epoch < current.epoch && request.member_epoch == current.previous_epoch && owned &&
      std::ranges::all_of(*owned, is_assigned))
    return {};
  return fail(ErrorCode::kFencedMemberEpoch,
              fmt::format("The member sent epoch {}, but has epoch {}. It must abandon its tasks and rejoin.",
                          request.member_epoch, current.epoch));
}

std::optional<std::string> update_member(StreamsDraft& draft, const HeartbeatRequest& request,
                                         const GroupClient& client) {
  const Member* known = draft.group().member(request.member_id);
  const std::shared_ptr<const MemberMetadata> before = known ? known->metadata : nullptr;
  const MemberMetadata after = updated_metadata(before ? *before : MemberMetadata(), request, client);
  if (before && *before == after) return std::nullopt;
  draft.write(member_record(request.group_id, request.member_id, after));
  if (request.member_epoch == kJoinEpoch) drop_duplicate_copies(draft, request.member_id);
  if (before && request.instance_id && assignor_input(*before) == assignor_input(after)) return std::nullopt;
  return member_action(request.member_id, client.id, client.host, before ? "changed its metadata" : "joined");
}

Status plan_leave(StreamsDraft& draft, const HeartbeatRequest& request) {
  TRY_ASSIGN(const Member* member, find_sender(draft.group(), request));
  if (request.member_epoch == kLeaveEpoch) {
    draft.remove_member(std::string(request.member_id), "left");
    return {};
  }
  CurrentAssignment current = *member->current;
  current.epoch = kStaticLeaveEpoch;
  current.revoking.clear();
  for (auto& [task, copy] : current.assigned) copy.epoch = kJoinEpoch;
  draft.write(current_record(request.group_id, request.member_id, current));
  return {};
}

}  // namespace moldau::streams
