// How a streams group appears in messages. Results point into the arena, not into the group.
#pragma once
#include "base/arena.h"
#include "coordinator/group/streams/heartbeat_checks.h"
#include "coordinator/group/streams/streams_group.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/streams_group_describe.h"

namespace moldau::streams {

using DescribeResponse = protocol::StreamsGroupDescribeResponse;
using DescribedGroup = DescribeResponse::DescribedGroup;

void set_tasks(HeartbeatResponse& response, const Tasks& tasks, Arena& arena);
// For interactive queries: the input partitions of each member that has an endpoint. The group has a topology.
std::vector<HeartbeatResponse::EndpointToPartitions> partitions_by_endpoint(const StreamsGroup& group,
                                                                            const ClusterImage& image,
                                                                            Arena& arena);
// As many of the missing internal topics as a controller accepts in one request.
protocol::CreateTopicsRequest creation_request(const TopicLayout& layout, Arena& arena);
// `layout` is null unless the group's topics fit its topology.
DescribedGroup describe_group(const StreamsGroup& group, const TopicLayout* layout, Arena& arena);

}  // namespace moldau::streams
