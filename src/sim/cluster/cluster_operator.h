// ClusterOperator: sends administrative requests about partition 0 of one topic, and runs the simulation until each has its
// response. Every call returns the response's error; NETWORK_EXCEPTION if there was none within the client's patience.
// Owner: a script, between two events of the world.
#pragma once
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/error_code.h"
#include "sim/clients/kafka_connection.h"
#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

class ClusterOperator {
 public:
  // Without `to`, requests go to a healthy broker.
  ClusterOperator(ClusterWorld& cluster, std::string topic, std::optional<io::Endpoint> to = std::nullopt)
      : cluster_(cluster), topic_(std::move(topic)), to_(std::move(to)) {}

  ErrorCode set_config(std::string_view key, std::string_view value);
  ErrorCode reassign(std::optional<std::vector<int32_t>> replicas);  // nullopt cancels
  ErrorCode elect_preferred();

 private:
  template <class Request>
  std::optional<Reply<typename Request::Response>> call(const Request& request, int16_t version);

  ClusterWorld& cluster_;
  const std::string topic_;
  const std::optional<io::Endpoint> to_;
};

}  // namespace moldau::sim
