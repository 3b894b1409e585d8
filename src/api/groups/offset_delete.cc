#include "api/groups/offset_delete.h"

#include <map>

#include "api/access.h"
#include "api/groups/group_call.h"

namespace moldau::api {
namespace {

using protocol::OffsetDeleteRequest;
using protocol::OffsetDeleteResponse;
using OffsetDeleteTopic = OffsetDeleteRequest::OffsetDeleteRequestTopic;

// Takes out of the request what isn't there or is forbidden.
OffsetDeleteResponse split(const ClusterImage& image, const Access& access, OffsetDeleteRequest& request) {
  OffsetDeleteResponse response;
  std::vector<OffsetDeleteTopic> known;
  std::map<std::string_view, size_t> rows;  // of topics with something missing; as in Kafka one a topic
  const auto missing = [&](std::string_view name) -> auto& {
    const auto [row, first] = rows.try_emplace(name, response.topics.size());
    if (first) response.topics.emplace_back().name = name;
    return response.topics[row->second].partitions;
  };
  for (OffsetDeleteTopic& topic : request.topics) {
    const bool allowed = access.allows(AclOperation::kRead, ResourceType::kTopic, topic.name);
    const ErrorCode error =
        allowed ? ErrorCode::kUnknownTopicOrPartition : ErrorCode::kTopicAuthorizationFailed;
    const TopicImage* found = allowed ? image.topic(topic.name) : nullptr;
    std::vector<OffsetDeleteRequest::OffsetDeleteRequestPartition> there;
    if (!found) missing(topic.name);  // also when it names no partition
    for (const auto& p : topic.partitions) {
      if (found && found->partition(PartitionId(p.partition_index)))
        there.push_back(p);
      else
        missing(topic.name).push_back({p.partition_index, static_cast<int16_t>(error)});
    }
    topic.partitions = std::move(there);
    if (!topic.partitions.empty()) known.push_back(std::move(topic));
  }
  request.topics = std::move(known);
  return response;
}

// As in Kafka, a topic that the request has twice is joined only when something was missing.
void merge(OffsetDeleteResponse& into, const OffsetDeleteResponse& from) {
  if (into.topics.empty()) {
    into.topics = from.topics;
    return;
  }
  std::map<std::string_view, size_t> rows;
  for (size_t i = 0; i < into.topics.size(); ++i) rows.emplace(into.topics[i].name, i);
  for (const auto& topic : from.topics) {
    const auto [row, first] = rows.try_emplace(topic.name, into.topics.size());
    if (first) into.topics.emplace_back().name = topic.name;
    auto& partitions = into.topics[row->second].partitions;
    partitions.insert(partitions.end(), topic.partitions.begin(), topic.partitions.end());
  }
}

}  // namespace

void handle_offset_delete(Services& services, Call call) {
  auto request = call.decode<OffsetDeleteRequest>();
  if (!request) return;
  if (!require(services, call, AclOperation::kDelete, ResourceType::kGroup, request->group_id)) return;
  OffsetDeleteResponse response = split(services.image(call.lane()), Access(services, call), *request);
  ports::Kept<OffsetDeleteRequest> kept{std::move(*request), call.take_frame(), {}};
  const Buffer frame = kept.frame;
  ports::RequestContext context = call.context();
  services.broker->groups.submit(
      std::move(context), std::move(kept),
      [call = std::move(call), frame,
       response = std::move(response)](Result<ports::Kept<OffsetDeleteResponse>> answer) mutable {
        const int16_t error = answer ? answer->message.error_code : static_cast<int16_t>(answer.error().code);
        if (error != 0) return call.refuse_whole({static_cast<ErrorCode>(error)});  // of the group
        merge(response, answer->message);
        call.reply(response);
      });
}

}  // namespace moldau::api
