#include "sim/cluster/cluster_world.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdio>

#include "base/assert.h"
#include "metadata/bootstrap_records.h"
#include "raft/driver/raft_directory.h"
#include "raft/driver/snapshot_store.h"
#include "server/format/format_storage.h"

namespace moldau::sim {
namespace {

std::string name_of_node(int id) {
  return "node" + std::to_string(id);
}

config::Properties properties_of(int id, bool controller, bool broker, const std::string& voters,
                                 const ClusterPlan& plan) {
  const std::string host = name_of_node(id);
  config::Properties properties = single_node_properties(host);
  properties["node.id"] = std::to_string(id);
  properties["controller.quorum.voters"] = voters;
  properties["process.roles"] = !broker ? "controller" : controller ? "broker,controller" : "broker";
  const std::string clients = "PLAINTEXT://" + host + ":9092", others = "CONTROLLER://" + host + ":9093";
  properties["listeners"] = !broker ? others : controller ? clients + "," + others : clients;
  properties["broker.session.timeout.ms"] = "2000";
  properties["broker.heartbeat.interval.ms"] = "400";
  properties["controller.quorum.election.timeout.ms"] = "500";
  properties["controller.quorum.fetch.timeout.ms"] = "1000";
  properties["controller.quorum.election.backoff.max.ms"] = "300";
  properties["controller.quorum.request.timeout.ms"] = "1000";
  properties["request.timeout.ms"] = std::to_string(3000);
  properties["replica.lag.time.max.ms"] = "1500";
  properties["replica.fetch.wait.max.ms"] = "300";
  properties["replica.fetch.backoff.ms"] = "100";
  properties["replica.socket.timeout.ms"] = "1500";
  properties["controller.socket.timeout.ms"] = "1500";
  properties["leader.imbalance.check.interval.seconds"] = "5";
  properties["offsets.topic.num.partitions"] = "2";
  properties["offsets.topic.replication.factor"] = "3";
  properties["transaction.state.log.num.partitions"] = "2";
  properties["transaction.state.log.replication.factor"] = "3";
  properties["transaction.state.log.min.isr"] = std::to_string(plan.min_isr);
  properties["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = "1000";
  properties["group.initial.rebalance.delay.ms"] = "300";
  properties["log.message.timestamp.after.max.ms"] = std::to_string(INT64_MAX);  // clocks differ by hours
  properties["min.insync.replicas"] = std::to_string(plan.min_isr);
  properties["metadata.log.max.record.bytes.between.snapshots"] = std::to_string(plan.snapshot_every_bytes);
  properties["log.dirs"] = fmt::to_string(fmt::join(plan.log_dirs(), ","));
  if (plan.disk_stalls) properties["metadata.log.dir"] = plan.metadata_dir();
  if (plan.mirror) properties["moldau.mirror.sources.dir"] = "/mirrors";
  if (plan.registry)
    properties["moldau.schema.registry.listener"] = fmt::format("PLAINTEXT://{}:{}", host, kRegistryPort);
  if (plan.racks) properties["broker.rack"] = "rack" + std::to_string(id % 3);
  if (plan.under_replicated) properties["enable.under.replicated.topic.creation"] = "true";
  if (plan.snapshot_every_bytes < 100'000) {
    properties["internal.metadata.log.segment.bytes"] = "4096";
    properties["metadata.max.retention.bytes"] = "8000";
  }
  if (plan.peril == DiskPeril::kFlushed) properties["log.flush.interval.messages"] = "1";
  properties["moldau.defaults"] = plan.moldau_defaults ? "moldau" : "kafka";
  if (plan.moldau_defaults) {
    properties.erase("min.insync.replicas");
    properties.erase("log.flush.interval.messages");
    // A topic that is created while brokers are down has fewer replicas, so it needs disks that lose nothing.
    if ((plan.peril == DiskPeril::kNone || plan.peril == DiskPeril::kFlushed) && !plan.damage &&
        plan.victim == 0 && !plan.recovery && !plan.half_dead)
      for (const char* key : {"offsets.topic.replication.factor", "transaction.state.log.replication.factor",
                              "transaction.state.log.min.isr"})
        properties.erase(key);
  }
  for (const auto& [key, value] : plan.node_configs) properties[key] = value;
  return properties;
}

void write_source_file(io::FileSystem& disk) {
  const bool written = disk.create_directories("/mirrors") && disk.sync_dir("/") &&
                       disk.replace(fmt::format("/mirrors/{}.properties", kMirrorSource),
                                    as_bytes(fmt::format("bootstrap.servers={}", kMirrorSource)));
  ASSERT(written, "an empty disk");
}

WorldOptions world_options_of(uint64_t seed, const ClusterPlan& plan) {
  WorldOptions options{.seed = seed};
  options.network.name_lookups = plan.name_faults;
  if (!plan.fragmented_writes) options.network.fragment_percent = 0;
  return options;
}

}  // namespace

ClusterWorld::ClusterWorld(uint64_t seed, const ClusterPlan& plan, bool print_log)
    : plan_(plan),
      print_log_(print_log),
      hooks_(seed, plan.tiny_limit_percent, rare_),
      invariants_(
          report_, rare_,
          {[this](BrokerId broker) { return could_report(broker); }, plan.peril == DiskPeril::kAnyLoss},
          plan.victim > 0 ? BrokerId(plan.victim) : kNoBroker),
      world_(world_options_of(seed, plan)) {
  world_.on_log(std::bind_front(&ClusterWorld::on_log, this));
  std::string voters;
  for (int id = 1; id <= 3; ++id)
    voters += (id > 1 ? "," : "") + std::to_string(id) + "@" + name_of_node(id) + ":9093";
  const int last = plan_.first_broker() + plan_.brokers - 1;
  nodes_.reserve(static_cast<size_t>(last));
  for (int id = 1; id <= 3; ++id) add(id, true, plan_.combined, voters);
  for (int id = 4; id <= last; ++id) add(id, false, true, voters);
  client_ = &world_.add_node("client", {}, {.lanes = 1});
  world_.after_each_event_of([this](SimNode& machine) { after_event(machine); });
}

void ClusterWorld::on_log(SimNode& machine, io::Level level, std::string_view component,
                          std::string_view line) {
  const auto id = ids_.find(&machine);
  if (on_error && level >= io::Level::kError && id != ids_.end()) on_error(*by_id(id->second), line);
  if (!print_log_) return;
  fmt::print("{:.6f} {}{} {}: {}\n", static_cast<double>(world_.now().time_since_epoch().count()) / 1e9,
             machine.name(), std::ranges::count(replaced_, &machine) > 0 ? "(old)" : "", component, line);
}

void ClusterWorld::note(std::string_view event, std::string_view details) {
  rare_.met(event);
  on_log(*client_, io::Level::kInfo, event, details);
}

void ClusterWorld::after_event(SimNode& machine) {
  const auto id = ids_.find(&machine);
  if (id == ids_.end()) return;
  Node& node = *by_id(id->second);
  const NodeProcess& process = machine.process<NodeProcess>();
  if (node.machine != &machine) return invariants_.look_at_replaced(machine, process.inside());
  node.served_on_mount = process.is_running() ? machine.disk().mounts() : -1;
  if (process.is_running()) node.refusals = 0;
  if (node.id != plan_.victim)
    latest_wall_ms_ = std::max(latest_wall_ms_, machine.runtime().clock().wall_ms());
  invariants_.look(node.id, machine, process.inside(), world_.now());
}

void ClusterWorld::add_machine(Node& node) {
  NodeOptions machine;
  machine.lanes = plan_.lanes;
  machine.isolation = plan_.isolation;
  if (plan_.clock_faults) {
    machine.clock_drift_ppm = world_.faults().between(-1000, 1000);
    machine.wall_offset_ms = world_.faults().between(-3'600'000, 3'600'000);
  }
  node.machine = &world_.add_node(
      name_of_node(node.id),
      [properties = node.properties](io::Runtime& runtime) {
        return std::make_unique<NodeProcess>(runtime, properties, kSimulatedClusterId);
      },
      machine);
  ids_[node.machine] = node.id;
  if (plan_.mirror) write_source_file(node.machine->disk());
}

void ClusterWorld::add(int id, bool controller, bool broker, const std::string& voters) {
  Node& node = nodes_.emplace_back();
  node.id = id;
  node.is_broker = broker;
  node.is_controller = controller;
  node.properties = properties_of(id, controller, broker, voters, plan_);
  add_machine(node);
  if (plan_.eligible_leaders || !controller) return;
  // Formatted before its first start, without what a new cluster would have by itself.
  world_.crash(*node.machine, Crash::kPowerLoss);
  format(*node.machine, node.properties);
  world_.start(*node.machine);
}

void ClusterWorld::format(SimNode& machine, const config::Properties& properties) const {
  const auto options = server::parse_node_options(properties);
  ASSERT(options.has_value(), "the simulation's own configuration is right");
  struct Dice final : io::Random {
    explicit Dice(uint64_t seed) : prng(seed, "format") {}
    uint64_t next() override { return prng.next(); }
    Prng prng;
  } dice(static_cast<uint64_t>(machine.host()));
  constexpr WallMs kNow = 1'767'225'600'000;
  ASSERT(server::format_storage(machine.disk(), dice, *options, {.cluster_id = kSimulatedClusterId}, kNow)
             .has_value(),
         "an empty disk");
  const RecordBuffer records = default_bootstrap_records();
  SnapshotWriter writer(machine.disk(), raft_directory(options->metadata_log_dir), kBootstrapSnapshot, {},
                        kNow, kNow);
  const std::vector<Bytes> batch{records[0]};  // metadata.version: all other features are at level 0
  ASSERT(writer.add(batch).has_value() && writer.finish().has_value(), "an empty disk");
}

ClusterWorld::Node* ClusterWorld::by_host(std::string_view host) {
  const auto at = std::ranges::find_if(nodes_, [&](const Node& n) { return n.machine->name() == host; });
  return at == nodes_.end() ? nullptr : &*at;
}

ClusterWorld::Node* ClusterWorld::by_id(int id) {
  const auto at = std::ranges::find(nodes_, id, &Node::id);
  return at == nodes_.end() ? nullptr : &*at;
}

std::vector<io::Endpoint> ClusterWorld::brokers() const {
  std::vector<io::Endpoint> all;
  for (const Node& node : nodes_)
    if (node.is_broker) all.push_back({node.machine->name(), 9092});
  return all;
}

void ClusterWorld::crash(Node& node, Crash how) {
  const bool loses =
      how == Crash::kPowerLoss ? plan_.peril != DiskPeril::kFlushed : plan_.peril == DiskPeril::kOneLossy;
  if (loses && node.is_broker) invariants_.lost_power(node.id);
  if (how == Crash::kPowerLoss) node.must_lose_power = false;
  node.has_crashed = true;
  world_.crash(*node.machine, how);
}

void ClusterWorld::wipe(Node& node) {
  ASSERT(!node.is_controller || node.id == plan_.victim, "a voter must not forget its votes");
  crash(node, Crash::kPowerLoss);
  invariants_.lost_disk(node.id);
  ++node.lost_disks;
  for (const std::string& directory : plan_.all_dirs()) node.machine->disk().erase(directory);
}

void ClusterWorld::stop_cleanly(Node& node) {
  if (!node.running()) return;
  SimNode& machine = *node.machine;
  const uint64_t incarnation = machine.runtime().incarnation();
  ill(node, std::chrono::seconds(5));
  machine.post([&machine] { machine.process<NodeProcess>().stop(); });
  until(
      [&] {
        return !node.running() || machine.runtime().incarnation() != incarnation ||
               node.process().has_stopped() || node.process().failure();
      },
      std::chrono::seconds(4));
  bury();
  if (node.running()) crash(node, Crash::kProcessKill);
}

void ClusterWorld::replace_machine(Node& node) {
  ASSERT(node.id == plan_.victim, "the ledgers know one process of each other node");
  replaced_.push_back(node.machine);
  add_machine(node);
}

void ClusterWorld::kill_replaced_processes() {
  for (SimNode* machine : replaced_) world_.crash(*machine, Crash::kProcessKill);
}

// It serves, the controller counts it as alive, and no fault delays it.
bool ClusterWorld::could_report(BrokerId broker) {
  const BrokerRegistration* registered = invariants_.image()->broker(broker);
  return registered && !registered->fenced &&
         was_well({by_id(broker.value)->machine->name(), 9092}, Duration(0));
}

void ClusterWorld::start(Node& node) {
  if (node.running() || world_.now() < node.down_until) return;
  node.machine->disk().clear_faults();
  node.machine->disk().set_capacity(int64_t{1} << 40);
  if (std::exchange(node.may_give_up, false)) node.served_on_mount = -1;  // a disk error spoils the witness
  if (node.must_lose_power) crash(node, Crash::kPowerLoss);
  ill(node, std::chrono::milliseconds(1));
  if (before_start) before_start(node);
  node.served_on_mount = -1;
  world_.start(*node.machine);
}

void ClusterWorld::bury() {
  for (SimNode* machine : replaced_) {
    if (!machine->running() || !machine->process<NodeProcess>().failure()) continue;
    note("victim: a replaced process gave up", machine->process<NodeProcess>().failure()->message);
    world_.crash(*machine, Crash::kProcessKill);
  }
  for (Node& node : nodes_) {
    if (!node.running()) continue;
    std::optional<Error> failure = node.process().failure();
    // With another cluster id, it says so at once, and exits only after its registration has timed out.
    if (const RaftDriver* raft = node.process().inside().raft;
        node.has_harmed_identity && raft && !raft->refused_by().empty())
      failure = Error{ErrorCode::kInconsistentClusterId, raft->refused_by()};
    if (!failure) continue;
    if (node.id == plan_.victim)
      note("victim: it gave up", failure->message);
    else if (node.may_give_up)
      rare_.met("a node gave up");
    else
      report_.violate("liveness", fmt::format("node {} gave up: {}", node.id, failure->message));
    if (!node.process().is_running()) ++node.refusals;
    crash(node, node.must_lose_power ? Crash::kPowerLoss : Crash::kProcessKill);
    if (node.id != plan_.victim || node.refusals < 2) continue;
    note("victim: it is wiped", "it refuses to start");
    node.refusals = 0, node.has_harmed_identity = false;
    wipe(node);
  }
}

void ClusterWorld::revive() {
  bury();
  for (Node& node : nodes_) start(node);
}

bool ClusterWorld::was_well(const io::Endpoint& at, Duration how_long) {
  Node* node = by_host(at.host);
  if (!node || node->ill || node->id == plan_.victim || !node->running() || !node->process().is_running())
    return false;
  return node->ill_until + how_long <= world_.now();
}

std::vector<PartitionName> ClusterWorld::awaiting_operator() {
  const ClusterImage& image = *invariants_.image();
  for (const Node& node : nodes_)
    if (node.is_broker && (!node.running() || !node.process().is_running() ||
                           node.stands_still_until > world_.now() || image.broker(BrokerId(node.id))->fenced))
      broker_missed_at_ = world_.now();
  // One delayed heartbeat can unfence a broker that is still cut off. The election would give up its records.
  if (!broker_missed_at_) broker_missed_at_ = world_.now();
  if (world_.now() - *broker_missed_at_ < std::chrono::seconds(3)) return {};
  std::vector<PartitionName> names;
  for (const auto& [id, ledger] : invariants_.partitions()) {
    const PartitionRegistration* p = image.partition(id);
    if (!p) continue;
    // A log that a power loss has only shortened needs no operator. One that was created again, and is still empty, does.
    const auto has_nothing = [&](int32_t broker) {
      if (broker < 0) return false;
      const Uuid directory = p->directory_of(BrokerId(broker));
      const bool is_online = image.broker(BrokerId(broker))->has_online_dir(directory);
      const auto sight = ledger.replicas().find(BrokerId(broker));
      const bool was_deleted = sight != ledger.replicas().end() && sight->second.may_be_deleted;
      if (!is_online) return was_deleted || directory != kLostDirectory;
      // The topic may have been created while the broker was down, and assigned to the disk that it had lost.
      const bool may_be_on_lost_disk = by_id(broker)->lost_disks > 0 && ledger.committed_end() == 0;
      const bool may_be_half_copied =
          (by_id(broker)->lost_disks > 0 || was_deleted) && !p->is_clean_member(BrokerId(broker)) &&
          std::cmp_less_equal(p->isr.size() + p->elr.size(), std::max<int>(p->slack, 1));
      return may_be_on_lost_disk || may_be_half_copied || (was_deleted && sight->second.log_end == 0);
    };
    // A conflict is false unless an election has lost records.
    if (p->has_leader() ? !p->in_conflict.empty() && ledger.has_lost_records()
                        : std::ranges::count_if(p->replicas.raw(), has_nothing) >= plan_.min_isr)
      names.push_back({image.topic(id.topic_id)->name, id.partition.value});
  }
  return names;
}

bool ClusterWorld::is_settled() {
  for (Node& node : nodes_)
    if (!node.running() || !node.process().is_running()) return false;
  const ClusterImage* image = invariants_.image();
  if (!image) return false;
  for (const auto& [id, ledger] : invariants_.partitions()) {
    const PartitionRegistration* p = image->partition(id);
    if (!p) continue;
    if (p->is_reassigning() || p->isr.size() != p->replicas.size() || !p->has_leader()) return false;
    const auto at = ledger.replicas().find(p->leader);
    if (at == ledger.replicas().end() || !at->second.leads || at->second.epoch != p->leader_epoch.value)
      return false;
  }
  return true;
}

}  // namespace moldau::sim
