#include "server/broker_side.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "base/planted_bug.h"
#include "config/tier/tier_options.h"
#include "config/value.h"
#include "metadata/cordons.h"
#include "metadata/defaults.h"
#include "metadata/peers.h"
#include "metadata/topic_names.h"
#include "ports/configs.h"
#include "replication/partition/clock_comparison.h"
#include "server/disks/self_fencing.h"
#include "server/options/coordinator_options.h"
#include "server/options/topic_options.h"

namespace moldau::server {
namespace {

std::vector<RegisteredListener> registered_listeners(const NodeOptions& options,
                                                     const std::vector<io::Endpoint>& bound) {
  std::vector<RegisteredListener> out;
  for (const Listener& advertised : options.advertised) {
    RegisteredListener listener{advertised.name, advertised.address.host, advertised.address.port,
                                static_cast<int16_t>(advertised.protocol)};
    for (size_t i = 0; i < options.listeners.size(); ++i) {
      if (options.listeners[i].name != advertised.name) continue;
      if (listener.port == 0) listener.port = bound[i].port;
    }
    out.push_back(std::move(listener));
  }
  return out;
}

std::string absolute_path(const std::string& path) {
  return std::filesystem::absolute(path).lexically_normal().string();
}

std::string text_of(std::string_view key, const config::BrokerValues& values) {
  return config::broker_value(*config::find_broker_key(key), values).value_or("");
}

Duration stall_threshold(const config::BrokerValues& values) {
  return from_ms(config::parse_integer(text_of("broker.stall.threshold.ms", values)).value_or(0));
}

LogCleanerOptions cleaner_options(const config::BrokerValues& values) {
  if (!config::parse_boolean(text_of("log.cleaner.enable", values)).value_or(true)) return {.threads = 0};
  const auto integer = [&](std::string_view key) {
    return config::parse_integer(text_of(key, values)).value_or(0);
  };
  const auto number = [&](std::string_view key) {
    return config::parse_number(text_of(key, values)).value_or(0);
  };
  return {.threads = static_cast<int>(integer("log.cleaner.threads")),
          .dedupe_buffer_bytes = integer("log.cleaner.dedupe.buffer.size"),
          .buffer_load_factor = number("log.cleaner.io.buffer.load.factor"),
          .bytes_per_second = number("log.cleaner.io.max.bytes.per.second"),
          .backoff_ms = integer("log.cleaner.backoff.ms")};
}

ReplicaMoveOptions move_options(const config::BrokerValues& values, size_t directories) {
  const auto threads = config::parse_integer(text_of("num.replica.alter.log.dirs.threads", values));
  const auto rate = config::parse_integer(text_of("replica.alter.log.dirs.io.max.bytes.per.second", values));
  return {static_cast<int>(threads.value_or(static_cast<int64_t>(directories))), rate.value_or(INT64_MAX)};
}

bool ends_a_leadership(const ImageChange& change, BrokerId self) {
  for (const auto& [topic, changed] : change.delta->topics)
    for (const PartitionId index : changed.partitions) {
      const PartitionRegistration* before = change.delta->before->partition({topic, index});
      const PartitionRegistration* after = change.image->partition({topic, index});
      if (before && after && before->leader == self && after->leader != self) return true;
    }
  return false;
}

mirror::BrokerParts mirror_parts(const BrokerSide::Parts& parts, ports::GroupsPort& groups) {
  io::Lane& home = parts.runtime.control_lane();
  const NodeOptions& options = parts.options;
  return {options.node_id,
          {parts.runtime, options.text("moldau.mirror.sources.dir"), options.version},
          {home, parts.peers, [&] { return &parts.follower.images().current(home); },
           options.inter_broker_listener_name, fmt::format("broker-{}-mirror", options.node_id.value)},
          parts.controller,
          groups,
          [&](io::Task done) {
            api::create_missing_topics(
                parts.controller, parts.runtime.logger(), auto_create_options(options),
                ports::broker_values(options.given, parts.follower.images().current(home), options.node_id),
                {.lane = &home}, {kConsumerOffsetsTopic}, std::move(done));
          }};
}

}  // namespace

BrokerSide::BrokerSide(Parts parts, Events events)
    : parts_(std::move(parts)),
      events_(std::move(events)),
      runtime_(parts_.runtime),
      home_(runtime_.control_lane()),
      options_(parts_.options),
      links_({home_, parts_.peers, [this] { return &parts_.follower.images().current(home_); },
              options_.inter_broker_listener_name,
              fmt::format("broker-{}-link-probe", options_.node_id.value)}),
      producer_ids_(runtime_, parts_.controller, parts_.follower.images(), options_.node_id),
      incarnation_(parts_.storage.incarnation) {
  build_partitions();
  mirrors_ = std::make_unique<mirror::Mirrors>(mirror_parts(parts_, *groups_), *partitions_);
  build_upkeep();
  build_lifecycle();
}

void BrokerSide::attach(RaftDriver& raft) {
  parts_.follower.add_subscriber(*this);
  raft.add_listener(*lifecycle_);
  raft.add_listener(former_replicas_);
  if (tier_) tier_->set_stored_metadata_end(raft.next_offset());
}

void BrokerSide::start(const std::string& cluster_id) {
  if (const Status started = tier_ ? tier_->start(cluster_id) : Status(); !started)
    return events_.on_failed(started.error());
  lifecycle_->set_cluster_id(cluster_id);
  lifecycle_->start();
}

void BrokerSide::build_partitions() {
  const int threads = static_cast<int>(options_.integer("num.recovery.threads.per.data.dir"));
  const size_t missing = options_.log_dirs.size() - parts_.storage.directories.size();
  directories_ = std::make_unique<DataDirectories>(runtime_, std::move(parts_.storage.directories), threads,
                                                   missing, std::move(parts_.storage.witness));
  for (size_t i = 0; i < directories_->roots(); ++i) {
    directories_->set_id(i, directory_id(i));
    directories_->syncs().add(runtime_, directories_->root(i).root(),
                              options_.integer("moldau.journal.bytes"));
  }
  strays_ = std::make_unique<StrayLogs>(home_, *directories_);
  std::vector<std::unique_ptr<PartitionLane>> lanes;
  for (io::Lane* lane : runtime_.lanes()) {
    lanes.push_back(std::make_unique<PartitionLane>(
        *lane, runtime_.pool(), runtime_.logger(), options_.node_id,
        parts_.open_files / runtime_.lanes().size(), TailCache::kNodeBytes / runtime_.lanes().size()));
  }
  partitions_ = std::make_unique<Partitions>(std::move(lanes));
  if (config::is_tiering_enabled(options_.given)) build_tier();
  replication_ = std::make_unique<ReplicationSide>(ReplicationSide::Parts{
      runtime_, options_, *partitions_, parts_.controller, parts_.follower.images(), parts_.peers,
      [this] { return lifecycle_->epoch(); },
      [this](io::Task done) { assignment_->checkpoint(std::move(done)); }, events_.on_leader_lost});
  repairs_ =
      std::make_unique<Repairs>(home_, *partitions_,
                                RepairPeers::Parts{parts_.follower.images(), parts_.peers, options_.node_id,
                                                   options_.inter_broker_listener_name},
                                [this] {
                                  if (ready_) lifecycle_->heartbeat_soon();
                                });
  synced_ = std::make_unique<SyncedTopics>(
      SyncedTopics::Parts{home_, runtime_.logger(), *directories_, *partitions_, options_.node_id,
                          std::bind_front(topic_options, std::cref(options_))},
      incarnation_, parts_.storage.synced.file);
  assignment_ = std::make_unique<Assignment>(Assignment::Parts{
      home_, runtime_.logger(), runtime_.random(), *directories_, *partitions_, options_.node_id,
      [this](const ClusterImage& image, std::string_view topic) { return synced_->options_of(image, topic); },
      [this](size_t root, const Error& error) { on_root_failed(root, error); }, replication_->following(),
      [this](const ClusterImage& image, const TopicPartition& id) {
        const TopicImage* topic = image.topic(id.topic_id);
        if (topic && image.metadata_version().directory_assignment)
          report_directory(id.topic_id, *topic, id.partition);
      },
      runtime_.stall_watch(),
      LogRemover::Unassigned{
          [this](const ClusterImage& image, const TopicPartition& id) {
            return former_replicas_.was_removed(image, id);
          },
          [this](const DataDirectories::Place& place, const std::string& why) { strays_->add(place, why); },
          options_.integer("log.segment.delete.delay.ms")},
      [this] {
        if (ready_) lifecycle_->heartbeat_soon();
      }});
  assignment_->moves().set_options(move_options({options_.given}, options_.log_dirs.size()));
  for (size_t i = 0; i < partitions_->lanes(); ++i) {
    PartitionHost& host = *partitions_->lane(i).host();
    host.directory_pool = [&runtime = runtime_](std::string_view directory) -> io::BlockingPool& {
      return runtime.directory_pool(directory);
    };
    host.syncs_of = [this](std::string_view directory) { return directories_->syncs().of(directory); };
    host.on_broken = [this](const TopicPartition& id, const Error& error) {
      home_.post([this, id, error] { assignment_->on_broken(id, error); });
    };
    host.on_no_room = [this](const TopicPartition& id, const Error& error) {
      home_.post([this, id, error] { assignment_->on_no_room(id, error); });
    };
    host.on_conflict = [this](const TopicPartition& id, LeaderEpoch epoch, BrokerId replica) {
      home_.post([this, id, epoch, replica] { assignment_->roles().on_conflict(id, epoch, replica); });
    };
    host.on_room = [this](const TopicPartition& id) { home_.post([this, id] { assignment_->on_room(id); }); };
  }
  disks_ = std::make_unique<BrokerDisks>(BrokerDisks::Parts{home_, parts_.disks, *directories_, *partitions_,
                                                            *assignment_, parts_.follower.images(),
                                                            options_.node_id});
  build_share_state();
  build_share_delivery();
  groups_ = std::make_unique<GroupCoordinator>(
      GroupCoordinator::Parts{runtime_, *partitions_, parts_.peers, *share_state_, options_.node_id,
                              options_.inter_broker_listener_name},
      coordinator_options(options_));
  unread_ages_ = std::make_unique<UnreadAges>(runtime_, *partitions_);
  const GroupLag::Parts lag_parts{
      runtime_,     *groups_,      *partitions_,     *unread_ages_,
      parts_.peers, *share_state_, options_.node_id, options_.inter_broker_listener_name};
  group_lag_ = std::make_unique<GroupLag>(lag_parts);
  lag_recorder_ = std::make_unique<LagRecorder>(lag_parts);
  transactions_ = std::make_unique<TransactionCoordinator>(
      TransactionCoordinator::Parts{runtime_, *partitions_, groups_->shards(), links_, producer_ids_,
                                    options_.node_id, transaction_options(options_), &parts_.controller});
  std::vector<LogDirReader::Dir> dirs;
  for (const std::string& dir : options_.log_dirs) {
    auto& [path, root] = dirs.emplace_back(absolute_path(dir));
    for (size_t i = 0; i < directories_->roots(); ++i)
      if (directories_->root(i).root() == dir) root = i;
  }
  log_dirs_ = std::make_unique<LogDirReader>(
      LogDirReader::Parts{home_, *directories_, *partitions_, *assignment_, std::move(dirs)});
}

void BrokerSide::build_tier() {
  std::vector<std::string> roots;
  for (size_t i = 0; i < directories_->roots(); ++i) roots.push_back(directories_->root(i).root());
  tier_ = std::make_unique<TierSide>(
      TierSide::Parts{runtime_, options_.given, *partitions_, parts_.controller, links_, parts_.disks.files(),
                      options_.node_id, options_.inter_broker_listener_name, std::move(roots)});
}

void BrokerSide::build_share_state() {
  const share_state::Options options = share_state_options(options_);
  share_coordinator_ =
      std::make_unique<share_state::Coordinator>(runtime_, *partitions_, options_.node_id, options);
  const auto create_topic = [this](io::Task done) {
    api::create_missing_topics(
        parts_.controller, runtime_.logger(), auto_create_options(options_),
        ports::broker_values(options_.given, parts_.follower.images().current(home_), options_.node_id),
        {.lane = &home_}, {kShareGroupStateTopic}, std::move(done));
  };
  share_state_ = std::make_unique<share_state::Client>(share_state::Client::Parts{
      runtime_, *share_coordinator_, share_coordinator_->counts(), links_, options_.node_id,
      options_.inter_broker_listener_name, options.log.commit_timeout, create_topic});
}

void BrokerSide::build_share_delivery() {
  dead_letters_ = std::make_unique<share::DeadLetterSender>(share::DeadLetterSender::Parts{
      runtime_, *partitions_, parts_.controller, parts_.follower.images(), links_, options_.given,
      options_.node_id, options_.inter_broker_listener_name});
  shares_ = std::make_unique<delivery::Shares>(
      delivery::Shares::Parts{runtime_, *partitions_, parts_.follower.images(), *share_state_, *dead_letters_,
                              options_.given, options_.node_id});
}

// The other directories go on; without the metadata log, or without any, the node can't.
void BrokerSide::on_root_failed(size_t root, const Error& error) {
  parts_.disks.set_offline(directories_->root(root).root());
  size_t failed = 0;
  std::vector<Uuid> directories;
  for (size_t i = 0; i < directories_->roots(); ++i) {
    if (!directories_->failed(i)) continue;
    ++failed;
    directories.push_back(directory_id(i));
  }
  // Below 3.7-IV2 the controller knows no directories, and would leave this broker the leader of the lost partitions.
  const ClusterImage& image = parts_.follower.replay().image();
  const bool reportable = image.empty() || image.metadata_version().directory_assignment;
  if (!reportable || failed == directories_->roots() ||
      directories_->root(root).root() == options_.metadata_log_dir)
    return events_.on_failed(error);
  lifecycle_->set_offline_dirs(std::move(directories));
}

// True: that is a change.
bool BrokerSide::cordon_directories(const config::BrokerValues& values) {
  const std::string list(text_of(kCordonedLogDirs, values));
  const auto entries = config::split_list(list);
  const auto plain = [](std::string_view path) {
    return (std::filesystem::absolute(path) / "").lexically_normal();
  };
  std::vector<Uuid> cordoned;
  bool changed = false;
  for (size_t i = 0; i < directories_->roots(); ++i) {
    const bool is_listed = std::ranges::any_of(entries, [&](std::string_view entry) {
      return entry == "*" || (!entry.empty() && plain(entry) == plain(directories_->root(i).root()));
    });
    changed |= directories_->set_cordoned(i, is_listed);
    if (is_listed) cordoned.push_back(directory_id(i));
  }
  lifecycle_->set_cordoned_dirs(std::move(cordoned));
  return changed;
}

void BrokerSide::build_upkeep() {
  checkpoints_ = std::make_unique<CheckpointSchedule>(
      home_, *partitions_, assignment_->checkpoints(),
      CheckpointIntervals{options_.integer("log.initial.task.delay.ms"),
                          options_.integer("log.flush.offset.checkpoint.interval.ms"),
                          options_.integer("log.flush.start.offset.checkpoint.interval.ms"),
                          options_.integer("replica.high.watermark.checkpoint.interval.ms")});
  retention_ =
      std::make_unique<LogRetention>(home_, *partitions_,
                                     LogRetentionOptions{options_.integer("log.initial.task.delay.ms"),
                                                         options_.integer("log.retention.check.interval.ms")},
                                     options_.log_dirs);
  cleaner_ = std::make_unique<LogCleaner>(
      LogCleaner::Parts{home_, runtime_.logger(), runtime_.random(), *partitions_,
                        [this] { assignment_->checkpoint([] {}); },
                        [this](const TopicPartition& id) { return assignment_->moves().is_moving(id); }},
      cleaner_options({options_.given}));
  parts_.disks.stalls().add_listener([this, &stalls = parts_.disks.stalls()] {
    cleaner_->set_stalled({stalls.directories(), stalls.lanes()});
  });
}

void BrokerSide::build_lifecycle() {
  BrokerLifecycleOptions lifecycle;
  lifecycle.id = options_.node_id;
  lifecycle.incarnation = incarnation_;
  lifecycle.listeners = registered_listeners(options_, parts_.bound);
  lifecycle.has_tiered_store = tier_ != nullptr;
  lifecycle.defaults = options_.defaults_wish();
  lifecycle.rack = options_.rack;
  for (size_t i = 0; i < directories_->roots(); ++i) lifecycle.log_dirs.push_back(directory_id(i));
  lifecycle.previous_epoch = assignment_->verdicts().previous_epoch();
  if (SyncedClaim& synced = parts_.storage.synced; assignment_->verdicts().claim_synced(synced.replicas)) {
    lifecycle.synced_topics = std::move(synced.replicas);
    lifecycle.synced_incarnations = synced.file.incarnations;
  }
  lifecycle.heartbeat_interval = from_ms(options_.integer("broker.heartbeat.interval.ms"));
  lifecycle.session_timeout = from_ms(options_.integer("broker.session.timeout.ms"));
  lifecycle.registration_timeout = from_ms(options_.integer("initial.broker.registration.timeout.ms"));
  cut_off_ = std::make_unique<CutOffWatch>(
      CutOffWatch::Parts{home_, runtime_.logger(), *partitions_, parts_.follower.images(),
                         replication_->silent_leaders(), options_.node_id, lifecycle.heartbeat_interval,
                         lifecycle.session_timeout, [this] { parts_.disks.stalls().on_leaders_moved(); }});
  if (!options_.boolean("broker.degradation.detection.enable")) cut_off_->stop();
  lifecycle_ = std::make_unique<BrokerLifecycleDriver>(runtime_, parts_.controller, parts_.follower,
                                                       std::move(lifecycle),
                                                       [this](BrokerState state) { on_state(state); });
  lifecycle_->set_config_arguments(options_.config_arguments);
  cordon_directories({options_.given});
  lifecycle_->set_log_end_source([this](protocol::BrokerHeartbeatRequest& heartbeat) {
    report_node(heartbeat);
    repairs_->add_to(heartbeat);
    return assignment_->roles().add_to(heartbeat);
  });
  lifecycle_->on_registered([this](bool claim_refused) {
    assignment_->verdicts().on_registered(claim_refused);
    has_response_ = true;
    if (first_image_) home_.post(std::exchange(first_image_, nullptr));
  });
  parts_.disks.stalls().add_listener([this] {
    if (ready_) lifecycle_->heartbeat_soon();
  });
  await_clock_comparison(*partitions_);
  lifecycle_->on_heartbeat([this](const auto& response) {
    compare_clocks(*partitions_, response);
    cut_off_->on_heartbeat(response);
    replication_->set_slow_broker(BrokerId(response.slow_broker_id));
  });
  slowness_ =
      std::make_unique<SlownessReports>(runtime_, *partitions_, replication_->silent_leaders(), [this] {
        if (ready_) lifecycle_->heartbeat_soon();
      });
  slowness_->set_threshold(stall_threshold({options_.given}));
  drain_ = std::make_unique<SlackDrain>(home_, *partitions_, options_.node_id);
  reports_ = std::make_unique<DirectoryReports>(runtime_, parts_.controller, options_.node_id,
                                                [this] { return lifecycle_->epoch(); });
}

void BrokerSide::on_disk_checked(const io::DiskReserve& disk) {
  if (disks_->on_checked(disk) && ready_) lifecycle_->heartbeat_soon();
  // The quorum may be waiting for this disk.
  if (disk.blocks_metadata() || (disk.is_full() && disk.directory() == options_.metadata_log_dir))
    lifecycle_->restart_registration_timeout();
}

void BrokerSide::report_node(protocol::BrokerHeartbeatRequest& heartbeat) {
  const ClusterImage& image = parts_.follower.images().current(home_);
  const ControllerRegistration* controller =
      image.controllers().find(parts_.storage.raft->announced_leader().leader);
  if (controller && runs_moldau(controller->features)) {
    heartbeat.disks = disks_->usage();
    heartbeat.stalled_ms = to_ms(parts_.disks.stalls().longest());
    heartbeat.stall_holds_requests = heartbeat.stalled_ms > 0 && parts_.disks.stalls().holds_requests();
    slowness_->add_to(heartbeat);
    auto silent = replication_->silent_leaders().overdue(home_.clock().now());
    if (options_.boolean("broker.degradation.detection.enable")) silent.merge(links_.review());
    for (const auto& [leader, late] : silent) heartbeat.silent_leaders.push_back({leader.value, to_ms(late)});
    for (const BrokerId leader : replication_->silent_leaders().reached(home_.clock().now()))
      heartbeat.reached_leaders.push_back(leader.value);
  } else if (!heartbeat.want_shut_down && options_.boolean("broker.degradation.detection.enable") &&
             should_fence_itself(image, options_.node_id,
                                 static_cast<int32_t>(options_.integer("min.insync.replicas")),
                                 parts_.disks.stalls().longest_of_lanes())) {
    runtime_.logger().limited(io::Level::kWarn, "server",
                              "asking to be fenced: " + parts_.disks.stalls().describe());
    heartbeat.want_fence = true;
  }
  // It is also sent to a controller that is not registered, because without a comparison the broker trusts its own clock.
  if (!controller || runs_moldau(controller->features)) heartbeat.clock_ms = home_.clock().wall_ms();
  // A broker that cannot follow the metadata log would not learn that it has been elected.
  if (!heartbeat.want_shut_down && !options_.is_only_voter() &&
      parts_.disks.metadata_blocked_for() >= from_ms(options_.integer("broker.session.timeout.ms")))
    heartbeat.want_fence = true;
}

Uuid BrokerSide::directory_id(size_t root) const {
  return parts_.storage.identity.directory_ids.at(directories_->root(root).root());
}

// Of one directory, too: on a new disk it has another id than the one that its replicas are written down with, and who has no
// replica in a directory that is online can't lead.
void BrokerSide::report_directories(const ClusterImage& image, const ClusterDelta& delta) {
  if (!image.metadata_version().directory_assignment) return;
  const auto report_all = [&](const Uuid& id, const TopicImage& topic) {
    topic.partitions.for_each(
        [&](PartitionId partition, const PartitionRegistration&) { report_directory(id, topic, partition); });
  };
  if (!delta.before->empty() && !delta.before->metadata_version().directory_assignment)
    return image.topics().for_each(report_all);
  for (const auto& [id, change] : delta.topics) {
    const TopicImage* topic = image.topic(id);
    if (!topic) continue;
    if (change.kind != TopicChange::Kind::kChanged)
      report_all(id, *topic);
    else if (!is_planted(PlantedBug::kDropsDirectoryReport))
      for (const PartitionId partition : change.partitions) report_directory(id, *topic, partition);
  }
}

void BrokerSide::report_directory(const Uuid& topic_id, const TopicImage& topic, PartitionId partition) {
  const TopicPartition id{topic_id, partition};
  const PartitionRegistration* registration = topic.partition(partition);
  if (registration && assignment_->is_lost(id)) {
    // A move that was announced and then failed: the controller must not take the replica for online.
    const auto assigned = directories_->root_of(registration->directory_of(options_.node_id));
    if (assigned && !directories_->failed(*assigned)) return reports_->report(id, kLostDirectory);
  }
  const auto root = assignment_->root_of(id);
  if (!registration || !root || !registration->replicas.contains(options_.node_id) ||
      assignment_->roles().stands_in_for_absent_disk(id))
    return reports_->forget(id);
  const Uuid own = directory_id(*root);
  if (registration->directory_of(options_.node_id) == own)
    reports_->forget(id);
  else
    reports_->report(id, own);
}

void BrokerSide::on_state(BrokerState state) {
  if (state == BrokerState::kRecovery) events_.on_caught_up();
  if (state == BrokerState::kRunning) assignment_->verdicts().on_unfenced(lifecycle_->epoch());
  // The response to the heartbeat may come before the image in which this broker is unfenced.
  if (state == BrokerState::kRunning)
    return parts_.follower.when_published(parts_.follower.replay().image().end().offset, [this] {
      if (!stopping_) events_.on_running();
    });
  if (state != BrokerState::kShuttingDown) return;
  if (stopping_) return events_.on_may_stop();
  events_.on_failed({ErrorCode::kBrokerNotAvailable,
                     "the broker could not register with the controller in time; see the lines above"});
}

// The first image that has this very process registered has all its partitions. One before may lack some that it has logs
// of, which would pass for strays: a node that follows the metadata log gets there in steps.
void BrokerSide::apply(ImageChange change, io::Task done) {
  const BrokerRegistration* registered = change.image->broker(options_.node_id);
  const bool is_own = registered && registered->incarnation == incarnation_;
  if (is_own && std::exchange(own_epoch_, registered->epoch) != registered->epoch)
    replication_->following().fetchers->set_broker_epoch(own_epoch_);
  if (follows_ && registered && registered->epoch > own_epoch_ && lifecycle_->yields_to(*registered))
    return events_.on_failed(
        {ErrorCode::kStaleBrokerEpoch, fmt::format("another process has registered as broker {}, so this one "
                                                   "stops. Do not start it again while the other one runs",
                                                   options_.node_id.value)});
  if (!follows_) {
    if (!is_own) return done();
    if (!has_response_) {  // whether the controller has accepted the claim decides the logs' statuses
      first_image_ = [this, change, done = std::move(done)]() mutable {
        if (!stopping_) apply(std::move(change), std::move(done));
      };
      return;
    }
    follows_ = true;
    change.delta = std::make_shared<const ClusterDelta>(
        ClusterDelta::between(std::make_shared<const ClusterImage>(), *change.image));
  }
  if (std::ranges::any_of(change.delta->configs, bears_on_brokers)) {
    const config::BrokerValues values = ports::broker_values(options_.given, *change.image, options_.node_id);
    cleaner_->set_options(cleaner_options(values));
    slowness_->set_threshold(stall_threshold(values));
    if (cordon_directories(values)) lifecycle_->heartbeat_soon();
    assignment_->moves().set_options(move_options(values, options_.log_dirs.size()));
    const auto threads = config::parse_integer(text_of("num.recovery.threads.per.data.dir", values));
    directories_->set_recovery_threads(static_cast<int>(threads.value_or(1)));
  }
  if (!change.delta->brokers.empty()) directories_->syncs().apply(*change.image);
  if (DiskStalls& stalls = parts_.disks.stalls();
      stalls.longest() > Duration(0) && ends_a_leadership(change, options_.node_id))
    stalls.on_leaders_moved();
  applied_.on_image(change, *directories_);
  if (tier_) tier_->apply(change.image, change.delta);
  replication_->apply(*change.image, *change.delta);
  synced_->begin_image(change.image, *change.delta);
  assignment_->apply(change.image, change.delta, [this, change, done = std::move(done)]() mutable {
    synced_->end_image();
    report_directories(*change.image, *change.delta);
    if (ready_ && assignment_->roles().log_ends().has_unsent()) lifecycle_->heartbeat_soon();
    drain_->on_image(*change.image);
    mirrors_->apply(*change.image, *change.delta);
    share_coordinator_->apply(change);
    share_state_->apply(change);
    transactions_->apply(change);
    events_.on_applied(change);
    groups_->apply(change, [this, image = change.image, done = std::move(done)]() mutable {
      done();
      if (!std::exchange(ready_, true)) get_ready(*image);
    });
  });
}

// The logs are loaded now. A replica that has lost records would be elected with the unfencing, and the others cut theirs.
void BrokerSide::get_ready(const ClusterImage& image) {
  std::map<TopicPartition, Uuid> lost;
  for (const TopicPartition& id : assignment_->verdicts().unreported()) {
    const auto root = assignment_->root_of(id);
    if (image.metadata_version().directory_assignment) lost[id] = root ? directory_id(*root) : kLostDirectory;
  }
  reports_->report_lost(std::move(lost), [this] {
    if (stopping_) return;
    assignment_->verdicts().settle([this](bool refuted) {
      if (stopping_) return;
      if (refuted) {
        assignment_->roles().on_claim_withdrawn();
        incarnation_ = runtime_.random().uuid();
        synced_->set_incarnation(incarnation_);
        lifecycle_->register_as_unclean(incarnation_);
      }
      lifecycle_->set_ready();
    });
  });
}

void BrokerSide::start_upkeep() {
  lag_recorder_->start();
  checkpoints_->start();
  retention_->start();
  cleaner_->start();
  replication_->start();
  const auto upkeep = from_ms(options_.integer("producer.id.expiration.check.interval.ms"));
  for (size_t i = 0; i < partitions_->lanes(); ++i) {
    PartitionLane& lane = partitions_->lane(i);
    lane.lane().run([&lane, upkeep] { lane.start_upkeep(upkeep); });
  }
}

// ---- the end

void BrokerSide::begin_shutdown() {
  stopping_ = true;
  offline_before_stop_ = directories_->offline();
  const auto shut_down = [this] {
    assignment_->roles().begin_shutdown();
    lifecycle_->begin_shutdown();
  };
  if (lifecycle_->state() != BrokerState::kRunning) return shut_down();
  drain_->start(parts_.follower.images().current(home_), shut_down);
}

void BrokerSide::stop_upkeep() {
  links_.close();
  mirrors_->close();
  checkpoints_->stop();
  retention_->stop();
  cleaner_->stop();
  replication_->stop();
  repairs_->stop();
  cut_off_->stop();
}

void BrokerSide::close(std::function<void(const Status&)> done) {
  synced_->stop();
  if (!tier_) return close_logs(std::move(done));
  tier_->close([this, done = std::move(done)] { close_logs(done); });
}

void BrokerSide::close_logs(std::function<void(const Status&)> done) {
  group_lag_->close();
  lag_recorder_->close();
  // Each lane runs these before the tasks of the next step.
  unread_ages_->close();
  shares_->close();
  dead_letters_->close();
  share_state_->close([] {});
  share_coordinator_->close([] {});
  transactions_->close([this, done = std::move(done)] {
    groups_->close([this, done] {
      assignment_->close(lifecycle_->epoch().value, [this, done](Status closed) {
        if (closed && directories_->offline() > offline_before_stop_)
          closed =
              fail(ErrorCode::kKafkaStorageError, "a log directory has failed, so its logs are not flushed");
        if (!closed) runtime_.logger().error("log", "the stop is not clean: " + closed.error().message);
        done(closed);
      });
    });
  });
}

}  // namespace moldau::server
