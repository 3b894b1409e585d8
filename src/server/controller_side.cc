#include "server/controller_side.h"

#include <algorithm>
#include <utility>

namespace moldau::server {
namespace {

ControllerOptions controller_options(io::Runtime& runtime, const NodeOptions& options,
                                     const std::vector<io::Endpoint>& bound, const std::string& cluster_id) {
  ControllerOptions out;
  out.node_id = options.node_id;
  out.cluster_id = cluster_id;
  out.default_partitions = static_cast<int32_t>(options.integer("num.partitions"));
  out.default_replication_factor = static_cast<int16_t>(options.integer("default.replication.factor"));
  out.delete_topic_enable = options.boolean("delete.topic.enable");
  out.session_timeout = from_ms(options.integer("broker.session.timeout.ms"));
  out.crash_detection = options.boolean("broker.crash.detection.enable");
  out.degradation_detection = options.boolean("broker.degradation.detection.enable");
  out.inter_broker_listener =
      options.is_broker ? options.inter_broker_listener_name : options.text("inter.broker.listener.name");
  out.auto_leader_rebalance = options.boolean("auto.leader.rebalance.enable");
  out.leader_imbalance_interval =
      from_seconds(static_cast<double>(options.integer("leader.imbalance.check.interval.seconds")));
  out.unclean_recovery_timeout = from_ms(options.integer("unclean.recovery.timeout.ms"));
  out.unclean_election_interval = from_ms(options.integer("unclean.leader.election.interval.ms"));
  out.tokens = {
      .secret_key = options.text("delegation.token.secret.key"),
      .max_lifetime_ms = options.integer("delegation.token.max.lifetime.ms"),
      .expiry_time_ms = options.integer("delegation.token.expiry.time.ms"),
      .expiry_check_interval = from_ms(options.integer("delegation.token.expiry.check.interval.ms"))};
  out.defaults = options.defaults_wish();
  out.broker_configs = options.given;
  for (const Voter& voter : options.voters) out.quorum.push_back(voter.id);
  out.incarnation = runtime.random().uuid();
  out.listeners = controller_listeners(options, bound);
  return out;
}

RemoteControllerOptions remote_options(const NodeOptions& options) {
  RemoteControllerOptions out;
  out.node_id = options.node_id;
  out.heartbeat_timeout = from_ms(std::max<int64_t>(options.integer("broker.session.timeout.ms") / 2, 100));
  out.request_timeout = from_ms(options.integer("controller.socket.timeout.ms"));
  return out;
}

}  // namespace

std::vector<RegisteredListener> controller_listeners(const NodeOptions& options,
                                                     const std::vector<io::Endpoint>& bound) {
  std::vector<RegisteredListener> out;
  for (const Listener& advertised : options.advertised_controllers) {
    RegisteredListener listener{advertised.name, advertised.address.host, advertised.address.port,
                                static_cast<int16_t>(advertised.protocol)};
    for (size_t i = 0; i < options.listeners.size(); ++i)
      if (options.listeners[i].name == advertised.name && listener.port == 0) listener.port = bound[i].port;
    out.push_back(std::move(listener));
  }
  return out;
}

ControllerSide::ControllerSide(Parts parts)
    : options_(
          controller_options(parts.runtime, parts.options, parts.bound, parts.storage.identity.cluster_id)),
      follower_(parts.follower) {
  const NodeOptions& options = parts.options;
  if (options.is_controller)
    own_ = std::make_unique<Controller>(parts.runtime, *parts.storage.raft, parts.follower, options_,
                                        std::move(parts.storage.bootstrap), std::move(parts.on_fatal));
  if (options.is_only_voter()) return;
  remote_ = std::make_unique<RemoteController>(parts.runtime, parts.peers, remote_options(options));
  std::optional<io::Endpoint> here;
  for (const RegisteredListener& at : options_.listeners)
    if (at.name == options.controller_listener_names.front()) here = {at.host, at.port};
  active_ = std::make_unique<ActiveController>(parts.runtime, options.node_id, own_.get(), std::move(here),
                                               *remote_);
  if (own_) registrar_ = std::make_unique<ControllerRegistrar>(parts.runtime, *active_, options_);
}

void ControllerSide::attach(RaftDriver& raft) {
  if (own_) raft.add_listener(*own_);
  if (active_) raft.add_listener(*active_);
  if (!registrar_) return;
  follower_.add_subscriber(*registrar_);
  raft.add_listener(*registrar_);
}

}  // namespace moldau::server
