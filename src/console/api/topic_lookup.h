// What the handlers of topics, records and the cluster look up, with errors that are worded for the console.
#pragma once
#include <chrono>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "client/topics.h"
#include "console/api/call.h"
#include "operations/admin/leader_offsets.h"
#include "operations/admin/overview.h"

namespace moldau::console {

// How long a handler waits for one broker. A page may wait twice: for a leader, and for the controller.
inline constexpr Duration kBrokerWait = std::chrono::seconds(1);

// `action` completes "You may not ... topic orders", and `message` is the broker's.
Error topic_error(std::string_view action, std::string_view topic, ErrorCode code,
                  std::optional<std::string_view> message = std::nullopt);

// Words the failure of a request that changes something.
inline Error unconfirmed_change(Error error) {
  if (error.code == ErrorCode::kRequestTimedOut)
    error.message = "The cluster did not confirm the change in time. It may still take effect.";
  return error;
}

struct ConfigValue {
  std::string_view key;
  std::optional<std::string_view> value;
};
// The members of a body's `configs`, as views into it.
Result<std::vector<ConfigValue>> config_values(const json::Value& configs);

// The parameter `topic`, if it is a legal name.
Result<std::string> topic_parameter(const Call& call);
// The topic that the parameter names.
Result<client::TopicInfo> topic_of_call(const Call& call);
Status check_partition_exists(const client::TopicInfo& topic, int64_t partition);

Result<client::Reply<protocol::DescribeClusterResponse>> describe_registrations(client::Cluster& cluster);
json::Object broker_to_json(const protocol::DescribeClusterResponse::DescribeClusterBroker& broker);
// The registered broker that the parameter `broker` names, as from broker_to_json().
Result<json::Object> broker_of_call(const Call& call);
Result<BrokerId> unfenced_broker_of_call(const Call& call);

// The broker that has responded to the cluster's last Metadata request, if its id is known. Otherwise any unfenced one.
BrokerId responsive_broker(client::Cluster& cluster);

// For a request that brokers forward. Without an active controller they would hold it for a minute.
template <protocol::Message Request>
Result<client::Reply<typename Request::Response>> ask_controller_briefly(client::Cluster& cluster,
                                                                         const Request& request) {
  return cluster.ask_broker(responsive_broker(cluster), request, kBrokerWait);
}

}  // namespace moldau::console
