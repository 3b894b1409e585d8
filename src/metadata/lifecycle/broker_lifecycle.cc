#include "metadata/lifecycle/broker_lifecycle.h"

#include <algorithm>

#include "base/assert.h"
#include "base/backoff.h"
#include "metadata/features.h"

namespace moldau {
namespace {

constexpr Duration kFirstRetry = std::chrono::milliseconds(100);
constexpr Duration kMinHeartbeatInterval = std::chrono::milliseconds(10);  // the key may be zero or negative
constexpr Duration kReportInterval = std::chrono::milliseconds(50);        // L6

bool is_starting(BrokerState state) {
  return state == BrokerState::kStarting || state == BrokerState::kRecovery;
}

}  // namespace

std::string_view broker_state_name(BrokerState state) {
  switch (state) {
    case BrokerState::kNotRunning: return "NOT_RUNNING";
    case BrokerState::kStarting: return "STARTING";
    case BrokerState::kRecovery: return "RECOVERY";
    case BrokerState::kRunning: return "RUNNING";
    case BrokerState::kPendingControlledShutdown: return "PENDING_CONTROLLED_SHUTDOWN";
    case BrokerState::kShuttingDown: return "SHUTTING_DOWN";
  }
  return "UNKNOWN";
}

void BrokerLifecycle::enter(BrokerState state) {
  state_ = state;
  entered_.push_back(state);
}

void BrokerLifecycle::send_at(Instant when) {
  send_at_ = when;
  if (in_flight_) again_ = true;
}

void BrokerLifecycle::start(Instant now) {
  enter(BrokerState::kStarting);
  give_up_at_ = now + options_.registration_timeout;
  send_at(now);
}

void BrokerLifecycle::set_ready(Instant now) {
  ready_ = true;
  if (registered_) send_at(now);
}

void BrokerLifecycle::register_as_unclean(Instant now, const Uuid& incarnation) {
  ASSERT(!ready_, "an incarnation that wrongly counts as clean is never unfenced");
  options_.incarnation = incarnation;
  options_.synced_topics.clear();
  options_.previous_epoch = epoch_ = BrokerEpoch(-1);
  registered_ = false;
  superseded_ = true;
  if (state_ != BrokerState::kShuttingDown) send_at(now);
}

void BrokerLifecycle::registration_shown(Instant now) {
  if (registered_ && state_ == BrokerState::kStarting) send_at(now);
}

void BrokerLifecycle::set_controller(Instant now, bool known) {
  controller_known_ = known;
  if (!known) return;
  failures_ = 0;
  if (send_at_) send_at(now);
}

void BrokerLifecycle::begin_shutdown(Instant now) {
  if (state_ == BrokerState::kRunning) {
    enter(BrokerState::kPendingControlledShutdown);
    give_up_at_ = now + options_.session_timeout;
    shutdown_began_ = now;
    send_at(now);
  } else if (state_ != BrokerState::kPendingControlledShutdown && state_ != BrokerState::kShuttingDown) {
    enter(BrokerState::kShuttingDown);  // nobody counts on it yet
    send_at_.reset();
  }
}

void BrokerLifecycle::set_offline_dirs(Instant now, std::vector<Uuid> offline) {
  offline_dirs_ = std::move(offline);
  if (registered_) send_at(now);
}

void BrokerLifecycle::heartbeat_soon(Instant now) {
  if (registered_ && failures_ == 0 && state_ != BrokerState::kShuttingDown) send_at(now);
}

void BrokerLifecycle::on_registered(Instant now, BrokerEpoch epoch) {
  in_flight_ = again_ = false;
  failures_ = 0;
  ever_registered_ = true;
  registered_ = !superseded_;
  if (registered_) epoch_ = epoch;
  if (state_ != BrokerState::kShuttingDown) send_at_ = now;
}

void BrokerLifecycle::on_heartbeat(Instant now, const protocol::BrokerHeartbeatResponse& response) {
  in_flight_ = false;
  failures_ = 0;
  Duration wait = std::max(options_.heartbeat_interval, kMinHeartbeatInterval);
  if (state_ == BrokerState::kStarting && response.is_caught_up) enter(BrokerState::kRecovery);
  if (state_ == BrokerState::kRecovery && !response.is_fenced) enter(BrokerState::kRunning);
  if (state_ == BrokerState::kPendingControlledShutdown) {
    give_up_at_ = now + options_.session_timeout;
    if (response.should_shut_down) enter(BrokerState::kShuttingDown);
    // The pauses grow, because a broker of Kafka reports only with its next regular heartbeat.
    wait = std::min(wait, std::max(kMinHeartbeatInterval, (now - shutdown_began_) / 4));
  }
  send_at_.reset();
  if (state_ != BrokerState::kShuttingDown) send_at_ = std::exchange(again_, false) ? now : now + wait;
}

void BrokerLifecycle::on_failure(Instant now, ErrorCode error) {
  in_flight_ = again_ = false;
  if (error == ErrorCode::kStaleBrokerEpoch && (is_starting(state_) || listed_epoch_ < epoch_))
    registered_ = false;
  const Backoff backoff{kFirstRetry, std::max(options_.session_timeout, kFirstRetry), 0};
  if (error == ErrorCode::kDuplicateBrokerRegistration)
    failures_ = 0;  // the old session may end at any moment
  const Duration wait = backoff.delay(failures_++, now);
  send_at_.reset();
  if (state_ != BrokerState::kShuttingDown) send_at_ = now + wait;
}

bool BrokerLifecycle::yields_to(const BrokerRegistration& later) const {
  if (!later.fenced || !std::ranges::is_permutation(later.log_dirs, options_.log_dirs)) return true;
  return !is_starting(state_) && epoch_ < later.epoch;
}

bool BrokerLifecycle::may_give_up() const {
  return state_ == BrokerState::kPendingControlledShutdown ||
         (state_ == BrokerState::kStarting && !ever_registered_);
}

std::optional<Instant> BrokerLifecycle::next() const {
  std::optional<Instant> next;
  if (!in_flight_ && controller_known_ && send_at_) next = send_at_;
  if (may_give_up() && (!next || give_up_at_ < *next)) next = give_up_at_;
  return next;
}

BrokerLifecycle::Output BrokerLifecycle::poll(Instant now, Offset metadata_end) {
  Output out;
  if (may_give_up() && now >= give_up_at_) {
    out.gave_up = state_ == BrokerState::kStarting;
    enter(BrokerState::kShuttingDown);
    send_at_.reset();
  }
  out.entered = std::exchange(entered_, {});
  if (peer_shutting_down_ && metadata_end > reported_end_ && send_at_ && failures_ == 0)
    send_at_ = std::min(*send_at_, sent_at_ + kReportInterval);
  if (in_flight_ || !controller_known_ || !send_at_ || *send_at_ > now) return out;
  send_at_.reset();
  sent_at_ = now;
  reported_end_ = metadata_end;
  in_flight_ = true;
  superseded_ = false;
  const bool renews = outdated_ && last_sent_heartbeat_ && state_ == BrokerState::kRunning;  // L5
  last_sent_heartbeat_ = registered_ && !renews;
  if (last_sent_heartbeat_)
    out.heartbeat = heartbeat(metadata_end);
  else
    out.registration = registration();
  return out;
}

protocol::BrokerRegistrationRequest BrokerLifecycle::registration() const {
  protocol::BrokerRegistrationRequest request;
  request.broker_id = options_.id.value;
  request.cluster_id = options_.cluster_id;
  request.incarnation_id = options_.incarnation;
  for (const RegisteredListener& l : options_.listeners)
    request.listeners.push_back(
        {.name = l.name, .host = l.host, .port = l.port, .security_protocol = l.security_protocol});
  for (const SupportedFeature& f : registered_features(options_.defaults))
    request.features.push_back(
        {.name = f.name, .min_supported_version = f.min_level, .max_supported_version = f.max_level});
  if (options_.has_tiered_store) request.features.push_back({kTieredStoreFeature, 0, 1});
  request.rack = options_.rack;
  request.log_dirs = options_.log_dirs;
  request.previous_broker_epoch = options_.previous_epoch.value;
  request.synced_topics = options_.synced_topics;
  request.synced_incarnations = options_.synced_incarnations;
  return request;
}

protocol::BrokerHeartbeatRequest BrokerLifecycle::heartbeat(Offset metadata_end) const {
  protocol::BrokerHeartbeatRequest request;
  request.broker_id = options_.id.value;
  request.broker_epoch = epoch_.value;
  request.current_metadata_offset = metadata_end.value - 1;
  request.want_fence = !ready_;
  request.want_shut_down = state_ == BrokerState::kPendingControlledShutdown;
  request.offline_log_dirs = offline_dirs_;
  request.cordoned_log_dirs = cordoned_dirs_;
  return request;
}

}  // namespace moldau
