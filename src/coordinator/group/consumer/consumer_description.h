// A consumer group as ConsumerGroupDescribe shows it.
#pragma once
#include "base/arena.h"
#include "coordinator/group/consumer/cluster_view.h"
#include "protocol/messages/consumer_group_describe.h"

namespace moldau::consumer {

using DescribedGroup = protocol::ConsumerGroupDescribeResponse::DescribedGroup;

// The result points into `arena`.
DescribedGroup describe(const ConsumerGroup& group, const ClusterView& cluster, Arena& arena);

}  // namespace moldau::consumer
