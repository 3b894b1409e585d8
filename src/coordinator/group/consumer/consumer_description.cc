#include "coordinator/group/consumer/consumer_description.h"

#include "metadata/cluster_image.h"

namespace moldau::consumer {
namespace {

using DescribeResponse = protocol::ConsumerGroupDescribeResponse;

// Without deleted topics.
DescribeResponse::Assignment described_partitions(const Assignment& partitions, const ClusterImage& image,
                                                  Arena& arena) {
  DescribeResponse::Assignment out{by_topic<DescribeResponse::TopicPartitions>(partitions)};
  std::erase_if(out.topic_partitions, [&](const auto& topic) { return !image.topic(topic.topic_id); });
  for (auto& topic : out.topic_partitions) topic.topic_name = arena.keep(image.topic(topic.topic_id)->name);
  return out;
}

}  // namespace

DescribedGroup describe(const ConsumerGroup& group, const ClusterView& cluster, Arena& arena) {
  DescribedGroup out;
  out.group_id = arena.keep(group.id());
  out.group_state = name_of(group.state());
  out.group_epoch = group.epoch();
  out.assignment_epoch = group.assignment_epoch();
  out.assignor_name = cluster.assignor_of(group).name;
  group.members().for_each([&](const std::string& id, const Member& member) {
    const MemberMetadata& metadata = *member.metadata;
    auto& described = out.members.emplace_back();
    described.member_id = arena.keep(id);
    if (metadata.instance_id) described.instance_id = arena.keep(*metadata.instance_id);
    if (metadata.rack_id) described.rack_id = arena.keep(*metadata.rack_id);
    described.member_epoch = member.current->epoch;
    described.client_id = arena.keep(metadata.client_id);
    described.client_host = arena.keep(metadata.client_host);
    for (const std::string& topic : metadata.topics)
      described.subscribed_topic_names.push_back(arena.keep(topic));
    described.subscribed_topic_regex = arena.keep(metadata.regex);
    described.assignment = described_partitions(member.current->all_owned(), cluster.image(), arena);
    described.target_assignment = described_partitions(group.target(id), cluster.image(), arena);
    described.member_type = metadata.classic ? 0 : 1;
  });
  return out;
}

}  // namespace moldau::consumer
