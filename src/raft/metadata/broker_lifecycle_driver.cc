#include "raft/metadata/broker_lifecycle_driver.h"

#include "base/assert.h"
#include "metadata/registration_refusals.h"
#include "raft/metadata/suggested_command.h"

namespace moldau {
namespace {
constexpr std::string_view kComponent = "broker";
}

BrokerLifecycleDriver::BrokerLifecycleDriver(io::Runtime& runtime, ports::ControllerPort& controller,
                                             MetadataFollower& follower, BrokerLifecycleOptions options,
                                             OnState on_state)
    : runtime_(runtime),
      lane_(runtime.control_lane()),
      controller_(controller),
      follower_(follower),
      broker_(std::move(options)),
      on_state_(std::move(on_state)) {}

void BrokerLifecycleDriver::start() {
  broker_.start(now());
  watch_metadata();
  poll();
}

void BrokerLifecycleDriver::watch_metadata() {
  follower_.when_published(follower_.published_end() + int64_t{1}, lifetime_.guard([this] {
    bool is_awaited = false;
    follower_.images().current(lane_).brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
      is_awaited =
          is_awaited || (id != broker_.options().id && broker.in_controlled_shutdown && !broker.fenced);
    });
    broker_.set_peer_shutting_down(is_awaited);
    watch_metadata();
    if (is_awaited) poll();
  }));
}

void BrokerLifecycleDriver::register_as_unclean(const Uuid& incarnation) {
  broker_.register_as_unclean(now(), incarnation);
  poll();
}

void BrokerLifecycleDriver::set_ready() {
  broker_.set_ready(now());
  poll();
}

void BrokerLifecycleDriver::begin_shutdown() {
  broker_.begin_shutdown(now());
  poll();
}

void BrokerLifecycleDriver::set_offline_dirs(std::vector<Uuid> directories) {
  broker_.set_offline_dirs(now(), std::move(directories));
  poll();
}

void BrokerLifecycleDriver::heartbeat_soon() {
  broker_.heartbeat_soon(now());
  poll();
}

void BrokerLifecycleDriver::on_leader_change(const LeaderAndEpoch& leader) {
  broker_.set_controller(now(), leader.leader != kNoBroker);
  poll();
}

// A registration from below metadata.version 3.7-IV2 has no directories. The controller needs them to move
// leaderships away from a directory that fails (KIP-858).
bool BrokerLifecycleDriver::is_registration_outdated() const {
  const BrokerLifecycleOptions& own = broker_.options();
  const ClusterImage& image = follower_.images().current(lane_);
  const BrokerRegistration* registered = image.broker(own.id);
  return registered && registered->incarnation == own.incarnation && registered->log_dirs.empty() &&
         !own.log_dirs.empty() && image.metadata_version().directory_assignment;
}

void BrokerLifecycleDriver::poll() {
  ASSERT(lane_.inside());
  broker_.set_registration_outdated(is_registration_outdated());
  BrokerLifecycle::Output out = broker_.poll(now(), follower_.published_end());
  if (out.gave_up) runtime_.logger().error(kComponent, "could not register with the controller in time");
  if (out.registration) send(std::move(*out.registration));
  if (out.heartbeat) send(std::move(*out.heartbeat));
  timer_.cancel();
  if (const auto next = broker_.next()) timer_ = lane_.at(*next, [this] { poll(); });
  for (BrokerState state : out.entered) {
    runtime_.logger().info(kComponent, "Transitioning from " + std::string(broker_state_name(logged_)) +
                                           " to " + std::string(broker_state_name(state)));
    logged_ = state;
    on_state_(state);  // may ask for more: last
  }
}

void BrokerLifecycleDriver::send(protocol::BrokerRegistrationRequest request) {
  ports::RequestContext caller{.lane = &lane_,
                               .version = protocol::BrokerRegistrationRequest::kVersions.last};
  controller_.submit<protocol::BrokerRegistrationRequest>(
      std::move(caller), {std::move(request), {}, {}},
      lifetime_.guard([this](Result<ports::Kept<protocol::BrokerRegistrationResponse>> answer) {
        if (answer) {
          const BrokerEpoch epoch(answer->message.broker_epoch);
          if (on_registered_) on_registered_(answer->message.claim_refused);
          broker_.on_registered(now(), epoch);
          // Its epoch is the offset of the registration.
          follower_.when_published(Offset(epoch.value + 1), lifetime_.guard([this] {
            broker_.registration_shown(now());
            poll();
          }));
        } else {
          log_refusal(answer.error());
          broker_.on_failure(now(), answer.error().code);
        }
        poll();
      }));
}

// DUPLICATE_BROKER_REGISTRATION is retried ten times a second, and logged once in each session timeout.
void BrokerLifecycleDriver::log_refusal(const Error& error) {
  if (error.code == ErrorCode::kDuplicateBrokerRegistration) {
    if (now() < log_duplicate_at_) return;
    log_duplicate_at_ = now() + broker_.options().session_timeout;
  }
  runtime_.logger().limited(
      io::Level::kWarn, kComponent,
      "not registered: " + with_config_arguments(why_refused(error), config_arguments_));
}

// Another node's controller says the code only; the cause is in the metadata log.
std::string BrokerLifecycleDriver::why_refused(const Error& error) const {
  const BrokerLifecycleOptions& own = broker_.options();
  const ClusterImage& image = follower_.images().current(lane_);
  Status cause;
  if (error.code == ErrorCode::kInvalidRegistration)
    cause = check_own_directories(image, own.id, own.log_dirs);
  if (error.code == ErrorCode::kInconsistentClusterId)
    cause = check_same_cluster(own.id, own.cluster_id, image.cluster_id().value_or(""));
  return cause ? error.message : cause.error().message;
}

void BrokerLifecycleDriver::send(protocol::BrokerHeartbeatRequest request) {
  // The controller ignores the reports of a broker that wants to stay fenced.
  const bool reports = !request.want_fence;
  if (log_ends_ && reports && log_ends_(request)) broker_.heartbeat_soon(now());
  ports::RequestContext caller{.lane = &lane_, .version = protocol::BrokerHeartbeatRequest::kVersions.last};
  controller_.submit<protocol::BrokerHeartbeatRequest>(
      std::move(caller), {std::move(request), {}, {}},
      lifetime_.guard([this, reports](Result<ports::Kept<protocol::BrokerHeartbeatResponse>> answer) {
        if (answer) {
          // Without reports, the response lacks the other clocks, as if there were none.
          if (on_heartbeat_ && reports) on_heartbeat_(answer->message);
          broker_.on_heartbeat(now(), answer->message);
        } else {
          runtime_.logger().limited(io::Level::kWarn, kComponent,
                                    "a heartbeat failed: " + answer.error().message);
          const BrokerRegistration* listed = follower_.images().current(lane_).broker(broker_.options().id);
          broker_.set_listed_epoch(listed ? listed->epoch : BrokerEpoch(-1));
          broker_.on_failure(now(), answer.error().code);
        }
        poll();
      }));
}

}  // namespace moldau
