#include "mirror/source_view.h"

#include <fmt/format.h>

#include <algorithm>

#include "metadata/topic_names.h"
#include "protocol/messages/metadata.h"

namespace moldau::mirror {

Result<SourceView> SourceView::of(const protocol::MetadataResponse& response) {
  constexpr size_t kMostBrokers = 1000, kLongestId = 200;
  SourceView view;
  view.cluster_id = response.cluster_id.value_or("");
  if (view.cluster_id.empty() || response.brokers.empty())
    return fail(ErrorCode::kBrokerNotAvailable, "the source's broker does not know its cluster yet");
  const auto invalid = [] {
    return fail(ErrorCode::kCorruptMessage, "the source has sent invalid metadata");
  };
  if (response.brokers.size() > kMostBrokers || view.cluster_id.size() > kLongestId) return invalid();
  for (const auto& broker : response.brokers)
    view.brokers[BrokerId(broker.node_id)] = {std::string(broker.host), static_cast<uint16_t>(broker.port)};
  for (const auto& given : response.topics) {
    if (!given.name || !is_legal_topic_name(*given.name)) continue;
    SourceTopic topic{static_cast<ErrorCode>(given.error_code), given.topic_id};
    topic.partitions.resize(given.partitions.size());
    for (const auto& partition : given.partitions) {
      const auto index = static_cast<size_t>(partition.partition_index);
      if (index >= topic.partitions.size()) continue;  // with ZooKeeper, a broker may know only some
      const BrokerId leader(partition.leader_id);
      topic.partitions[index] = {view.brokers.contains(leader) ? leader : kNoBroker,
                                 LeaderEpoch(partition.leader_epoch)};
      topic.replication_factor = static_cast<int16_t>(
          std::min<int64_t>(topic.replication_factor, std::ssize(partition.replica_nodes)));
    }
    view.topics[std::string(*given.name)] = std::move(topic);
  }
  return view;
}

Status SourceView::check_cluster(std::string_view expected) const {
  if (cluster_id == expected) return {};
  return fail(ErrorCode::kInconsistentClusterId,
              fmt::format("the source's address leads to cluster {}, not to {}", cluster_id, expected));
}

}  // namespace moldau::mirror
