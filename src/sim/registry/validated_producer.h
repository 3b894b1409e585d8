// ValidatedProducer: sends valid and invalid records to a topic with schema validation, one at a time.
#pragma once
#include "sim/clients/routing_client.h"
#include "sim/registry/registry_ledger.h"

namespace moldau::sim {

class ValidatedProducer {
 public:
  ValidatedProducer(const ClientWorld& world, RegistryLedger& ledger)
      : world_(world), ledger_(ledger), client_(world) {}

  void start();
  void stop() { client_.disconnect(); }
  int64_t accepted() const { return accepted_; }

 private:
  void send();

  const ClientWorld& world_;
  RegistryLedger& ledger_;
  RoutingClient client_;
  const std::map<std::string, std::string> configs_{{"confluent.value.schema.validation", "true"}};
  std::string batch_;
  int64_t accepted_ = 0;
};

}  // namespace moldau::sim
