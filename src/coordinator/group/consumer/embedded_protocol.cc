#include "coordinator/group/consumer/embedded_protocol.h"

#include "metadata/cluster_image.h"
#include "protocol/data/consumer_protocol_assignment.h"
#include "protocol/data/consumer_protocol_subscription.h"
#include "protocol/frame.h"

namespace moldau::consumer {
namespace {

// A later version begins like the latest known one.
template <class Message>
std::optional<Message> read_embedded(Bytes bytes) {
  protocol::Decoder in(bytes);
  const int16_t version = in.i16();
  Message message;
  if (!in.ok() || version < 0 || !protocol::decode(in, std::min(version, Message::kVersions.last), message))
    return std::nullopt;
  return message;
}

template <class Topic>
Assignment with_topic_ids(const std::vector<Topic>& topics, const ClusterImage& image) {
  Assignment out;
  for (const Topic& topic : topics)
    if (const TopicImage* found = image.topic(topic.topic))
      for (const int32_t partition : topic.partitions) out.push_back({found->id, PartitionId(partition)});
  sort_unique(out);
  return out;
}

}  // namespace

std::optional<EmbeddedSubscription> read_subscription(Bytes bytes, const ClusterImage& image) {
  const auto message = read_embedded<protocol::ConsumerProtocolSubscription>(bytes);
  if (!message) return std::nullopt;
  EmbeddedSubscription out{
      topic_names(message->topics), {}, with_topic_ids(message->owned_partitions, image)};
  if (message->rack_id && !message->rack_id->empty()) out.rack_id = message->rack_id;
  return out;
}

std::optional<EmbeddedAssignment> read_assignment(Bytes bytes, const ClusterImage& image) {
  const auto message = read_embedded<protocol::ConsumerProtocolAssignment>(bytes);
  if (!message) return std::nullopt;
  return EmbeddedAssignment{with_topic_ids(message->assigned_partitions, image),
                            message->user_data && !message->user_data->empty()};
}

std::string write_assignment(const Assignment& partitions, Bytes subscription, const ClusterImage& image) {
  using Message = protocol::ConsumerProtocolAssignment;
  Message message;
  for (const TopicPartition& partition : partitions) {
    const TopicImage* topic = image.topic(partition.topic_id);
    if (!topic) continue;
    auto& topics = message.assigned_partitions;
    if (topics.empty() || topics.back().topic != topic->name) topics.push_back({topic->name, {}});
    topics.back().partitions.push_back(partition.partition.value);
  }
  protocol::Decoder in(subscription);
  protocol::Encoder out(128);
  protocol::encode_framed(message, std::clamp(in.i16(), Message::kVersions.first, Message::kVersions.last),
                          out);
  return std::string(as_text(out.view()));
}

}  // namespace moldau::consumer
