// BrokerRequests: the requests of one call to particular brokers, such as coordinators.
// Each waits for the cluster's short timeout, and a broker that did not respond gets no further request. So a stalled broker
// delays a call only once.
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/topics.h"
#include "console/api/warnings.h"

namespace moldau::console {

class BrokerRequests {
 public:
  explicit BrokerRequests(client::Cluster& cluster) : cluster_(cluster) {}

  // Sends all at once. The result lacks the brokers that did not respond, or that lack the API in these versions.
  template <class Request>
  std::map<BrokerId, client::Reply<typename Request::Response>> send(
      std::map<BrokerId, Request> requests, protocol::VersionRange versions = Request::kVersions) {
    std::vector<client::Cluster::Ask<Request>> asks;
    for (auto& [broker, request] : requests)
      if (!unresponsive_.contains(broker)) asks.push_back({broker, std::move(request)});
    std::map<BrokerId, client::Reply<typename Request::Response>> replies;
    if (asks.empty()) return replies;
    auto results = cluster_.ask_each(std::span<const client::Cluster::Ask<Request>>(asks), versions,
                                     cluster_.short_timeout());
    for (size_t i = 0; i < results.size(); ++i) {
      if (results[i])
        replies.emplace(asks[i].broker, std::move(*results[i]));
      else if (results[i].error().code != ErrorCode::kUnsupportedVersion)
        unresponsive_.insert(asks[i].broker);
    }
    return replies;
  }

  // Sends `request` to the leaders of a coordinators' topic, or to all brokers if the user may not describe that topic.
  // `listed`: what the coordinators keep, such as "groups", for the warnings.
  template <class Request>
  Result<std::map<BrokerId, client::Reply<typename Request::Response>>> list_at_coordinators(
      std::string_view topic, const Request& request, std::string_view listed, Warnings& warnings) {
    TRY_ASSIGN(const std::set<BrokerId> ids, coordinators(topic, listed, warnings));
    std::map<BrokerId, Request> requests;
    for (const BrokerId id : ids) requests.emplace(id, request);
    auto replies = send(std::move(requests));
    warnings.add_unresponsive(unresponsive_, listed);
    for (const auto& [id, reply] : replies)
      if (reply->error_code != 0)
        warnings.add(incomplete_list(id, static_cast<ErrorCode>(reply->error_code), listed));
    return replies;
  }

  // The warning for a coordinator that responded with an error.
  static std::string incomplete_list(BrokerId broker, ErrorCode error, std::string_view listed);

  client::Cluster& cluster() { return cluster_; }
  std::set<BrokerId>& unresponsive() { return unresponsive_; }

 private:
  Result<std::set<BrokerId>> coordinators(std::string_view topic, std::string_view listed,
                                          Warnings& warnings);

  client::Cluster& cluster_;
  std::set<BrokerId> unresponsive_;
};

}  // namespace moldau::console
