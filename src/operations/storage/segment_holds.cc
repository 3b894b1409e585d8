#include "operations/storage/segment_holds.h"

#include <fmt/format.h>

#include <set>
#include <utility>

#include "admin/health/storage_report.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/reports.h"

namespace moldau::client {

SegmentHolds find_segment_holds(client::Cluster& cluster, const std::vector<client::TopicInfo>& topics) {
  std::set<BrokerId> leaders;
  for (const client::TopicInfo& topic : topics)
    for (const client::PartitionInfo& partition : topic.partitions)
      if (partition.has_leader()) leaders.insert(partition.leader);
  protocol::DescribeClusterRequest request;
  request.storage.action = std::to_underlying(StorageAction::kDescribeHolds);
  if (topics.size() == 1) request.storage.topic_name = topics.front().name;
  SegmentHolds holds;
  for (const BrokerId leader : leaders) {
    const auto reply = cluster.ask_broker(leader, request, cluster.timeout());
    const auto report = reply ? health::read_storage_report(reply->message) : std::unexpected(reply.error());
    if (!report) {
      holds.warnings.push_back(
          fmt::format("broker {} reports no holds: {}", leader.value, report.error().message));
      continue;
    }
    for (const health::ReportedHold& held : report->holds)
      holds.by_partition[{held.topic, held.partition}] = held.hold;
  }
  return holds;
}

}  // namespace moldau::client
