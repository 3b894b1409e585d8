// BrokerRequests: the requests of one operation to particular brokers, such as coordinators.
// Each waits for the cluster's short timeout, and a broker that did not respond gets no further request. So a stalled broker
// delays the operation only once.
#pragma once
#include <map>
#include <set>
#include <vector>

#include "client/cluster.h"

namespace moldau::client {

class BrokerRequests {
 public:
  explicit BrokerRequests(Cluster& cluster) : cluster_(cluster) {}

  // Sends all at once. The result lacks the brokers that did not respond, or that lack the API in these versions.
  template <class Request>
  std::map<BrokerId, Reply<typename Request::Response>> send(
      std::map<BrokerId, Request> requests, protocol::VersionRange versions = Request::kVersions) {
    std::vector<Cluster::Ask<Request>> asks;
    for (auto& [broker, request] : requests)
      if (!unresponsive_.contains(broker)) asks.push_back({broker, std::move(request)});
    std::map<BrokerId, Reply<typename Request::Response>> replies;
    if (asks.empty()) return replies;
    auto results =
        cluster_.ask_each(std::span<const Cluster::Ask<Request>>(asks), versions, cluster_.short_timeout());
    for (size_t i = 0; i < results.size(); ++i) {
      if (results[i])
        replies.emplace(asks[i].broker, std::move(*results[i]));
      else if (results[i].error().code != ErrorCode::kUnsupportedVersion)
        unresponsive_.insert(asks[i].broker);
    }
    return replies;
  }

  Cluster& cluster() { return cluster_; }
  std::set<BrokerId>& unresponsive() { return unresponsive_; }

 private:
  Cluster& cluster_;
  std::set<BrokerId> unresponsive_;
};

}  // namespace moldau::client
