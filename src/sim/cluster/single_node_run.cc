#include "sim/cluster/single_node_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "protocol/messages/create_topics.h"
#include "sim/clients/blocking_call.h"
#include "sim/clients/compression.h"
#include "sim/clients/record_workload.h"
#include "sim/cluster/node_process.h"
#include "sim/groups/steady_group.h"
#include "sim/history/history_checker.h"

namespace moldau::sim {
namespace {

constexpr const char* kTopic = "t";

// What this seed's run is like.
struct Plan {
  int lanes = 1;
  int partitions = 1;
  int members = 0;            // of a group
  bool power_losses = false;  // only where every acknowledgement is durable
  std::map<std::string, std::string> topic_configs;
  Duration between_faults{};
};

Plan draw_plan(Prng& prng) {
  Plan plan;
  plan.lanes = 1 + static_cast<int>(prng.below(3));
  plan.partitions = 1 + static_cast<int>(prng.below(3));
  plan.power_losses = prng.chance(50);
  if (plan.power_losses) plan.topic_configs["flush.messages"] = "1";
  plan.topic_configs["internal.segment.bytes"] = std::to_string(2000 + prng.below(30'000));
  plan.topic_configs["index.interval.bytes"] = std::to_string(prng.below(2000));
  if (prng.chance(20)) plan.topic_configs["message.timestamp.type"] = "LogAppendTime";
  if (prng.chance(20)) plan.topic_configs["compression.type"] = prng.chance(50) ? "zstd" : "gzip";
  plan.topic_configs["compression.gzip.level"] = std::to_string(kRepeatableGzipLevel);
  plan.members = static_cast<int>(prng.below(4));
  plan.between_faults = std::chrono::milliseconds(200 + prng.below(4000));
  return plan;
}

class SingleNodeRun {
 public:
  explicit SingleNodeRun(const RunOptions& options)
      : options_(options), world_(WorldOptions{.seed = options.seed}), plan_(draw_plan(world_.workload())) {}
  ~SingleNodeRun() {
    if (records_) records_->end();
    steady_group_.reset();
    world_.crash(*client_, Crash::kProcessKill);
  }

  RunResult run();

 private:
  NodeProcess& process() { return node_->process<NodeProcess>(); }
  void build();
  bool create_topic();
  void start_clients();
  void schedule_fault();
  void inject_fault();
  void crash_and_restart();
  void fail_a_sync();
  void start_node();  // with a disk that works
  void heal();
  void make_progress();
  bool run_with_node_until(const std::function<bool()>& done);
  void check_clients();
  void violate(std::string what) { result_.violations.push_back(std::move(what)); }

  RunOptions options_;
  SimWorld world_;
  Plan plan_;
  SimNode* node_ = nullptr;
  SimNode* client_ = nullptr;
  InvariantReport report_;
  RareEvents rare_;
  std::optional<ClientWorld> clients_;
  std::optional<RecordWorkload> records_;
  std::optional<SteadyGroup> steady_group_;
  bool faults_on_ = true;
  bool sync_failed_ = false;  // since the node was started
  RunResult result_;
};

void SingleNodeRun::build() {
  if (options_.on_event) world_.trace().set_sink(options_.on_event);
  if (options_.print_log) {
    world_.on_log([](SimNode& node, io::Level, std::string_view component, std::string_view line) {
      std::fputs(fmt::format("{} {}: {}\n", node.name(), component, line).c_str(), stdout);
    });
  }
  NodeOptions machine;
  machine.lanes = plan_.lanes;
  machine.isolation = kIsolated;
  node_ = &world_.add_node(
      "broker",
      [this](io::Runtime& runtime) {
        config::Properties properties = single_node_properties("broker");
        properties["group.initial.rebalance.delay.ms"] = "500";
        properties["offsets.topic.num.partitions"] = "3";
        properties["offsets.load.buffer.size"] = "1000";  // several reads a load
        if (plan_.power_losses) properties["log.flush.interval.messages"] = "1";
        return std::make_unique<NodeProcess>(runtime, std::move(properties));
      },
      machine);
  client_ = &world_.add_node("client");
}

bool SingleNodeRun::create_topic() {
  const RunUntil run_until = [this](const auto& done) {
    return world_.run_until(done, std::chrono::seconds(30));
  };
  if (!run_until([this] { return process().is_running(); })) return false;
  protocol::CreateTopicsRequest request;
  request.timeout_ms = 30000;
  auto& topic = request.topics.emplace_back();
  topic.name = kTopic;
  topic.num_partitions = plan_.partitions;
  topic.replication_factor = 1;
  for (const auto& [key, value] : plan_.topic_configs) topic.configs.push_back({key, value});
  const auto reply = blocking_call(*client_, {"broker", 9092}, request, 7, run_until);
  if (!reply) return false;
  const auto& created = reply->message.topics[0];
  if (created.error_code != 0)
    violate(fmt::format("the topic wasn't created: {}", created.error_message.value_or("")));
  return created.error_code == 0;
}

void SingleNodeRun::start_clients() {
  Prng& prng = world_.workload();
  io::Runtime& runtime = client_->runtime();
  io::Lane& lane = *runtime.lanes().front();
  const auto never = [](const auto&...) { return false; };
  clients_.emplace(ClientWorld{.runtime = runtime,
                               .lane = lane,
                               .prng = prng,
                               .brokers = {{"broker", 9092}},
                               .report = report_,
                               .rare = rare_,
                               .was_well = never,
                               .has_lost_records = never});
  records_.emplace(*clients_);
  constexpr int16_t kVersions[] = {3, 7, 8, 9, 12};
  for (int p = 0; p < plan_.partitions; ++p) {
    const PartitionTarget target{kTopic, p, p};
    for (int64_t i = prng.between(1, 2); i > 0; --i)
      records_->add_producer({.target = target,
                              .in_flight = static_cast<int>(prng.between(1, 5)),
                              .pause_ms = 20,
                              .pause_percent = 10,
                              .uncompressed_percent = 0,
                              .version = kVersions[prng.below(std::size(kVersions))]});
    records_->add_consumer({.target = target,
                            .max_bytes = 200 + static_cast<int32_t>(prng.below(20'000)),
                            .min_bytes = 1 + static_cast<int32_t>(prng.below(3000)),
                            .version = 11,
                            .uses_session = true,
                            .resets_offset = false});
  }
  steady_group_.emplace(*clients_, KnownTopic{.name = kTopic, .partitions = plan_.partitions}, plan_.members);
  client_->post([this] {
    records_->start();
    steady_group_->start();
  });
}

void SingleNodeRun::schedule_fault() {
  world_.after(plan_.between_faults, [this] {
    if (!faults_on_) return;
    inject_fault();
    schedule_fault();
  });
}

void SingleNodeRun::crash_and_restart() {
  if (!node_->running()) return;
  Prng& prng = world_.faults();
  const bool power = plan_.power_losses && prng.chance(50);
  ++result_.counters[power ? "power loss" : "process kill"];
  if (!process().is_running()) ++result_.counters["crash while starting"];
  world_.crash(*node_, power ? Crash::kPowerLoss : Crash::kProcessKill);
  world_.after(std::chrono::milliseconds(prng.below(2000)), [this, &prng] {
    start_node();
    // A start takes too little time for the regular faults to hit it.
    if (!prng.chance(20)) return;
    world_.after(std::chrono::milliseconds(1 + prng.below(30)), [this] {
      if (faults_on_) crash_and_restart();
    });
  });
}

void SingleNodeRun::inject_fault() {
  Prng& prng = world_.faults();
  switch (prng.below(7)) {
    case 0:
    case 1: return crash_and_restart();
    case 2:
      ++result_.counters["crash at a disk call"];
      if (node_->running())
        world_.crash_at_disk_call(
            *node_, 1 + static_cast<int64_t>(prng.below(200)),
            plan_.power_losses && prng.chance(50) ? Crash::kPowerLoss : Crash::kProcessKill);
      return;
    case 3:
      ++result_.counters["pause"];
      if (node_->running()) world_.pause(*node_, std::chrono::milliseconds(prng.below(3000)));
      return;
    case 4:
      ++result_.counters["dropped connections"];
      world_.network().drop_connections(node_->host(), client_->host());
      return;
    case 5: return fail_a_sync();
    default: {
      ++result_.counters["clogged link"];
      const bool to_client = prng.chance(50);
      world_.network().clog(to_client ? node_->host() : client_->host(),
                            to_client ? client_->host() : node_->host(),
                            std::chrono::milliseconds(prng.below(3000)));
    }
  }
}

// The partition is fenced, and its directory offline: the node's only one, so the node ends.
void SingleNodeRun::fail_a_sync() {
  if (!plan_.power_losses || !node_->running()) return;
  ++result_.counters["sync fails"];
  sync_failed_ = true;
  node_->disk().inject({.call = DiskCall::kSync, .path_part = fmt::format("/{}-", kTopic)});
  world_.after(std::chrono::milliseconds(world_.faults().below(2000)), [this] {
    if (node_->running()) world_.crash(*node_, Crash::kPowerLoss);
  });
}

void SingleNodeRun::start_node() {
  if (node_->running()) return;
  node_->disk().clear_faults();
  // What a failed sync has dropped is still in the page cache, and no later sync writes it: only a machine that begins
  // anew can be believed.
  if (std::exchange(sync_failed_, false)) world_.crash(*node_, Crash::kPowerLoss);
  world_.start(*node_);
}

void SingleNodeRun::heal() {
  faults_on_ = false;
  world_.network().heal_all();
}

// A crash at a disk call may still come after the faults have ended.
bool SingleNodeRun::run_with_node_until(const std::function<bool()>& done) {
  return world_.run_until(
      [&] {
        start_node();
        return done();
      },
      options_.healthy);
}

// After everything has healed, every producer gets on, and the group commits.
void SingleNodeRun::make_progress() {
  const auto& producers = records_->producers();
  std::vector<int64_t> before;
  for (const auto& producer : producers) before.push_back(producer->acknowledged());
  const int64_t commits = steady_group_->commits();
  const bool all = run_with_node_until([&] {
    for (size_t i = 0; i < producers.size(); ++i) {
      if (producers[i]->acknowledged() == before[i]) return false;
    }
    return plan_.members == 0 || steady_group_->commits() > commits + 5;
  });
  if (!all) violate("liveness: after everything had healed, a producer or a group got no acknowledgement");
}

void SingleNodeRun::check_clients() {
  if (!records_->read_to_end([this](const auto& done) { return run_with_node_until(done); },
                             [] { return true; }))
    violate(
        "liveness: after everything had healed, producers didn't finish or consumers didn't reach the end");
  steady_group_->report_faults();
  for (const auto& [invariant, text] : report_.violations()) violate(invariant + ": " + text);
  for (const auto& [reason, text] : check_history(clients_->history)) violate(reason + ": " + text);
  result_.counters.insert(rare_.counts().begin(), rare_.counts().end());
  for (const auto& producer : records_->producers())
    result_.counters["acknowledged"] += producer->acknowledged();
  result_.counters["commits"] += steady_group_->commits();
  result_.counters["generations"] += steady_group_->generation();
}

RunResult SingleNodeRun::run() {
  build();
  if (!create_topic()) {
    violate("liveness: the node didn't start, or no topic could be created, without any fault");
    return std::move(result_);
  }
  start_clients();
  schedule_fault();
  // A crash at a disk call may come any time: whoever finds the node down starts it again, and a clean stop now and then.
  const Instant end = world_.now() + options_.faulty;
  while (world_.now() < end) {
    world_.run_for(std::chrono::milliseconds(500));
    if (!node_->running() && world_.faults().chance(50)) start_node();
    if (node_->running() && process().failure() &&
        sync_failed_) {  // its only directory: it ends, as it should
      ++result_.counters["gave up"];
      world_.crash(*node_, Crash::kPowerLoss);
      continue;
    }
    if (node_->running() && process().failure()) {
      violate("the node gave up: " + process().failure()->message);
      break;
    }
    if (node_->running() && world_.faults().chance(process().is_running() ? 3 : 20)) {
      const bool all_open = process().is_running();
      ++result_.counters[all_open ? "clean stop" : "stop while starting"];
      node_->post([this] { process().stop(); });
      if (!world_.run_until([this] { return !node_->running() || process().has_stopped(); },
                            std::chrono::seconds(60)))
        violate("liveness: a clean stop didn't end");
      // After a clean stop nothing is at risk; one that came while it started hasn't closed all logs.
      if (node_->running())
        world_.crash(*node_, all_open || plan_.power_losses ? Crash::kPowerLoss : Crash::kProcessKill);
    }
  }
  heal();
  world_.run_for(std::chrono::seconds(4));  // until pauses and clogs are over
  start_node();
  make_progress();
  check_clients();
  result_.trace_hash = world_.trace().hash();
  return std::move(result_);
}

}  // namespace

RunResult run_single_node(const RunOptions& options) {
  return SingleNodeRun(options).run();
}

}  // namespace moldau::sim
