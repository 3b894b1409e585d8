// Takeover: turns the registry on for the cluster. It creates _schemas if that is missing, checks its records, waits until no other
// registry uses the topic, and raises moldau.registry.version. Several brokers may do this at once; the controller checks the topic.
// Owner: one lane.
#pragma once
#include <memory>
#include <string>

#include "io/lifetime.h"
#include "io/logger.h"
#include "net/brokers/broker_link.h"
#include "ports/controller.h"
#include "ports/registry.h"

namespace moldau::registry {

class Takeover {
 public:
  struct Parts {
    net::BrokerLink::Parts links;
    io::Logger& logger;
    ports::ControllerPort& controller;
    int16_t replication_factor;  // of a new topic; -1: not set
  };

  // Sends the call to the leader of _schemas, once.
  using AskLeader = std::function<void(ports::RegistryCall, ports::RegistryPort::Done)>;

  Takeover(Parts parts, AskLeader ask_leader) : p_(std::move(parts)), ask_leader_(std::move(ask_leader)) {}

  // Takes the next step, unless one is under way or the last one has failed a moment ago. Call it again until the registry is on.
  void advance();
  const std::string& obstacle() const { return obstacle_; }  // why the last step has failed; or empty
  void close();

 private:
  void create_topic();
  void check_records();
  void check_old_registry();
  void raise_feature();
  void end_step(const Status& outcome);

  const Parts p_;
  const AskLeader ask_leader_;
  std::optional<Instant> unread_since_;  // the leader has not served check_records() since then
  std::unique_ptr<net::BrokerLink> coordinator_;
  bool is_busy_ = false;
  Instant not_before_{};
  std::string obstacle_;
  io::Lifetime lifetime_;
};

}  // namespace moldau::registry
