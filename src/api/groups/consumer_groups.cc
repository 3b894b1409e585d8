#include "api/groups/consumer_groups.h"

#include <algorithm>

#include "api/access.h"
#include "api/groups/group_call.h"
#include "api/repeats.h"
#include "api/services.h"

namespace moldau::api {
namespace {

using protocol::ConsumerGroupDescribeRequest;
using protocol::ConsumerGroupDescribeResponse;
using protocol::ConsumerGroupHeartbeatRequest;
using protocol::ConsumerGroupHeartbeatResponse;

bool has_consumer_groups(Services& services, Call& call) {
  return services.image(call.lane()).feature_level(kGroupFeature) >= 1;
}

bool may_describe_assignments(const Access& access,
                              const ConsumerGroupDescribeResponse::DescribedGroup& group) {
  const auto visible = [&](const auto& topic) {
    return access.allows(AclOperation::kDescribe, ResourceType::kTopic, topic.topic_name);
  };
  return std::ranges::all_of(group.members, [&](const auto& member) {
    return std::ranges::all_of(member.assignment.topic_partitions, visible) &&
           std::ranges::all_of(member.target_assignment.topic_partitions, visible);
  });
}

// As in Kafka, one forbidden topic hides the whole group.
void hide_forbidden_assignments(const Access& access, ConsumerGroupDescribeResponse& response) {
  for (auto& group : response.groups) {
    if (may_describe_assignments(access, group)) continue;
    group = {
        .error_code = static_cast<int16_t>(ErrorCode::kTopicAuthorizationFailed),
        .error_message = "The group has described topic(s) that the client is not authorized to describe.",
        .group_id = group.group_id};
  }
}

}  // namespace

void handle_consumer_group_heartbeat(Services& services, Call call) {
  if (!has_consumer_groups(services, call)) return call.refuse({ErrorCode::kUnsupportedVersion});
  auto request = call.decode<ConsumerGroupHeartbeatRequest>();
  if (!request) return;
  if (!require(services, call, AclOperation::kRead, ResourceType::kGroup, request->group_id)) return;
  if (request->subscribed_topic_names) {
    for (const std::string_view topic : *request->subscribed_topic_names)
      if (!require(services, call, AclOperation::kDescribe, ResourceType::kTopic, topic)) return;
  }
  ports::RequestContext context = call.context();
  context.topic_access = Access(services, call).visible_topics();  // for the member's regular expression
  ports::Kept<ConsumerGroupHeartbeatRequest> kept{std::move(*request), call.take_frame(), {}};
  services.broker->groups.submit(
      std::move(context), std::move(kept),
      [call = std::move(call)](Result<ports::Kept<ConsumerGroupHeartbeatResponse>> result) mutable {
        if (result) return call.reply(result->message);
        ConsumerGroupHeartbeatResponse response{.error_code = static_cast<int16_t>(result.error().code)};
        if (!result.error().message.empty()) response.error_message = result.error().message;
        call.reply(response);
      });
}

void handle_consumer_group_describe(Services& services, Call call) {
  if (!has_consumer_groups(services, call)) return call.refuse({ErrorCode::kUnsupportedVersion});
  auto request = call.decode<ConsumerGroupDescribeRequest>();
  if (!request) return;
  drop_excess_repeats<std::string_view>([&](const auto& drop) { std::erase_if(request->group_ids, drop); });
  auto denied =
      Access(services, call).take_denied(AclOperation::kDescribe, ResourceType::kGroup, request->group_ids);
  const bool operations = request->include_authorized_operations;
  ports::RequestContext context = call.context();
  ports::Kept<ConsumerGroupDescribeRequest> kept{std::move(*request), call.frame(), {}};
  services.broker->groups.submit(std::move(context), std::move(kept),
                                 [&services, call = std::move(call), operations, denied = std::move(denied)](
                                     Result<ports::Kept<ConsumerGroupDescribeResponse>> result) mutable {
                                   if (!result) return call.refuse(result.error());
                                   const Access access(services, call);
                                   for (auto& group : result->message.groups)
                                     if (operations && group.error_code == 0)
                                       group.authorized_operations = access.group_operations(group.group_id);
                                   if (access.has_authorizer())
                                     hide_forbidden_assignments(access, result->message);
                                   add_denied_groups(denied, result->message.groups);
                                   call.reply(result->message);
                                 });
}

}  // namespace moldau::api
