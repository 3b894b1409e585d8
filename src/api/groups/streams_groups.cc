#include "api/groups/streams_groups.h"

#include <fmt/format.h>

#include <algorithm>

#include "api/access.h"
#include "api/audit/audited_call.h"
#include "api/groups/group_call.h"
#include "api/repeats.h"
#include "api/waiting_call.h"
#include "base/quote.h"
#include "metadata/topic_names.h"

namespace moldau::api {
namespace {

using protocol::StreamsGroupDescribeRequest;
using protocol::StreamsGroupDescribeResponse;
using protocol::StreamsGroupHeartbeatRequest;
using StreamsResponse = ports::Kept<protocol::StreamsGroupHeartbeatResponse>;
using MissingTopics = ports::Kept<protocol::CreateTopicsRequest>;

constexpr int8_t kMissingInternalTopicsStatus = 3;
constexpr size_t kMaxCreationErrorBytes = 1000;

// Refuses the call if the cluster has no streams groups.
template <class Request>
std::optional<Request> decode_streams_request(Services& services, Call& call) {
  if (services.image(call.lane()).feature_level(kStreamsFeature) >= 1) return call.decode<Request>();
  call.refuse({ErrorCode::kUnsupportedVersion});
  return std::nullopt;
}

template <class Request>
void refuse_streams_request(Call& call, const Error& error) {
  typename Request::Response response{.error_code = static_cast<int16_t>(error.code)};
  if (!error.message.empty()) response.error_message = error.message;
  call.reply(response);
}

template <class Subtopology>
std::vector<std::string_view> topics_of_topology(const std::vector<Subtopology>& subtopologies) {
  std::vector<std::string_view> out;
  for (const Subtopology& subtopology : subtopologies) {
    std::ranges::copy(subtopology.source_topics, std::back_inserter(out));
    std::ranges::copy(subtopology.repartition_sink_topics, std::back_inserter(out));
    for (const auto& topic : subtopology.repartition_source_topics) out.push_back(topic.name);
    for (const auto& topic : subtopology.state_changelog_topics) out.push_back(topic.name);
  }
  return out;
}

bool may_describe_topology(const Access& access, const std::vector<std::string_view>& topics) {
  return std::ranges::all_of(topics, [&](std::string_view topic) {
    return access.allows(AclOperation::kDescribe, ResourceType::kTopic, topic);
  });
}

Status check_topology_topics(const Access& access, const StreamsGroupHeartbeatRequest& request) {
  if (!request.topology) return {};
  const std::vector<std::string_view> topics = topics_of_topology(request.topology->subtopologies);
  for (const std::string_view topic : topics) {
    if (is_internal_topic(topic))
      return fail(ErrorCode::kStreamsInvalidTopology,
                  fmt::format("A topology cannot use the cluster's own topic {}.", topic));
    if (!is_legal_topic_name(topic))
      return fail(ErrorCode::kStreamsInvalidTopology,
                  fmt::format("{} is not a valid topic name.", quote(topic)));
  }
  if (!may_describe_topology(access, topics)) return fail(ErrorCode::kTopicAuthorizationFailed);
  return {};
}

// ---- internal topics

void explain_missing_topics(StreamsResponse& response, std::string_view reason) {
  for (auto& status : *response.message.status)
    if (status.status_code == kMissingInternalTopicsStatus)
      status.status_detail = response.arena.keep(fmt::format("{}; {}", status.status_detail, reason));
}

std::optional<std::string> creation_denial(const Access& access, const MissingTopics& missing) {
  if (access.allows_on_cluster_quietly(AclOperation::kCreate)) return std::nullopt;
  for (const auto& topic : missing.message.topics)
    if (!access.allows(AclOperation::kCreate, ResourceType::kTopic, topic.name))
      return fmt::format("Unauthorized to CREATE on topic {}.", topic.name);
  return std::nullopt;
}

std::optional<std::string> creation_failure(
    const Result<ports::Kept<protocol::CreateTopicsResponse>>& result) {
  if (!result)
    return fmt::format("Creation failed: {} {}", error_name(result.error().code),
                       quote(result.error().message, kMaxCreationErrorBytes));
  for (const auto& topic : result->message.topics) {
    const auto error = static_cast<ErrorCode>(topic.error_code);
    if (error != ErrorCode::kNone && error != ErrorCode::kTopicAlreadyExists)
      return fmt::format("Creation failed: {}: {} {}", topic.name, error_name(error),
                         quote(topic.error_message.value_or(""), kMaxCreationErrorBytes));
  }
  return std::nullopt;
}

// The response waits for the controller, so that it can say why a topic was refused, but not long enough to endanger the session.
void create_internal_topics(Services& services, Call call, StreamsResponse planned, MissingTopics missing) {
  if (const auto denied = creation_denial(Access(services, call), missing)) {
    explain_missing_topics(planned, *denied);
    return call.reply(planned.message);
  }
  auto& underway = services.being_created[static_cast<size_t>(call.lane().index())];
  std::erase_if(missing.message.topics,
                [&](const auto& topic) { return !underway.emplace(topic.name).second; });
  if (missing.message.topics.empty()) return call.reply(planned.message);
  std::vector<std::string> names;
  names.reserve(missing.message.topics.size());
  for (const auto& topic : missing.message.topics) names.emplace_back(topic.name);

  ports::RequestContext context = call.context();
  context.version = protocol::CreateTopicsRequest::kVersions.last;
  missing.message.timeout_ms = services.auto_create.request_timeout_ms;
  const auto response = std::make_shared<StreamsResponse>(std::move(planned));
  const auto waiting =
      WaitingCall::start(std::move(call), from_ms(response->message.heartbeat_interval_ms / 4 + 1),
                         [response](Call& late) { late.reply(response->message); });
  services.controller.submit(context, std::move(missing),
                             [&services, context, &underway, names = std::move(names), response,
                              waiting](const Result<ports::Kept<protocol::CreateTopicsResponse>>& result) {
                               for (const std::string& name : names) underway.erase(name);
                               if (result) audit_created_topics(services.audit, context, result->message);
                               if (const auto failure = creation_failure(result)) {
                                 services.runtime.logger().limited(
                                     io::Level::kWarn, "api",
                                     "a streams group lacks internal topics. " + *failure);
                                 explain_missing_topics(*response, *failure);
                               }
                               if (Call* open = waiting->settle()) open->reply(response->message);
                             });
}

// One forbidden topic hides the whole group.
void apply_streams_acls(const Access& access, bool with_operations,
                        StreamsGroupDescribeResponse::DescribedGroup& group) {
  if (group.topology && !may_describe_topology(access, topics_of_topology(*group.topology->subtopologies)))
    group = {static_cast<int16_t>(ErrorCode::kTopicAuthorizationFailed),
             "The described group uses topics that the client is not authorized to describe.",
             group.group_id};
  if (with_operations && group.error_code == 0)
    group.authorized_operations = access.group_operations(group.group_id);
}

}  // namespace

void handle_streams_group_heartbeat(Services& services, Call call) {
  using Heartbeat = StreamsGroupHeartbeatRequest;
  auto request = decode_streams_request<Heartbeat>(services, call);
  if (!request || !require(services, call, AclOperation::kRead, ResourceType::kGroup, request->group_id))
    return;
  if (const Status valid = check_topology_topics(Access(services, call), *request); !valid)
    return refuse_streams_request<Heartbeat>(call, valid.error());
  ports::GroupCommand command{
      .context = call.context(),
      .request = ports::to_any<Heartbeat>({std::move(*request), call.take_frame(), {}}),
      .missing_topics = std::make_shared<MissingTopics>()};
  command.answer = ports::accept_any<Heartbeat::Response>(
      [&services, call = std::move(call),
       missing = command.missing_topics](Result<StreamsResponse> result) mutable {
        if (!result) return refuse_streams_request<Heartbeat>(call, result.error());
        if (missing->message.topics.empty()) return call.reply(result->message);
        create_internal_topics(services, std::move(call), std::move(*result), std::move(*missing));
      });
  services.broker->groups.execute(std::move(command));
}

void handle_streams_group_describe(Services& services, Call call) {
  auto request = decode_streams_request<StreamsGroupDescribeRequest>(services, call);
  if (!request) return;
  const Access access(services, call);
  drop_excess_repeats<std::string_view>([&](const auto& drop) { std::erase_if(request->group_ids, drop); });
  ports::RequestContext context = call.context();
  ports::Kept<StreamsGroupDescribeRequest> kept{std::move(*request), call.frame(), {}};
  auto reply =
      [access, call = std::move(call), with_operations = kept.message.include_authorized_operations,
       denied = access.take_denied(AclOperation::kDescribe, ResourceType::kGroup, kept.message.group_ids)](
          Result<ports::Kept<StreamsGroupDescribeResponse>> result) mutable {
        if (!result) return call.refuse(result.error());
        for (auto& group : result->message.groups) apply_streams_acls(access, with_operations, group);
        add_denied_groups(denied, result->message.groups);
        call.reply(result->message);
      };
  services.broker->groups.submit(std::move(context), std::move(kept), std::move(reply));
}

void handle_streams_description_update(Services& services, Call call) {
  using Update = protocol::StreamsGroupTopologyDescriptionUpdateRequest;
  auto request = decode_streams_request<Update>(services, call);
  if (!request || !require(services, call, AclOperation::kRead, ResourceType::kGroup, request->group_id))
    return;
  ports::RequestContext context = call.context();
  ports::Kept<Update> kept{std::move(*request), call.take_frame(), {}};
  services.broker->groups.submit(
      std::move(context), std::move(kept),
      [call = std::move(call)](Result<ports::Kept<Update::Response>> result) mutable {
        if (!result) return refuse_streams_request<Update>(call, result.error());
        call.reply(result->message);
      });
}

}  // namespace moldau::api
