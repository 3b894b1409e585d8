#include "api/groups/share_groups.h"

#include <algorithm>

#include "api/access.h"
#include "api/groups/group_call.h"
#include "api/repeats.h"
#include "protocol/messages/alter_share_group_offsets.h"
#include "protocol/messages/delete_share_group_offsets.h"
#include "protocol/messages/describe_share_group_offsets.h"
#include "protocol/messages/share_group_describe.h"
#include "protocol/messages/share_group_heartbeat.h"

namespace moldau::api {
namespace {

// Nullopt if the call has ended.
template <class Request>
std::optional<Request> decode_for_share_group(Services& services, Call& call) {
  if (services.image(call.lane()).feature_level(kShareFeature) >= 1) return call.decode<Request>();
  call.refuse({ErrorCode::kUnsupportedVersion,
               "Share groups need share.version 1 or later. Run `moldau features upgrade`."});
  return std::nullopt;
}

// `complete(response)` runs before the reply. The call keeps its frame, so views into the request are still valid then.
template <class Request, class Complete>
void submit_for_share_group(Services& services, Call call, Request request, Complete complete) {
  ports::RequestContext context = call.context();
  ports::Kept<Request> kept{std::move(request), call.frame(), {}};
  services.broker->groups.submit(std::move(context), std::move(kept),
                                 [call = std::move(call), complete = std::move(complete)](
                                     Result<ports::Kept<typename Request::Response>> result) mutable {
                                   if (!result) return call.refuse(result.error());
                                   complete(result->message);
                                   call.reply(result->message);
                                 });
}

// Removes the topics on which the operation is denied, and returns them.
template <class Topic>
std::vector<Topic> take_denied_share_topics(const Access& access, AclOperation operation,
                                            std::vector<Topic>& topics) {
  std::vector<Topic> allowed, denied;
  for (Topic& topic : topics) {
    auto& list = access.allows(operation, ResourceType::kTopic, topic.topic_name) ? allowed : denied;
    list.push_back(std::move(topic));
  }
  topics = std::move(allowed);
  return denied;
}

template <class Entry>
Entry& add_denied_share_entry(std::vector<Entry>& entries) {
  Entry& entry = entries.emplace_back();
  entry.error_code = static_cast<int16_t>(ErrorCode::kTopicAuthorizationFailed);
  entry.error_message = "Topic authorization failed.";
  return entry;
}

}  // namespace

void handle_share_group_heartbeat(Services& services, Call call) {
  auto request = decode_for_share_group<protocol::ShareGroupHeartbeatRequest>(services, call);
  if (!request || !require(services, call, AclOperation::kRead, ResourceType::kGroup, request->group_id))
    return;
  const auto may_describe = [&](std::string_view topic) {
    return require(services, call, AclOperation::kDescribe, ResourceType::kTopic, topic);
  };
  if (request->subscribed_topic_names && !std::ranges::all_of(*request->subscribed_topic_names, may_describe))
    return;
  submit_for_share_group(services, std::move(call), std::move(*request), [](const auto&) {});
}

void handle_share_group_describe(Services& services, Call call) {
  auto request = decode_for_share_group<protocol::ShareGroupDescribeRequest>(services, call);
  if (!request) return;
  drop_excess_repeats<std::string_view>([&](const auto& drop) { std::erase_if(request->group_ids, drop); });
  const Access access(services, call);
  auto complete = [access, with_operations = request->include_authorized_operations,
                   denied =
                       access.take_denied(AclOperation::kDescribe, ResourceType::kGroup, request->group_ids)](
                      protocol::ShareGroupDescribeResponse& response) {
    const auto is_visible = [&](const auto& member) {
      return std::ranges::all_of(member.assignment.topic_partitions, [&](const auto& topic) {
        return access.allows(AclOperation::kDescribe, ResourceType::kTopic, topic.topic_name);
      });
    };
    for (auto& group : response.groups) {
      if (!std::ranges::all_of(group.members, is_visible))
        group = {static_cast<int16_t>(ErrorCode::kTopicAuthorizationFailed),
                 "The group reads a topic that the client may not describe.", group.group_id};
      if (with_operations && group.error_code == 0)
        group.authorized_operations = access.group_operations(group.group_id);
    }
    add_denied_groups(denied, response.groups);
  };
  submit_for_share_group(services, std::move(call), std::move(*request), std::move(complete));
}

void handle_describe_share_group_offsets(Services& services, Call call) {
  using Request = protocol::DescribeShareGroupOffsetsRequest;
  auto request = decode_for_share_group<Request>(services, call);
  if (!request) return;
  drop_excess_repeats<std::string_view>([&](const auto& drop) {
    std::erase_if(request->groups, [&](const auto& group) { return !group.topics && drop(group.group_id); });
  });
  struct Denied {
    bool group = false;
    std::vector<Request::DescribeShareGroupOffsetsRequestTopic> topics;
  };
  const Access access(services, call);
  std::vector<Denied> denials;  // the response has the groups in the same order
  for (auto& group : request->groups) {
    Denied& denied = denials.emplace_back();
    denied.group = !access.allows(AclOperation::kDescribe, ResourceType::kGroup, group.group_id);
    if (denied.group) group.topics.emplace();
    if (group.topics)
      denied.topics = take_denied_share_topics(access, AclOperation::kDescribe, *group.topics);
  }
  auto complete = [access, denials = std::move(denials)](Request::Response& response) {
    for (size_t i = 0; i < response.groups.size(); ++i) {
      auto& group = response.groups[i];
      if (denials[i].group) group.error_code = static_cast<int16_t>(ErrorCode::kGroupAuthorizationFailed);
      std::erase_if(group.topics, [&](const auto& topic) {
        return !access.allows_quietly(AclOperation::kDescribe, ResourceType::kTopic, topic.topic_name);
      });
      for (const auto& topic : denials[i].topics) {
        group.topics.push_back({.topic_name = topic.topic_name});
        for (const int32_t index : topic.partitions) {
          auto& partition = add_denied_share_entry(group.topics.back().partitions);
          partition.partition_index = index;
          partition.start_offset = -1;
        }
      }
    }
  };
  submit_for_share_group(services, std::move(call), std::move(*request), std::move(complete));
}

void handle_alter_share_group_offsets(Services& services, Call call) {
  auto request = decode_for_share_group<protocol::AlterShareGroupOffsetsRequest>(services, call);
  if (!request || !require(services, call, AclOperation::kRead, ResourceType::kGroup, request->group_id))
    return;
  auto denied = take_denied_share_topics(Access(services, call), AclOperation::kRead, request->topics);
  auto complete = [denied = std::move(denied)](protocol::AlterShareGroupOffsetsResponse& response) {
    for (const auto& topic : denied) {
      response.responses.push_back({.topic_name = topic.topic_name});
      for (const auto& partition : topic.partitions)
        add_denied_share_entry(response.responses.back().partitions).partition_index =
            partition.partition_index;
    }
  };
  submit_for_share_group(services, std::move(call), std::move(*request), std::move(complete));
}

void handle_delete_share_group_offsets(Services& services, Call call) {
  auto request = decode_for_share_group<protocol::DeleteShareGroupOffsetsRequest>(services, call);
  if (!request || !require(services, call, AclOperation::kDelete, ResourceType::kGroup, request->group_id))
    return;
  auto denied = take_denied_share_topics(Access(services, call), AclOperation::kRead, request->topics);
  auto complete = [denied = std::move(denied)](protocol::DeleteShareGroupOffsetsResponse& response) {
    for (const auto& topic : denied) add_denied_share_entry(response.responses).topic_name = topic.topic_name;
  };
  submit_for_share_group(services, std::move(call), std::move(*request), std::move(complete));
}

}  // namespace moldau::api
