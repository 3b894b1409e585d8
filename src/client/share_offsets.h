// The start offsets of share groups (KIP-932).
#pragma once
#include "client/groups.h"
#include "protocol/messages/alter_share_group_offsets.h"
#include "protocol/messages/describe_share_group_offsets.h"

namespace moldau::client {

using DescribedShareOffsets =
    protocol::DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponseGroup;

// The requests point into the arguments.
protocol::DescribeShareGroupOffsetsRequest share_offsets_request(const std::string& group);
Result<GroupOffsets> read_share_offsets(const protocol::DescribeShareGroupOffsetsResponse& response);
Result<GroupOffsets> read_share_offsets(const DescribedShareOffsets& group);
Result<GroupOffsets> share_offsets(Cluster& cluster, const std::string& group);

protocol::AlterShareGroupOffsetsRequest alter_share_offsets_request(
    const std::string& group, const std::map<TopicPartitionName, int64_t>& offsets);
// The group must be empty. Creates it if it does not exist.
Status alter_share_offsets(Cluster& cluster, const std::string& group,
                           const std::map<TopicPartitionName, int64_t>& offsets);

// The group must be empty.
Status delete_share_offsets(Cluster& cluster, const std::string& group, const std::string& topic);

}  // namespace moldau::client
