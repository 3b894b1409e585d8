// StorageNodes: sends storage requests to brokers, and through a broker to the nodes that are only controllers.
#pragma once
#include <map>
#include <set>

#include "admin/health/storage_report.h"
#include "client/topics.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/reports.h"

namespace moldau::client {

using StorageQuery = protocol::DescribeClusterRequest::StorageRequest;
using StorageReplies = std::map<int32_t, Result<health::StorageReport>>;  // by node; an error names the node

// The query refers to `topic`.
StorageQuery storage_query(StorageAction action, std::string_view topic = {});

class StorageNodes {
 public:
  StorageNodes(Cluster& cluster, Duration limit) : cluster_(cluster), limit_(limit) {}

  // Describes these brokers, and the controllers that they name.
  StorageReplies discover(const std::set<int32_t>& brokers, std::string_view topic = {});
  // The same for all registered brokers, or only for `node`. `skipped` gets the errors of the others.
  // Error: no node has returned a report.
  Result<health::StorageReports> select(std::optional<int32_t> node, const std::string& topic,
                                        const std::function<void(const Error&)>& skipped);
  // To brokers, and to controllers that discover() has found.
  StorageReplies ask(const std::set<int32_t>& nodes, const StorageQuery& query);

 private:
  Cluster& cluster_;
  const Duration limit_;
  std::map<int32_t, int32_t> forwarders_;  // by controller: the broker
};

}  // namespace moldau::client
