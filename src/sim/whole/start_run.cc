#include "sim/whole/start_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <memory>
#include <set>

#include "base/assert.h"
#include "log/state/checkpoint_files.h"
#include "server/format/format_storage.h"
#include "sim/cluster/node_process.h"
#include "sim/invariants/image_ledger.h"
#include "sim/invariants/quorum_ledger.h"
#include "sim/invariants/rare_events.h"
#include "sim/whole/start_plan.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

// What a node's line has to have that stays out, or waits: what it misses, or what disagrees and the way out.
constexpr const char* kReasons[] = {"waits for",
                                    "belongs to cluster",
                                    "was formatted for cluster",
                                    "moldau storage",
                                    "Format the node's directories",
                                    "refuses to vote:",
                                    "refuses to send the metadata log:",
                                    "not registered:"};
// Lines that say that something worth meeting has happened.
constexpr std::pair<const char*, const char*> kTold[] = {
    {"writing the bootstrap records", "a cluster began"},
    {"aborting the metadata transaction", "a beginning was cut off"},
    {"found the cluster id", "an id was found in the log"},
    {"votes only after every other voter", "a fresh voter waited for the others"},
    {"belongs to cluster", "a node of another cluster was refused"},
    {"was formatted for cluster", "two voters disagreed"},
    {"at the quorum's leader, and wrote it", "the log doesn't have the id"},
    {"no response from", "a voter said whom it misses"},
    {"but meta.properties is still there", "a voter lost only its metadata log"},
};

using ms = std::chrono::milliseconds;

struct Dice final : io::Random {
  explicit Dice(uint64_t seed) : prng(seed, "format") {}
  uint64_t next() override { return prng.next(); }
  Prng prng;
};

class StartRun {
 public:
  explicit StartRun(const ClusterRunOptions& options)
      : world_({.seed = options.seed}),
        dice_(world_.faults()),
        plan_(draw_start_plan(world_.workload())),
        quorum_(report_, rare_, std::chrono::seconds(2)),
        images_(report_, rare_) {
    if (options.print_trace)
      world_.trace().set_sink([](std::string_view line) { std::puts(std::string(line).c_str()); });
    world_.on_log([this, print = options.print_log](SimNode& machine, io::Level, std::string_view component,
                                                    std::string_view line) {
      if (print)
        std::fputs(fmt::format("{:.6f} {} {}: {}\n",
                               static_cast<double>(world_.now().time_since_epoch().count()) / 1e9,
                               machine.name(), component, line)
                       .c_str(),
                   stdout);
      said(machine, line);
    });
  }

  ClusterRunResult run() {
    rare_.met("mixture: " + plan_.mixture + (plan_.dynamic ? ", dynamic" : ""));
    for (const StartNode& node : plan_.nodes) add(node);
    world_.after_each_event_of([this](SimNode& machine) { look(machine); });
    misbehave(plan_.faulty);
    settle();
    if (plan_.wipes && report_.clean()) {
      wipe_all_but_one();
      misbehave(ms(dice_.below(6000)));
      settle();
    }
    ClusterRunResult result;
    result.trace_hash = world_.trace().hash();
    result.events = events_;
    result.virtual_seconds = std::chrono::duration<double>(world_.now().time_since_epoch()).count();
    result.violations = report_.violations();
    result.rare = rare_.counts();
    result.plan = plan_.text();
    return result;
  }

 private:
  struct Node {
    StartNode given;
    SimNode* machine = nullptr;
    int wipes = 0;
    Offset log_end{-1};     // of its metadata log, when all was well
    Instant reason_at{};    // when it last said why it waits, or stays out
    std::string last_said;  // that
    std::string apart;      // what it has said of nodes of other clusters since its start
    NodeProcess& process() { return machine->process<NodeProcess>(); }
    bool is_running() { return machine->running() && process().is_running() && !process().failure(); }
  };

  static std::string name_of(int id) { return "node" + std::to_string(id); }
  config::Properties properties_of(const StartNode& node) const;
  void add(const StartNode& given);
  void format(SimNode& machine, const StartNode& given);
  void said(SimNode& machine, std::string_view line);
  void look(SimNode& machine);
  void check_directories(Node& node);
  bool runs_apart(Node& node) const;
  bool is_at_rest(Node& node) const;
  void misbehave(Duration how_long);
  void strike();
  void crash(Node& node, Crash how);
  void start_later(Node& node);
  void start(Node& node);
  void restart_those_that_gave_up();
  void settle();
  void wipe_all_but_one();

  SimWorld world_;
  Prng& dice_;
  StartPlan plan_;
  InvariantReport report_;
  RareEvents rare_;
  QuorumLedger quorum_;
  ImageLedger images_;
  std::vector<std::unique_ptr<Node>> nodes_;
  std::map<SimNode*, Node*> by_machine_;
  std::string id_in_log_;
  std::set<std::string> ids_of_leaders_;  // with which they were formatted
  std::string id_from_leader_;            // the first that a node took, because the log has none
  int64_t events_ = 0;
  bool healing_ = false;
  Node* intact_ = nullptr;  // has all that is committed, and nobody else may: it must not lose its disk
};

config::Properties StartRun::properties_of(const StartNode& node) const {
  const std::string name = name_of(node.id);
  config::Properties properties = single_node_properties(name);
  properties["node.id"] = std::to_string(node.id);
  properties["process.roles"] = node.broker ? node.controller ? "broker,controller" : "broker" : "controller";
  const std::string clients = "PLAINTEXT://" + name + ":9092", others = "CONTROLLER://" + name + ":9093";
  properties["listeners"] = node.broker ? node.controller ? clients + "," + others : clients : others;
  properties["broker.session.timeout.ms"] = "3000";
  properties["broker.heartbeat.interval.ms"] = "500";
  if (plan_.fetches_by_small_pieces) properties["controller.quorum.fetch.max.bytes"] = "200";
  std::string voters;
  for (const StartNode& other : plan_.nodes)
    if (other.controller)
      voters += (voters.empty() ? "" : ",") + std::to_string(other.id) + "@" + name_of(other.id) + ":9093";
  properties["controller.quorum.voters"] = voters;
  if (plan_.dynamic) {
    properties.erase("controller.quorum.voters");
    properties["controller.quorum.bootstrap.servers"] = name_of(1) + ":9093";
  }
  return properties;
}

void StartRun::add(const StartNode& given) {
  auto node = std::make_unique<Node>(Node{.given = given});
  const config::Properties properties = properties_of(given);
  node->machine = &world_.add_node(
      name_of(given.id),
      [properties](io::Runtime& runtime) { return std::make_unique<NodeProcess>(runtime, properties); },
      {.lanes = plan_.lanes, .isolation = kIsolated});
  // Its first start is a later one, on a disk that is as the plan says.
  world_.crash(*node->machine, Crash::kPowerLoss);
  if (given.is_formatted) format(*node->machine, given);
  by_machine_[node->machine] = node.get();
  start_later(*node);
  nodes_.push_back(std::move(node));
}

void StartRun::format(SimNode& machine, const StartNode& given) {
  const auto options = server::parse_node_options(properties_of(given));
  ASSERT(options.has_value(), "the simulation's own configuration is right");
  Dice dice(static_cast<uint64_t>(given.id));
  server::FormatRequest request{.cluster_id = given.cluster};
  request.release = given.own_level ? "moldau-1.0-IV0" : "4.4-IV2";
  if (plan_.dynamic)
    request.first_voters = given.id == 1 ? server::FirstVoters::kSelf : server::FirstVoters::kNone;
  ASSERT(server::choose_metadata_version(request).has_value(), "a level of this release");
  const auto formatted = server::format_storage(machine.disk(), dice, *options, request, 1'767'225'600'000);
  ASSERT(formatted.has_value(), "an empty disk");
}

void StartRun::said(SimNode& machine, std::string_view line) {
  for (const auto& [text, name] : kTold)
    if (line.find(text) != line.npos) rare_.met(name);
  const auto at = by_machine_.find(&machine);
  if (at == by_machine_.end()) return;
  for (const char* reason : kReasons)
    if (line.find(reason) != line.npos) at->second->reason_at = world_.now(), at->second->last_said = line;
  if (line.find("belongs to cluster") != line.npos) at->second->apart += line;
}

// After each of its events, while it runs.
void StartRun::look(SimNode& machine) {
  ++events_;
  const auto found = by_machine_.find(&machine);
  if (found == by_machine_.end()) return;
  Node& node = *found->second;
  const server::NodeInside inside = node.process().inside();
  const uint64_t incarnation = machine.runtime().incarnation();
  // With another disk it is another one: what the former had said is lost with it.
  const int number = node.given.id + 100 * node.wipes;
  // Who is the only voter leads before its epoch is durable: as long as it isn't, nothing of it is said.
  const bool is_settled =
      inside.raft && (inside.raft->quorum().voters().ids().size() > 1 || inside.raft->settled());
  if (is_settled) quorum_.look(number, incarnation, *inside.raft, world_.now());
  if (inside.raft && inside.raft->quorum().role() == Quorum::Role::kLeader && node.given.is_formatted)
    ids_of_leaders_.insert(node.given.cluster);
  if (!inside.follower) return;
  if (images_.look(number, incarnation, *inside.follower)) quorum_.committed(images_.newest()->end());
  const ImageReplay& replay = inside.follower->replay();
  if (!replay.is_whole() || !replay.image().cluster_id()) return;
  const std::string& id = *replay.image().cluster_id();
  if (id_in_log_.empty()) id_in_log_ = id;
  if (id_in_log_ != id)
    report_.violate(
        "one id", fmt::format("node {}: its metadata log has the cluster id {}, and {} was committed before",
                              node.given.id, id, id_in_log_));
}

// While its process doesn't run: to read them is a disk call.
void StartRun::check_directories(Node& node) {
  const auto text = node.machine->disk().read_whole("/data/meta.properties");
  const auto properties = text ? parse_meta_properties(*text) : Result<MetaProperties>(MetaProperties{});
  if (!properties)
    return report_.violate("early id", fmt::format("node {}: meta.properties can't be read", node.given.id));
  const std::string& id = properties->cluster_id;
  const bool had_id = node.given.is_formatted && !node.given.cluster.empty() && node.wipes == 0;
  if (had_id && id != node.given.cluster)
    report_.violate("changed id", fmt::format("node {}: formatted for {}, and its directories have '{}'",
                                              node.given.id, node.given.cluster, id));
  if (had_id || id.empty()) return;
  if (id_in_log_.empty() && id_from_leader_.empty() && ids_of_leaders_.contains(id)) id_from_leader_ = id;
  if (id != (id_from_leader_.empty() ? id_in_log_ : id_from_leader_))
    report_.violate("early id", fmt::format("node {}: its directories have {}, the metadata log has '{}'",
                                            node.given.id, id, id_in_log_));
}

// It was formatted for another cluster than the log is of now. It may have begun while there was none yet, and is refused since.
bool StartRun::runs_apart(Node& node) const {
  const bool had_id = node.given.is_formatted && !node.given.cluster.empty() && node.wipes == 0;
  return node.is_running() && had_id && !id_in_log_.empty() && node.given.cluster != id_in_log_;
}

// It runs, and if apart, it has said so with the log's id.
bool StartRun::is_at_rest(Node& node) const {
  return node.is_running() && (!runs_apart(node) || node.apart.find(id_in_log_) != node.apart.npos);
}

// ---- what goes wrong

void StartRun::misbehave(Duration how_long) {
  healing_ = false;
  if (dice_.chance(30))  // from the first moment on
    world_.network().isolate(nodes_[dice_.below(nodes_.size())]->machine->host());
  const Instant end = world_.now() + how_long;
  while (world_.now() < end && report_.clean()) {
    world_.run_for(ms(dice_.below(dice_.chance(70) ? 80 : 800)));
    restart_those_that_gave_up();
    strike();
  }
}

void StartRun::strike() {
  Node& node = *nodes_[dice_.below(nodes_.size())];
  const int host = node.machine->host();
  const int other = nodes_[dice_.below(nodes_.size())]->machine->host();
  switch (dice_.below(10)) {
    case 0:
    case 1: return crash(node, Crash::kProcessKill);
    case 2:
    case 3: return crash(node, Crash::kPowerLoss);
    case 4:
      if (!node.machine->running()) return;
      rare_.met("fault: crash at a disk call");
      world_.crash_at_disk_call(
          *node.machine, dice_.between(1, 40),
          dice_.chance(50) || &node == intact_ ? Crash::kProcessKill : Crash::kPowerLoss);
      return start_later(node);
    case 5:
      if (host == other) return;
      rare_.met("fault: a one-way cut");
      return world_.network().cut(host, other);
    case 6: rare_.met("fault: a node is isolated"); return world_.network().isolate(host);
    case 7: return world_.network().heal_all();
    case 8:
      if (!node.machine->running()) return;
      rare_.met("fault: pause");
      return world_.pause(*node.machine, ms(dice_.below(3000)));
    default:
      if (host == other) return;
      rare_.met("fault: dropped connections");
      world_.network().drop_connections(host, other);
  }
}

void StartRun::crash(Node& node, Crash how) {
  if (!node.machine->running()) return;
  if (&node == intact_) how = Crash::kProcessKill;
  rare_.met(how == Crash::kPowerLoss ? "fault: power loss" : "fault: process kill");
  if (!node.process().is_running()) rare_.met("fault: crash while starting");
  world_.crash(*node.machine, how);
  check_directories(node);
  start_later(node);
}

void StartRun::start_later(Node& node) {
  world_.after(ms(dice_.below(dice_.chance(70) ? 300 : 4000)), [this, &node] { start(node); });
}

void StartRun::start(Node& node) {
  if (node.machine->running()) return;
  check_directories(node);
  node.apart.clear();
  world_.start(*node.machine);
}

// As whoever supervises them would.
void StartRun::restart_those_that_gave_up() {
  for (const auto& node : nodes_) {
    if (!node->machine->running() || !node->process().failure()) continue;
    rare_.met("a node gave up");
    said(*node->machine, node->process().failure()->message);
    if (node->reason_at != world_.now())
      report_.violate("stays out",
                      fmt::format("node {} gave up: {}", node->given.id, node->process().failure()->message));
    world_.crash(*node->machine, Crash::kProcessKill);
    check_directories(*node);
    if (healing_)
      world_.after(4s, [this, node = node.get()] { start(*node); });
    else
      start_later(*node);
  }
}

// ---- all is well again

void StartRun::settle() {
  healing_ = true;
  world_.network().heal_all();
  for (const auto& node : nodes_) {
    world_.crash_at_disk_call(*node->machine, 0, Crash::kProcessKill);
    start(*node);
  }
  const auto all_rest = [this] {
    return !report_.clean() ||
           std::ranges::all_of(nodes_, [this](const auto& node) { return is_at_rest(*node); });
  };
  const bool must = plan_.must_start();
  // Who stays out has said so in the last seconds of the time that the others need.
  const Instant end = world_.now() + (must ? 120s : 40s);
  while (world_.now() < end && !world_.run_until(all_rest, 1s)) restart_those_that_gave_up();
  int running = 0;
  for (const auto& node : nodes_) {
    if (node->is_running()) {
      ++running;
      continue;
    }
    if (must)
      report_.violate("liveness",
                      fmt::format("node {} doesn't run; it said: {}", node->given.id, node->last_said));
    else if (world_.now() - node->reason_at > 12s)
      report_.violate("stays out",
                      fmt::format("node {} doesn't run and hasn't said why for 12 s; it said: {}",
                                  node->given.id, node->last_said));
  }
  rare_.met(running == static_cast<int>(nodes_.size()) ? "all run in the end"
            : running > 0                              ? "some run in the end, the others say why"
                                                       : "none runs in the end, all say why");
  if (!id_in_log_.empty() && id_in_log_ == kOneCluster)
    rare_.met("the cluster took the id of those that were formatted");
  for (const auto& node : nodes_) {  // what they have written down
    if (!node->machine->running()) continue;
    const bool stays_apart = !must && runs_apart(*node) && is_at_rest(*node);
    const bool has_joined = node->is_running() && !stays_apart;
    if (const RaftDriver* raft = node->process().inside().raft) node->log_end = raft->next_offset();
    world_.crash(*node->machine, Crash::kProcessKill);
    check_directories(*node);
    const auto text = node->machine->disk().read_whole("/data/meta.properties");
    if (has_joined && !id_in_log_.empty() && text && parse_meta_properties(*text)->cluster_id != id_in_log_)
      report_.violate("one id", fmt::format("node {} runs, and its directories don't have the log's id {}",
                                            node->given.id, id_in_log_));
  }
}

// One keeps all that is committed; all others come back with empty disks. They are down.
void StartRun::wipe_all_but_one() {
  rare_.met("disks were wiped");
  Offset longest(0);
  for (const auto& node : nodes_)
    if (node->given.controller) longest = std::max(longest, node->log_end);
  std::vector<Node*> whole;
  for (const auto& node : nodes_)
    if (node->given.controller && node->log_end == longest) whole.push_back(node.get());
  intact_ = whole[dice_.below(whole.size())];
  for (const auto& node : nodes_)
    if (node.get() != intact_ && dice_.chance(60)) {
      // Some voters keep meta.properties and lose only the metadata log.
      const bool only_log = node->given.controller && (longest.value + node->given.id) % 2 == 0;
      const char* lost = only_log ? "/data/__cluster_metadata-0" : "/data";
      ASSERT(node->machine->disk().remove_all(lost).has_value(), "its process is down");
      ++node->wipes;
    }
  for (const auto& node : nodes_) start_later(*node);
}

}  // namespace

ClusterRunResult run_start(const ClusterRunOptions& options) {
  return StartRun(options).run();
}

}  // namespace moldau::sim
