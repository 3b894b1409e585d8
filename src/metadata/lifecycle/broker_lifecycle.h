// BrokerLifecycle: what a broker says to the controller, and when: registration, heartbeats, controlled shutdown. Pure;
// owner: the driver's lane. raft/metadata/broker_lifecycle_driver sends what comes out.
//
//   state                          leaves when
//   NOT_RUNNING                    start
//   STARTING                       an answer says that its metadata is caught up; asked at once when its registration is shown
//   RECOVERY                       an answer says that it isn't fenced; it wants to be until its logs are loaded (set_ready)
//   RUNNING                        begin_shutdown
//   PENDING_CONTROLLED_SHUTDOWN    an answer says that it should shut down, or none came for the session timeout: then nobody
//                                  counts on this broker any more, if there is a controller at all
//   SHUTTING_DOWN                  never
//
// Invariants
//   L1  at most one request is in flight
//   L2  after a failure the next request waits: 100 ms, doubled up to the session timeout; always 100 ms after
//       DUPLICATE_BROKER_REGISTRATION
//   L3  nothing is sent while no controller is known; a new one hears at once from who has been waiting
//   L4  a broker whose registration isn't known any more (STALE_BROKER_EPOCH) registers again, once its metadata shows that no
//       successor has its id
//   L5  a running broker renews an outdated registration, with a heartbeat between any two attempts
//   L6  a controlled shutdown ends once the other brokers have reported the metadata that has moved its leaders. So meanwhile they
//       report new metadata within 50 ms, and the stopping broker asks every 10 ms at first
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/time.h"
#include "metadata/defaults.h"
#include "metadata/registrations.h"
#include "protocol/messages/broker_heartbeat.h"
#include "protocol/messages/broker_registration.h"

namespace moldau {

enum class BrokerState : int8_t {  // the numbers are those of Kafka's metric BrokerState
  kNotRunning = 0,
  kStarting = 1,
  kRecovery = 2,
  kRunning = 3,
  kPendingControlledShutdown = 6,
  kShuttingDown = 7,
};
std::string_view broker_state_name(BrokerState state);

struct BrokerLifecycleOptions {
  BrokerId id;
  std::string cluster_id;
  Uuid incarnation;
  std::vector<RegisteredListener> listeners;
  std::optional<std::string> rack;
  std::vector<Uuid> log_dirs;
  BrokerEpoch previous_epoch{-1};                            // if the last stop has lost no record
  Duration heartbeat_interval = std::chrono::seconds(2);     // broker.heartbeat.interval.ms
  Duration session_timeout = std::chrono::seconds(9);        // broker.session.timeout.ms
  Duration registration_timeout = std::chrono::seconds(60);  // initial.broker.registration.timeout.ms
  bool has_tiered_store = false;
  DefaultsWish defaults = {};
  // These replicas have lost no acknowledged record, if the controller has one of these incarnations registered.
  std::vector<protocol::BrokerRegistrationRequest::SyncedTopic> synced_topics = {};
  std::vector<Uuid> synced_incarnations = {};
};

class BrokerLifecycle {
 public:
  // What to do after an input. Requests' views point into the options.
  struct Output {
    std::optional<protocol::BrokerRegistrationRequest> registration;
    std::optional<protocol::BrokerHeartbeatRequest> heartbeat;
    std::vector<BrokerState> entered;  // in order
    bool gave_up = false;              // not registered in time: the process must stop
  };

  explicit BrokerLifecycle(BrokerLifecycleOptions options) : options_(std::move(options)) {}

  void set_cluster_id(std::string id) { options_.cluster_id = std::move(id); }  // before start()
  void start(Instant now);
  void set_ready(Instant now);           // the logs are loaded
  void registration_shown(Instant now);  // this node has all metadata up to it
  // Before set_ready(): the logs lack records after all. The broker registers as another incarnation, without a previous epoch.
  void register_as_unclean(Instant now, const Uuid& incarnation);
  void set_controller(Instant now, bool known);
  void begin_shutdown(Instant now);
  void set_offline_dirs(Instant now, std::vector<Uuid> offline);
  void set_cordoned_dirs(std::vector<Uuid> cordoned) { cordoned_dirs_ = std::move(cordoned); }
  void restart_registration_timeout(Instant now) {
    if (state_ == BrokerState::kStarting) give_up_at_ = now + options_.registration_timeout;
  }
  void heartbeat_soon(Instant now);  // there are log ends to report
  void set_peer_shutting_down(bool shutting_down) { peer_shutting_down_ = shutting_down; }  // L6
  // The registration lacks fields that the current metadata.version has.
  void set_registration_outdated(bool outdated) { outdated_ = outdated; }
  // Of the registration with this broker's id in its metadata; -1: there is none.
  void set_listed_epoch(BrokerEpoch epoch) { listed_epoch_ = epoch; }

  void on_registered(Instant now, BrokerEpoch epoch);
  void on_heartbeat(Instant now, const protocol::BrokerHeartbeatResponse& response);
  void on_failure(Instant now, ErrorCode error);  // of the request in flight

  // What is due. `metadata_end`: before it this broker has all metadata.
  Output poll(Instant now, Offset metadata_end);
  // When poll() has something at the latest; nullopt: not before another input.
  std::optional<Instant> next() const;

  // Whether this process must stop for `later`, a registration that has replaced its own. A starting one registers again instead
  // if that may be a delayed request of the former process on its directories.
  bool yields_to(const BrokerRegistration& later) const;

  BrokerState state() const { return state_; }
  BrokerEpoch epoch() const { return epoch_; }
  const BrokerLifecycleOptions& options() const { return options_; }

 private:
  void enter(BrokerState state);
  void send_at(Instant when);
  bool may_give_up() const;
  protocol::BrokerRegistrationRequest registration() const;
  protocol::BrokerHeartbeatRequest heartbeat(Offset metadata_end) const;

  BrokerLifecycleOptions options_;
  BrokerState state_ = BrokerState::kNotRunning;
  BrokerEpoch epoch_{-1};
  BrokerEpoch listed_epoch_{-1};
  bool registered_ = false;  // and not refused since
  bool ever_registered_ = false;
  bool outdated_ = false;
  bool superseded_ = false;  // the last request was sent by an earlier incarnation
  bool last_sent_heartbeat_ = false;
  bool ready_ = false;
  bool controller_known_ = false;
  bool in_flight_ = false;
  bool again_ = false;  // something happened while a request was in flight: the next goes at once
  bool peer_shutting_down_ = false;
  int failures_ = 0;
  Instant give_up_at_;  // of registering, or of the controlled shutdown
  Instant shutdown_began_;
  Instant sent_at_;
  Offset reported_end_{0};  // of the metadata, in the last request
  std::optional<Instant> send_at_;
  std::vector<Uuid> offline_dirs_, cordoned_dirs_;
  std::vector<BrokerState> entered_;
};

}  // namespace moldau
