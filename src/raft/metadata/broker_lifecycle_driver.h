// BrokerLifecycleDriver: sends a broker's registration and heartbeats to the active controller and says how it stands.
// Owner: the control lane. Today the controller is in this process; any other is reached through the same port.
#pragma once
#include <functional>
#include <memory>

#include "io/lifetime.h"
#include "io/runtime.h"
#include "metadata/lifecycle/broker_lifecycle.h"
#include "ports/controller.h"
#include "raft/metadata/metadata_follower.h"

namespace moldau {

class BrokerLifecycleDriver final : public RaftListener {
 public:
  // Runs on the control lane at each change of state, with a line about it for the log. At kShuttingDown the process may, or if the
  // broker could not register in time has to, stop.
  using OnState = std::function<void(BrokerState state)>;

  BrokerLifecycleDriver(io::Runtime& runtime, ports::ControllerPort& controller, MetadataFollower& follower,
                        BrokerLifecycleOptions options, OnState on_state);

  // All on the control lane.
  void set_cluster_id(std::string id) { broker_.set_cluster_id(std::move(id)); }  // before start()
  void set_config_arguments(std::string arguments) { config_arguments_ = std::move(arguments); }
  void start();
  void register_as_unclean(const Uuid& incarnation);
  void set_ready();       // the logs are loaded
  void begin_shutdown();  // kShuttingDown follows
  void set_offline_dirs(std::vector<Uuid> directories);
  void set_cordoned_dirs(std::vector<Uuid> directories) { broker_.set_cordoned_dirs(std::move(directories)); }
  // Adds log ends to each heartbeat. It returns whether more are waiting for the next one.
  using LogEndSource = std::function<bool(protocol::BrokerHeartbeatRequest&)>;
  void set_log_end_source(LogEndSource source) { log_ends_ = std::move(source); }
  void on_registered(std::function<void(bool claim_refused)> listener) {
    on_registered_ = std::move(listener);
  }
  using OnHeartbeat = std::function<void(const protocol::BrokerHeartbeatResponse&)>;
  void on_heartbeat(OnHeartbeat listener) { on_heartbeat_ = std::move(listener); }
  void heartbeat_soon();
  void restart_registration_timeout() { broker_.restart_registration_timeout(now()); }
  // RaftListener; add it to raft after the controller.
  void on_leader_change(const LeaderAndEpoch& leader) override;

  bool yields_to(const BrokerRegistration& later) const { return broker_.yields_to(later); }
  BrokerState state() const { return broker_.state(); }
  BrokerEpoch epoch() const { return broker_.epoch(); }

 private:
  void poll();
  void watch_metadata();
  bool is_registration_outdated() const;
  void send(protocol::BrokerRegistrationRequest request);
  void send(protocol::BrokerHeartbeatRequest request);
  void log_refusal(const Error& error);
  std::string why_refused(const Error& error) const;
  Instant now() const { return lane_.clock().now(); }

  io::Runtime& runtime_;
  io::Lane& lane_;
  ports::ControllerPort& controller_;
  MetadataFollower& follower_;
  BrokerLifecycle broker_;
  OnState on_state_;
  LogEndSource log_ends_;
  std::function<void(bool)> on_registered_;
  OnHeartbeat on_heartbeat_;
  std::string config_arguments_;  // for with_config_arguments()
  BrokerState logged_ = BrokerState::kNotRunning;
  Instant log_duplicate_at_{};
  io::Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
