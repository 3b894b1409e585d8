#include "api/groups/membership.h"

#include "api/access.h"
#include "api/groups/group_call.h"

namespace moldau::api {
namespace {

using protocol::HeartbeatRequest;
using protocol::JoinGroupRequest;
using protocol::LeaveGroupRequest;
using protocol::LeaveGroupResponse;
using protocol::SyncGroupRequest;

void answer_leave(Call& call, LeaveGroupResponse response) {
  constexpr int16_t kFirstWithMembers = 3;
  if (call.version() < kFirstWithMembers && response.error_code == 0 && !response.members.empty())
    response.error_code = response.members.front().error_code;
  call.reply(response);
}

}  // namespace

void handle_join_group(Services& services, Call call) {
  auto request = call.decode<JoinGroupRequest>();
  if (!request) return;
  if (!require(services, call, AclOperation::kRead, ResourceType::kGroup, request->group_id)) return;
  if (call.version() == 0) request->rebalance_timeout_ms = request->session_timeout_ms;
  submit_to_coordinator(services, std::move(call), std::move(*request));
}

void handle_sync_group(Services& services, Call call) {
  constexpr int16_t kFirstWithProtocol = 5;
  auto request = call.decode<SyncGroupRequest>();
  if (!request) return;
  if (call.version() >= kFirstWithProtocol && (!request->protocol_type || !request->protocol_name))
    return call.refuse_whole({ErrorCode::kInconsistentGroupProtocol});
  if (!require(services, call, AclOperation::kRead, ResourceType::kGroup, request->group_id)) return;
  submit_to_coordinator(services, std::move(call), std::move(*request));
}

void handle_heartbeat(Services& services, Call call) {
  auto request = call.decode<HeartbeatRequest>();
  if (!request) return;
  if (!require(services, call, AclOperation::kRead, ResourceType::kGroup, request->group_id)) return;
  submit_to_coordinator(services, std::move(call), std::move(*request));
}

void handle_leave_group(Services& services, Call call) {
  constexpr int16_t kFirstWithMembers = 3;
  auto request = call.decode<LeaveGroupRequest>();
  if (!request) return;
  if (!require(services, call, AclOperation::kRead, ResourceType::kGroup, request->group_id)) return;
  if (call.version() < kFirstWithMembers) request->members.push_back({.member_id = request->member_id});
  ports::RequestContext context = call.context();
  ports::Kept<LeaveGroupRequest> kept{std::move(*request), call.take_frame(), {}};
  services.broker->groups.submit(
      std::move(context), std::move(kept),
      [call = std::move(call)](Result<ports::Kept<LeaveGroupResponse>> answer) mutable {
        if (!answer) return call.refuse_whole(answer.error());
        answer_leave(call, std::move(answer->message));
      });
}

}  // namespace moldau::api
