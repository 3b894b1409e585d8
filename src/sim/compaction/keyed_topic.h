// KeyedTopic: creates kKeyedTopic, and then keeps changing its cleanup policy, its retention, its k and its replicas.
// Owner: one lane of a client node.
#pragma once
#include "sim/clients/routing_client.h"

namespace moldau::sim {

struct KeyedTopicOptions {
  std::vector<int32_t> brokers;  // each has a replica at first
  std::map<std::string, std::string> configs;
  std::optional<int> k = std::nullopt;  // nullopt: the cluster has no quorum acknowledgements
  bool reassigns = true;
};

class KeyedTopic {
 public:
  KeyedTopic(const ClientWorld& machine, KeyedTopicOptions options);

  void create(const std::function<void()>& done);
  void stop_changing() { changes_.clear(); }
  // A request may have let retention delete records.
  bool had_retention() const { return had_retention_; }

 private:
  void change_later();
  void change_policy();
  void change_retention();
  void change_k();
  void reassign();
  void alter(std::map<std::string, std::string> configs);

  const ClientWorld& machine_;
  KeyedTopicOptions options_;
  RoutingClient client_;
  std::vector<void (KeyedTopic::*)()> changes_;  // that this seed makes
  std::map<std::string, std::string> altering_;  // the request in flight points into it
  bool had_retention_ = false;
  bool has_all_replicas_ = true;
};

}  // namespace moldau::sim
