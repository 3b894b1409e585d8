// ExpiringTopics: fills a tiered topic with a short retention, sometimes deletes its first records, and now and then replaces it
// with a new topic. TierLedger and HistoryReader check the results.
// Owner: one lane of a client node.
#pragma once
#include "sim/clients/routing_client.h"

namespace moldau::sim {

class ExpiringTopics {
 public:
  ExpiringTopics(const ClientWorld& clients, std::map<std::string, std::string> configs)
      : clients_(clients), configs_(std::move(configs)), client_(clients) {}

  void start();
  void stop() { stopped_ = true; }

 private:
  void next();
  void produce();
  void delete_records();
  void delete_topic();

  const ClientWorld& clients_;
  std::map<std::string, std::string> configs_;
  RoutingClient client_;
  Destination partition_{Destination::Kind::kPartition};
  int topics_ = 0;
  int64_t last_offset_ = 0;
  std::string batch_;
  bool stopped_ = false;
};

}  // namespace moldau::sim
