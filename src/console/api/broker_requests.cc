#include "console/api/broker_requests.h"

#include <fmt/format.h>

namespace moldau::console {

void BrokerRequests::warn_of_gaps(const std::set<std::pair<BrokerId, ErrorCode>>& errors,
                                  std::string_view listed, Warnings& warnings) {
  warnings.add_unresponsive(unresponsive(), listed);
  for (const auto& [broker, error] : errors)
    warnings.add(fmt::format("Broker {} reported {}, so some of its {} may be missing.", broker.value,
                             error_name(error), listed));
}

Result<std::set<BrokerId>> BrokerRequests::coordinators(std::string_view topic, std::string_view listed,
                                                        Warnings& warnings) {
  protocol::MetadataRequest request;
  request.topics->emplace_back().name = topic;
  TRY_ASSIGN(const auto reply, cluster().metadata(std::move(request)));
  std::set<BrokerId> ids;
  for (const auto& found : reply->topics) {
    const auto error = static_cast<ErrorCode>(found.error_code);
    if (error != ErrorCode::kNone && error != ErrorCode::kUnknownTopicOrPartition)
      for (const auto& broker : reply->brokers) ids.emplace(broker.node_id);
    for (const auto& partition : found.partitions) {
      if (partition.leader_id >= 0)
        ids.emplace(partition.leader_id);
      else
        warnings.add(fmt::format("Partitions of {} have no leader, so their {} are missing.", topic, listed));
    }
  }
  return ids;
}

}  // namespace moldau::console
