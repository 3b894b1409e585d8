#include "api/admin/deleted_topics.h"

#include "api/access.h"
#include "config/value.h"
#include "metadata/deleted_topics.h"
#include "ports/kept_logs.h"
#include "protocol/messages/describe_deleted_topics.h"

namespace moldau::api {
namespace {

using DeletedTopicsResponse = protocol::DescribeDeletedTopicsResponse;

int64_t deleted_topic_retention_ms(const Services& services, const ClusterImage& image) {
  if (!all_nodes_keep_deleted_topics(image)) return 0;
  const auto value =
      config::broker_value(*config::find_broker_key(kDeletedTopicRetentionKey),
                           ports::broker_values(services.configs.given(), image, services.node.id));
  return config::parse_integer(value.value_or("")).value_or(0);
}

void add_kept_replicas(const KeptMetadata& kept, BrokerId self, const ports::KeptLogsPort::Sizes& sizes,
                       DeletedTopicsResponse::Topic& out) {
  out.partition_count = static_cast<int32_t>(kept.partitions.size());
  for (const auto& [index, partition] : kept.partitions) {
    if (!partition.replicas.contains(self)) continue;
    if (const auto size = sizes.find({out.topic_id, index}); size != sizes.end())
      out.kept.push_back({index.value, size->second, partition.is_clean_member(self)});
    else
      out.lost.push_back(index.value);
  }
}

}  // namespace

void handle_describe_deleted_topics(Services& services, Call call) {
  const auto request = call.decode<protocol::DescribeDeletedTopicsRequest>();
  if (!request) return;
  if (!services.kept_logs) return call.refuse_whole({ErrorCode::kBrokerNotAvailable});
  io::Lane& lane = call.lane();
  // The image comes first, because the logs are kept before clients see the deletion.
  auto respond = [&services, image = services.image(lane), name = std::string(request->name),
                  call = std::move(call)](const ports::KeptLogsPort::Sizes& sizes) mutable {
    const Access access(services, call);
    const std::vector<DeletionNote> notes = kept_topics(image);
    DeletedTopicsResponse response{.retention_ms = deleted_topic_retention_ms(services, image)};
    for (const DeletionNote& note : notes) {
      if ((!name.empty() && note.name != name) ||
          !access.allows_quietly(AclOperation::kDescribe, ResourceType::kTopic, note.name))
        continue;
      response.topics.push_back({.name = note.name,
                                 .topic_id = note.id,
                                 .deleted_ms = note.deleted_ms,
                                 .expires_ms = note.expires_ms});
      if (const auto kept = read_kept_metadata(image, note.id))
        add_kept_replicas(*kept, services.node.id, sizes, response.topics.back());
    }
    call.reply(response);
  };
  services.kept_logs->describe(lane, std::move(respond));
}

}  // namespace moldau::api
