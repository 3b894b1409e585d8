#include "server/node.h"

#include <algorithm>
#include <list>
#include <utility>

#include "api/audit/topic_uses.h"
#include "api/authorization.h"
#include "api/cluster/metadata.h"
#include "api/delivery/share_delivery.h"
#include "base/assert.h"
#include "config/value.h"
#include "coordinator/share/driver/state_metrics.h"
#include "coordinator/transaction/driver/transaction_metrics.h"
#include "io/stall_watch.h"
#include "log/removed/removed_batches_expiry.h"
#include "metadata/defaults.h"
#include "protocol/messages/api_versions.h"
#include "raft/driver/metadata_log_server.h"
#include "raft/driver/raft_directory.h"
#include "raft/driver/voting_server.h"
#include "raft/metadata/metadata_follower.h"
#include "raft/metadata/snapshot_maker.h"
#include "raft/metadata/stored_metadata.h"
#include "raft/metadata/suggested_command.h"
#include "raft/repair/metadata_repair.h"
#include "replication/logs/data_directories.h"
#include "replication/metrics/replica_sampler.h"
#include "security/audit/driver/audit_log.h"
#include "server/admin_side.h"
#include "server/broker_side.h"
#include "server/client_side.h"
#include "server/cluster_id_discovery.h"
#include "server/controller_side.h"
#include "server/disks/start_probe.h"
#include "server/disks/write_rules.h"
#include "server/make_services.h"
#include "server/node_configs.h"
#include "server/own_quorum.h"
#include "server/registry_side.h"
#include "server/storage.h"
#include "telemetry/driver/collector.h"

namespace moldau::server {

constexpr std::string_view kAuditLogKey = "moldau.audit.log";
namespace {

constexpr std::string_view kStartLimit = "server.max.startup.time.ms";
constexpr std::string_view kDetectionKey = "broker.degradation.detection.enable";
constexpr Duration kProbeTimeout = std::chrono::seconds(5);

std::vector<health::ReportedDegradation> degraded_by(const Controller& controller) {
  std::vector<health::ReportedDegradation> degraded;
  if (const auto status = controller.sample().degraded_brokers > 0 ? controller.status() : std::nullopt)
    for (const auto& each : status->degraded)
      degraded.push_back({each.id.value, each.cause, to_ms(each.lasts)});
  return degraded;
}

std::vector<std::string> directories_with_reserve(const NodeOptions& options) {
  std::vector<std::string> directories = options.log_dirs;
  directories.push_back(options.metadata_log_dir);
  return directories;
}

}  // namespace

class Node::Core : public ImageSubscriber,
                   public RaftListener,
                   public std::enable_shared_from_this<Node::Core> {
 public:
  Core(io::Runtime& runtime, NodeOptions options, size_t open_files, NodeEvents events)
      : process_runtime_(runtime),
        runtime_(runtime, directories_with_reserve(options), options.integer(kDiskReserveKey), write_rule_of),
        home_(runtime.control_lane()),
        options_(std::move(options)),
        open_files_(open_files),
        descriptors_(net::DescriptorShares::of(
            {options_.descriptor_limit, open_files, runtime.all_lanes().size(), options_.is_broker,
             options_.is_controller, options_.registry_listener.has_value()})),
        events_(std::move(events)),
        security_(runtime, options_),
        gate_(runtime, options_),
        clients_(runtime, options_, gate_, descriptors_),
        admin_(runtime, options_, security_, gate_, metrics_, static_cast<size_t>(descriptors_.admin)) {}

  void start();
  void stop();
  const NodeOptions& options() const { return options_; }
  const std::string& cluster_id() const { return storage_->identity.cluster_id; }
  std::vector<io::Endpoint> bound() const { return clients_.bound(); }
  std::optional<io::Endpoint> admin_bound() const { return admin_.bound(); }
  audit::AuditLog* audit_log() { return audit_.get(); }
  const NetworkGate& gate() const { return gate_; }
  AdminSide& admin_side() { return admin_; }
  RegistrySide* registry_side() { return registry_.get(); }
  std::string metadata_version() const {
    if (!follower_) return {};
    const ClusterImage& image = follower_->images().current(home_);
    return image.empty() ? "" : std::string(image.metadata_version().name);
  }
  NodeInside inside() const {
    return {storage_ ? storage_->raft.get() : nullptr, follower_.get(),
            broker_ ? &broker_->partitions() : nullptr};
  }

  std::string_view name() const override { return "limits"; }
  void apply(ImageChange change, io::Task done) override;
  Status on_commits_delivered() override;

 private:
  void check();
  void on_checked(const Status& checked);
  void open();
  void apply_access(const ImageChange& change, bool has_new_values);
  void await_security(io::Task done);
  void on_storage(Result<Storage> opened);
  void watch_disks();
  void build_broker();
  void limit_start();
  void serve_controllers();
  void on_cluster_id(const std::string& id);
  void running();
  void add_early_metrics();
  void add_metrics();
  void on_controller_handshake(const protocol::ApiVersionsResponse& response);
  void limit_stop();
  void shut_down();
  void close_clients();
  void close_logs();
  void fail(const Error& error);

  io::Runtime& process_runtime_;  // for connections, which a dropped task may close after the node is gone
  io::ReservingRuntime runtime_;
  DiskMonitor disks_{runtime_};
  StartProbe start_probe_{process_runtime_};
  std::set<std::string> stalled_at_start_;
  io::Lane& home_;
  const NodeOptions options_;
  const size_t open_files_;
  const net::DescriptorShares descriptors_;
  NodeEvents events_;
  const std::shared_ptr<audit::AuditLog> audit_ =
      options_.text(kAuditLogKey) == "none"
          ? nullptr
          : std::make_shared<audit::AuditLog>(process_runtime_, options_.node_id.value);
  NodeSecurity security_;
  NetworkGate gate_;
  ClientSide clients_;
  std::optional<net::Peers> controller_peers_, broker_peers_;
  metrics::Registry metrics_{runtime_};
  AdminSide admin_;
  std::unique_ptr<FeatureProbe> probe_;
  std::optional<Storage> storage_;
  std::unique_ptr<MetadataFollower> follower_;
  std::unique_ptr<SnapshotMaker> snapshots_;
  std::unique_ptr<MetadataRepair> metadata_repair_;
  std::unique_ptr<ControllerSide> controllers_;
  std::unique_ptr<MetadataLogServer> log_server_;
  std::unique_ptr<VotingServer> voting_;
  std::unique_ptr<BrokerSide> broker_;  // null: the node is only a controller
  std::unique_ptr<NodeConfigs> configs_;
  std::unique_ptr<OwnQuorum> quorum_;
  std::unique_ptr<api::Authorization> authorization_;  // null: there is no authorizer
  std::unique_ptr<RegistrySide> registry_;             // null: the node is only a controller
  std::unique_ptr<api::Services> services_;
  std::unique_ptr<admin::StorageService> storage_service_;
  std::unique_ptr<admin::NodeReports> reports_;
  std::unique_ptr<ClusterIdDiscovery> discovery_;
  io::Timer start_limit_;
  io::Timer open_retry_;
  std::list<RemovedBatchesExpiry> removed_batches_;  // one for each directory
  config::Properties
      stored_config_;      // dynamic values from the local log, until the first image replaces them
  StoredMetadata stored_;  // until the storage is open
  bool starting_ = true;
  bool stopping_ = false;
  bool failed_ = false;
};

void Node::Core::start() {
  ASSERT(home_.inside());
  configs_ = std::make_unique<NodeConfigs>(options_, runtime_.logger().levels(), security_);
  for (const auto& [logger, level] : options_.log_levels) configs_->set_logger(logger, level);
  for (const std::string& warning : options_.warnings) runtime_.logger().warn("server", warning);
  if (auto loaded = security_.load(); !loaded) return fail(loaded.error());
  if (const std::string path = options_.text(kAuditLogKey); path.starts_with('/'))
    if (const auto opened = audit_->use_file(path); !opened)
      return fail({ErrorCode::kInvalidConfig, std::string(kAuditLogKey) + ": " + opened.error().message});
  controller_peers_.emplace(process_runtime_, security_.to_controllers(), options_.version);
  controller_peers_->on_handshake(
      [this](const protocol::ApiVersionsResponse& response) { on_controller_handshake(response); });
  if (options_.is_broker) broker_peers_.emplace(process_runtime_, security_.to_brokers(), options_.version);
  if (auto bound = clients_.listen(security_); !bound) return fail(bound.error());
  add_early_metrics();
  admin_.listen([this](const Status& bound) {
    if (!bound) return fail(bound.error());
    if (!stopping_) limit_start();
    if (!options_.boolean(kDetectionKey)) return check();
    start_probe_.run(options_.log_dirs, options_.metadata_log_dir, [this] { check(); });
  });
}

void Node::Core::check() {
  stalled_at_start_ = start_probe_.unanswered();
  if (io::StallWatch* watch = runtime_.stall_watch()) watch->set_directories(options_.log_dirs);
  runtime_.metadata_pool().call(
      home_, [this] { return check_storage(runtime_.files(), options_, &stored_, stalled_at_start_); },
      [self = shared_from_this()](const Status& checked) {
        // The controller listeners serve before a quorum has confirmed any metadata.
        self->gate_.update(self->stored_.image.get(), stored_networks(self->stored_, self->options_.node_id));
        self->stored_config_ = self->stored_.node_configs[std::to_string(self->options_.node_id.value)];
        self->security_.reconfigure_tls(self->stored_config_, true);
        self->security_.when_reconfigured([core = self.get(), checked] { core->on_checked(checked); });
      });
}

void Node::Core::on_checked(const Status& checked) {
  if (checked) return open();
  if (checked.error().code != ErrorCode::kUnsupportedVersion) return fail(checked.error());
  const std::vector<io::Endpoint> others = other_controllers(options_);
  Error error = checked.error();
  if (!others.empty())
    error.message +=
        ". If the levels were lowered while this node was down, start it while the controllers are running";
  probe_ = std::make_unique<FeatureProbe>(home_, *controller_peers_, others, kProbeTimeout,
                                          [this, error](bool lowered) {
                                            probe_.reset();
                                            lowered ? open() : fail(error);
                                          });
}

void Node::Core::open() {
  std::vector<VoterEndpoint> own;
  for (const RegisteredListener& at : controller_listeners(options_, clients_.bound()))
    own.push_back({at.name, at.host, at.port});
  runtime_.metadata_pool().call(
      home_,
      [this, own] { return open_storage(runtime_, options_, own, &*controller_peers_, stalled_at_start_); },
      [self = shared_from_this()](Result<Storage> opened) { self->on_storage(std::move(opened)); });
}

// A new leader has connected to the voters that elected it, so these can follow its first records.
void Node::Core::on_controller_handshake(const protocol::ApiVersionsResponse& response) {
  if (!home_.inside() || !controllers_ || !controllers_->own()) return;
  for (const std::string_view feature : {kShareFeature, kStreamsFeature})
    if (std::ranges::none_of(response.supported_features,
                             [&](const auto& its) { return its.name == feature; }))
      controllers_->own()->omit_from_bootstrap(feature);
}

void Node::Core::limit_start() {
  const int64_t limit_ms = options_.integer(kStartLimit);
  if (from_ms(limit_ms) == kForever) return;
  start_limit_ = home_.after(from_ms(limit_ms), [this, limit_ms] {
    fail({ErrorCode::kRequestTimedOut,
          "the node hasn't started within " + std::string(kStartLimit) + "=" + std::to_string(limit_ms) +
              ": it " + (discovery_ ? discovery_->waits_for() : "is still opening its directories")});
  });
}

void Node::Core::on_storage(Result<Storage> opened) {
  if (!opened && lacks_disk_space(opened.error()) && !stopping_) {
    runtime_.logger().limited(io::Level::kWarn, "server",
                              "the start waits until disk space is freed: " + opened.error().message);
    open_retry_ = home_.after(std::chrono::seconds(1), [this] { open(); });
    return;
  }
  if (!opened) return fail(opened.error());
  storage_.emplace(std::move(*opened));
  storage_->former_replicas = std::exchange(stored_, {}).replicas;
  gate_.ask_for_voters([&raft = *storage_->raft] {
    NetworkGate::Hosts hosts;
    for (const auto& [id, voter] : raft.quorum().voters().nodes())
      for (const VoterEndpoint& at : voter.endpoints)
        if (!at.host.empty()) hosts.insert(at.host);
    return hosts;
  });
  if (stopping_) return shut_down();
  for (const auto& directory : storage_->directories)
    removed_batches_.emplace_back(runtime_, runtime_.directory_pool(directory->root()), directory->root());
  if (storage_->metadata_lock)
    removed_batches_.emplace_back(runtime_, runtime_.metadata_pool(), options_.metadata_log_dir);
  follower_ = std::make_unique<MetadataFollower>(runtime_);
  const SnapshotOptions snapshots{options_.integer("metadata.log.max.record.bytes.between.snapshots"),
                                  options_.integer("metadata.log.max.snapshot.interval.ms")};
  snapshots_ = std::make_unique<SnapshotMaker>(runtime_, *storage_->raft, *follower_, snapshots);
  metadata_repair_ = std::make_unique<MetadataRepair>(*storage_->raft, storage_->metadata_damage,
                                                      [this] { return snapshots_->write_for_repair(); });
  controllers_ = std::make_unique<ControllerSide>(
      ControllerSide::Parts{runtime_, options_, *storage_, *follower_, *controller_peers_, clients_.bound(),
                            [this](const Error& error) { fail(error); }});
  log_server_ = std::make_unique<MetadataLogServer>(runtime_, *storage_->raft);
  voting_ = std::make_unique<VotingServer>(runtime_, *storage_->raft);
  quorum_ = std::make_unique<OwnQuorum>(runtime_, *storage_->raft, options_.node_id);
  discovery_ = std::make_unique<ClusterIdDiscovery>(
      ClusterIdDiscovery::Parts{runtime_, options_, *storage_, *follower_},
      ClusterIdDiscovery::Events{[this](const std::string& id) { on_cluster_id(id); },
                                 [this](const Error& error) { fail(error); }});
  admin_.say_while_starting([this] { return discovery_->waits_for(); });
  if (auto configured = authorizer::read_configuration(options_.given, options_.controller_listener_names))
    authorization_ = std::make_unique<api::Authorization>(runtime_, std::move(*configured));
  follower_->add_subscriber(*this);
  storage_->raft->add_listener(*follower_);
  if (authorization_) storage_->raft->add_listener(*this);
  storage_->raft->add_listener(*discovery_);
  storage_->raft->add_listener(*snapshots_);
  storage_->raft->add_listener(*quorum_);
  controllers_->attach(*storage_->raft);
  if (options_.is_broker) build_broker();
  storage_->raft->add_listener(*log_server_);
  discovery_->check_sole_voter([this] {
    storage_->raft->start([this](const Error& error) { fail(error); });
    serve_controllers();
    discovery_->start();
    watch_disks();
  });
}

// Who reads the id begins here.
void Node::Core::on_cluster_id(const std::string& id) {
  if (stopping_) return;
  storage_->identity.cluster_id = id;
  services_->node.cluster_id = id;  // only this lane serves requests until the broker runs
  if (Controller* own = controllers_->own()) own->set_cluster_id(id);
  if (broker_) return broker_->start(id);
  follower_->when_published(Offset(1), [this] { running(); });
}

void Node::Core::watch_disks() {
  DiskMonitor::Events events;
  events.on_checked = [this](const io::DiskReserve& disk) {
    if (broker_) broker_->on_disk_checked(disk);
  };
  events.on_failed = [this](const std::string& directory, const Error& error) {
    if (directory == options_.metadata_log_dir) return fail(error);
    if (broker_) broker_->disks().on_failed(directory, error);
  };
  if (options_.boolean(kDetectionKey))
    disks_.stalls().add_listener([this] {
      storage_->raft->set_disk_stalled(disks_.stalls().directories().contains(options_.metadata_log_dir));
    });
  disks_.start(options_.is_broker ? storage_->identity_options.log_dirs : std::vector<std::string>(),
               options_.metadata_log_dir, std::move(events));
}

void Node::Core::build_broker() {
  BrokerSide::Events events;
  // Scripts wait for the log line that says RUNNING, which comes before on_running.
  events.on_caught_up = [this] { registry_->open(); };
  events.on_running = [this] {
    clients_.open_brokers();
    registry_->start();
    running();
  };
  events.on_may_stop = [this] { shut_down(); };
  events.on_failed = [this](const Error& error) { fail(error); };
  events.on_leader_lost = [this](BrokerId leader) {
    for (io::Lane* lane : runtime_.lanes())
      lane->run([this, lane, leader] { api::note_lost_leader(*services_, *lane, leader); });
  };
  events.on_applied = [this](const ImageChange& change) { registry_->apply(change); };
  broker_ = std::make_unique<BrokerSide>(
      BrokerSide::Parts{runtime_, options_, disks_, *storage_, *follower_, controllers_->active(),
                        clients_.bound(), open_files_, *broker_peers_},
      std::move(events));
  registry_ = std::make_unique<RegistrySide>(
      RegistrySide::Parts{process_runtime_, options_, security_, gate_, broker_->partitions(),
                          follower_->images(), *broker_peers_, controllers_->active(), authorization_.get(),
                          audit_.get(), static_cast<size_t>(descriptors_.registry)},
      [this](const Error& error) { fail(error); });
  broker_->attach(*storage_->raft);
}

// A revoked ACL must stop working even while a stalled lane holds up the publication of images.
Status Node::Core::on_commits_delivered() {
  const ImageReplay& replay = follower_->replay();
  if (replay.is_whole() && !replay.image().empty()) authorization_->load(replay.image().security().acls);
  return {};
}

// Values that changed while the node runs and that no partition has.
void Node::Core::apply(ImageChange change, io::Task done) {
  // The first image comes when the log is read up to its high watermark. That is when Kafka's ACLs count as loaded.
  if (authorization_) authorization_->load(change.image->security().acls);
  const bool changed = std::ranges::any_of(change.delta->configs, bears_on_brokers);
  apply_access(change, changed || starting_);
  if (change.delta->client_quotas) clients_.quotas().set_client_quotas(change.image->client_quotas());
  if (changed || starting_)
    for (const std::string& warning : configs_->new_ignored_keys(*change.image))
      runtime_.logger().warn("server", warning);
  if (!changed && stored_config_.empty()) return done();
  stored_config_.clear();
  const config::BrokerValues values = ports::broker_values(options_.given, *change.image, options_.node_id);
  clients_.set_limits(values);
  storage_service_->reconfigure(values);
  const auto reserve = config::broker_value(*config::find_broker_key(kDiskReserveKey), values);
  // A controller of Apache Kafka stores any text for this key.
  disks_.set_reserve(std::max(io::kAutomaticReserve,
                              config::parse_integer(reserve.value_or("")).value_or(io::kAutomaticReserve)));
  security_.reconfigure(values, starting_);
  if (!starting_) return done();
  await_security(std::move(done));
}

void Node::Core::apply_access(const ImageChange& change, bool has_new_values) {
  if (change.delta->security)
    follower_->when_published(change.image->end().offset, [this] { clients_.close_revoked(); });
  if (!has_new_values && change.delta->brokers.empty() && change.delta->controllers.empty()) return;
  const auto places = config::settings(authorizer::kTrustedNetworksKey,
                                       ports::broker_values(options_.given, *change.image, options_.node_id));
  const bool is_dynamic = !places.empty() && places.front().source != config::Source::kStaticBroker;
  if (gate_.update(change.image.get(),
                   is_dynamic ? std::optional<std::string>(places.front().value) : std::nullopt))
    clients_.close_untrusted();
}

// Holds back the image, and so the opening of the broker listeners, until its stores and connection limits apply.
void Node::Core::await_security(io::Task done) {
  security_.when_reconfigured(
      [this, before = security_.controller_tls_settings(), done = std::move(done)]() mutable {
        // They changed while this node was down, so these connections passed an outdated check.
        if (security_.controller_tls_settings() != before) clients_.close_controller_connections();
        clients_.when_limits_apply(std::move(done));
      });
}

// The controllers' requests are answered from here on: several nodes that start together elect the active one before any of
// them is a broker.
void Node::Core::serve_controllers() {
  services_ = make_services({runtime_, follower_->images(), *controllers_, *configs_, *quorum_, *log_server_,
                             *voting_, broker_ ? std::optional(broker_->ports()) : std::nullopt},
                            options_, cluster_id());
  services_->fetch_limits.files = std::make_shared<ports::ResponseFiles>(descriptors_.response_files);
  services_->audit = audit_.get();
  if (const int64_t interval_ms = options_.integer("moldau.audit.access.interval.ms");
      audit_ && interval_ms > 0)
    services_->topic_uses =
        std::make_shared<api::TopicUses>(*audit_, runtime_.all_lanes().size(), from_ms(interval_ms));
  services_->own_users = security_.own_users();
  if (const auto admin = admin_.bound(); admin && options_.boolean("moldau.console.enable"))
    services_->console_link = console_link(options_, *admin);
  services_->authorization = authorization_.get();
  if (broker_)
    services_->share_delivery = std::make_shared<api::ShareDelivery>(
        broker_->shares(), runtime_.lanes().size(), options_.integer("group.share.max.share.sessions"));
  const ReportParts parts{*services_,          clients_,        broker_.get(),      controllers_->own(),
                          follower_->images(), *storage_->raft, *controller_peers_, admin_.scraper(),
                          options_.version};
  storage_service_ =
      make_storage_service(parts, options_, *metadata_repair_, broker_peers_ ? &*broker_peers_ : nullptr);
  storage_service_->report_disks([this] { return disks_.online(); });
  storage_service_->report_stall([this] { return disks_.stalls().describe(); });
  if (const Controller* own = controllers_->own())
    storage_service_->report_degraded([own] { return degraded_by(*own); });
  if (broker_) {
    services_->is_cut_off = &broker_->is_cut_off();
    storage_service_->report_dead_letters([this] { return broker_->shares().stuck_dead_letters(); });
    storage_service_->report_queues([this] { return broker_->shares().stalled_queues(); });
    services_->registry = &registry_->port();
    storage_service_->report_registry([this] { return registry_->problems(); });
    services_->mirrors = &broker_->mirrors();
    services_->kept_logs = &broker_->kept_logs();
    storage_service_->report_mirrors([this] { return broker_->mirrors().problems(); });
    storage_service_->report_replicas([this] { return broker_->assignment().stuck_replicas(); });
  }
  if (TierSide* tier = broker_ ? broker_->tier() : nullptr)
    storage_service_->report_tier([tier](auto done) { tier->describe(std::move(done)); });
  services_->storage = storage_service_.get();
  reports_ = make_reports(parts, options_, *storage_service_);
  services_->reports = reports_.get();
  if (Controller* own = controllers_->own()) clients_.observe_controller_closes(own->close_observer());
  clients_.open_controllers(*services_);
}

void Node::Core::running() {
  if (stopping_) return;
  starting_ = false;
  start_limit_.cancel();
  discovery_->stop();
  add_metrics();
  admin_.serve({controllers_->own(), follower_->images(), *quorum_, cluster_id(), *storage_->raft,
                *controller_peers_, *storage_service_});
  storage_service_->start();
  if (broker_) broker_->start_upkeep();
  if (broker_) reports_->record_traffic();
  if (events_.on_running) events_.on_running();
}

// A node reports these while it starts, too.
void Node::Core::add_early_metrics() {
  metrics::add_controller_metrics(metrics_, [this] {
    return controllers_->own() ? controllers_->own()->sample() : metrics::ControllerSample{};
  });
  metrics_.add([this](const metrics::Scrape&) -> metrics::Writer {
    if (!broker_) return nullptr;
    return [state = static_cast<int64_t>(broker_->state())](metrics::PrometheusText& out) {
      out.gauge("kafka_server_kafkaserver_brokerstate",
                "1: starting, 2: recovering, 3: running, 6 and 7: stopping", state);
    };
  });
  disks_.add_metrics(metrics_);
  security_.add_metrics(metrics_);
  metrics::add_connection_metrics(metrics_, [this](size_t lane) { return clients_.sample(lane); });
  api::add_authorization_metrics(metrics_, [this] { return authorization_.get(); });
}

void Node::Core::add_metrics() {
  storage_->raft->add_metrics(metrics_);
  storage_service_->add_metrics(metrics_);
  clients_.quotas().add_metrics(metrics_);
  if (services_->telemetry) services_->telemetry->add_metrics(metrics_);
  metrics::ReplicaParts replicas{services_->fetch_counters,
                                 static_cast<int32_t>(options_.integer("min.insync.replicas")),
                                 options_.integer("transaction.max.timeout.ms")};
  if (broker_) {
    replicas.partitions = &broker_->partitions();
    replicas.directories = &broker_->directories();
    replicas.assignment = &broker_->assignment();
  }
  metrics::add_replica_metrics(metrics_, replicas);
  metrics::add_transaction_metrics(metrics_, broker_ ? &broker_->transactions() : nullptr);
  if (broker_) broker_->directories().syncs().add_metrics(metrics_);
  if (broker_) broker_->mirrors().add_metrics(metrics_);
  if (registry_) registry_->add_metrics(metrics_);
  if (broker_) broker_->shares().add_metrics(metrics_);
  if (broker_) services_->share_delivery->add_metrics(metrics_);
  if (broker_) broker_->dead_letters().add_metrics(metrics_);
  if (broker_) share_state::add_state_metrics(metrics_, broker_->share_coordinator());
  if (broker_) broker_->group_lag().add_metrics(metrics_);
}

// ---- the end

void Node::Core::stop() {
  ASSERT(home_.inside());
  if (std::exchange(stopping_, true)) return;
  start_limit_.cancel();
  admin_.begin_shutdown();
  if (!storage_) return;  // still opening: on_storage goes on from here
  if (discovery_) discovery_->stop();
  if (broker_) return broker_->begin_shutdown();
  shut_down();
}

// The next start recovers what was not closed.
void Node::Core::limit_stop() {
  disks_.stalls().add_listener([this, earliest = home_.clock().now() + kStalledDiskPatience] {
    if (disks_.stalls().longest() >= kStalledDiskPatience && home_.clock().now() >= earliest)
      fail({ErrorCode::kKafkaStorageError, "the stop is not clean: " + disks_.stalls().describe()});
  });
}

void Node::Core::shut_down() {
  disks_.end_events();
  if (options_.boolean(kDetectionKey)) limit_stop();
  removed_batches_.clear();
  if (broker_) broker_->stop_upkeep();
  // Nobody reaches this node any more once its connections are closed, and the logs take their time to close: without another
  // leader of the quorum the cluster would have no controller meanwhile.
  if (controllers_ && controllers_->own() && !options_.is_only_voter())
    return controllers_->own()->retire([this] {
      storage_->raft->resign(storage_->raft->leader().epoch, "the node is stopping");
      close_clients();
    });
  close_clients();
}

void Node::Core::close_clients() {
  admin_.stop([this] {
    if (reports_) reports_->stop();
    if (storage_service_) storage_service_->stop();
    if (registry_) registry_->close();
    security_.close();
    clients_.close([this] { audit_ ? audit_->close([this] { close_logs(); }) : close_logs(); });
  });
}

void Node::Core::close_logs() {
  const auto close_metadata = [this](const Status& closed) {
    storage_->raft->stop([this, closed] {
      const auto self = shared_from_this();  // the listener may destroy the node
      disks_.stop();
      // The process could not end its thread.
      if (!start_probe_.unanswered().empty())
        return fail({ErrorCode::kKafkaStorageError,
                     "the disk of " + *start_probe_.unanswered().begin() + " still does not respond"});
      if (events_.on_stopped) events_.on_stopped(closed);
    });
  };
  if (!broker_) return close_metadata({});
  broker_->close(close_metadata);
}

void Node::Core::fail(const Error& error) {
  if (std::exchange(failed_, true)) return;
  if (events_.on_failed)
    events_.on_failed({error.code, with_config_arguments(error.message, options_.config_arguments)});
}

int Node::busy_with_logs(const NodeOptions& options) {
  const auto loading = options.integer("num.recovery.threads.per.data.dir");
  constexpr size_t kMaxThreads = 1024;
  return static_cast<int>(std::min(static_cast<size_t>(loading) + io::SyncGroup::kThreads, kMaxThreads));
}

Node::Node(io::Runtime& runtime, NodeOptions options, size_t open_files, NodeEvents events)
    : core_(std::make_shared<Core>(runtime, std::move(options), open_files, std::move(events))) {}
Node::~Node() = default;
audit::AuditLog* Node::audit_log() {
  return core_->audit_log();
}

void Node::serve_console(http::Handler& console) {
  core_->admin_side().serve_console(console);
}
Result<std::shared_ptr<const ClusterImage>> Node::image() const {
  return core_->admin_side().image();
}
void Node::start() {
  core_->start();
}
void Node::stop() {
  core_->stop();
}
const NodeOptions& Node::options() const {
  return core_->options();
}
const std::string& Node::cluster_id() const {
  return core_->cluster_id();
}
std::string Node::metadata_version() const {
  return core_->metadata_version();
}
std::vector<io::Endpoint> Node::bound() const {
  return core_->bound();
}
std::optional<io::Endpoint> Node::admin_bound() const {
  return core_->admin_bound();
}
std::string Node::trusted_peers() const {
  return core_->gate().text();
}
std::optional<io::Endpoint> Node::registry_bound() const {
  return core_->registry_side() ? core_->registry_side()->bound() : std::nullopt;
}
ports::RegistryPort* Node::registry() {
  return core_->registry_side() ? &core_->registry_side()->port() : nullptr;
}
NodeInside Node::inside() const {
  return core_->inside();
}

}  // namespace moldau::server
