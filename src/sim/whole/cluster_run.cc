#include "sim/whole/cluster_run.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdio>

#include "protocol/messages/create_topics.h"
#include "raft/driver/raft_driver.h"
#include "sim/clients/record_workload.h"
#include "sim/cluster/cluster_admin.h"
#include "sim/compaction/compaction_workload.h"
#include "sim/groups/steady_group.h"
#include "sim/history/history_checker.h"
#include "sim/history/lost_records.h"
#include "sim/invariants/allowances.h"
#include "sim/power/power_outages.h"
#include "sim/recovery/lost_quorum.h"
#include "sim/victim/one_bad_node.h"
#include "sim/whole/checked_fetcher.h"
#include "sim/whole/cluster_faults.h"
#include "sim/whole/cluster_workloads.h"
#include "sim/whole/stalled_disks.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

std::string describe_replicas(const PartitionLedger& ledger) {
  const PartitionRegistration& p = *ledger.registration();
  std::string text = fmt::format(" {} (leader {}, ISR {}, in conflict {}", ledger.name(), p.leader.value,
                                 p.isr.raw(), p.in_conflict.raw());
  for (const auto& [broker, sight] : ledger.replicas())
    text += fmt::format("; broker {} has {} to {}", broker.value, sight.log_start, sight.log_end);
  return text + ")";
}

class ClusterRun {
 public:
  ClusterRun(const ClusterRunOptions& options, const ClusterPlan& plan)
      : cluster_(options.seed, plan, options.print_log),
        faults_(cluster_),
        clients_{.runtime = cluster_.client().runtime(),
                 .lane = *cluster_.client().runtime().lanes().front(),
                 .prng = cluster_.world().workload(),
                 .brokers = cluster_.brokers(),
                 .report = cluster_.report(),
                 .rare = cluster_.rare(),
                 .was_well = [this](const io::Endpoint& at,
                                    Duration how_long) { return cluster_.was_well(at, how_long); },
                 .has_lost_records =
                     [this](const PartitionTarget& target) { return ledger(target).has_lost_records(); },
                 .may_have_forgotten =
                     [this](const PartitionTarget& target, int64_t producer, int32_t last_sequence) {
                       return ledger(target).may_have_forgotten(producer, last_sequence);
                     }} {
    if (options.print_trace)
      cluster_.world().trace().set_sink([](const std::string& line) { std::puts(line.c_str()); });
  }
  ~ClusterRun() {
    if (admin_) admin_->end();
    records_.end();
    for (const auto& fetcher : fetchers_) fetcher->end();
    steady_group_.reset();
    cluster_.hooks().on_acquired = nullptr;
    workloads_.clear();
    compaction_.reset();
    cluster_.world().crash(cluster_.client(), Crash::kProcessKill);
  }

  ClusterRunResult run(const ClusterScript& script);

 private:
  struct Goal {  // of one client in the liveness phase
    std::string client;
    std::function<bool()> reached;
  };

  const ClusterPlan& plan() const { return cluster_.plan(); }
  const PartitionLedger& ledger(const PartitionTarget& target) {
    return *cluster_.invariants().find(target.topic, target.partition);
  }
  void violate(std::string_view invariant, std::string text) {
    cluster_.report().violate(invariant, std::move(text));
  }
  bool begin();
  void add_producers(const PartitionTarget& target);
  void start_clients();
  void start_fetchers();
  void start_workloads();
  void start_compaction();
  void finish_compaction();
  void restart_brokers();
  std::vector<Goal> liveness_goals(const std::set<int>& core);
  void stall_disks();
  void run_faults();
  void be_unsafe();
  void recover_quorum();
  void survive_victim();
  void add_healing_goal(std::vector<Goal>& goals, const std::set<int>& core);
  std::set<int> choose_core();
  void calm_down();
  void live();
  void check_epochs_rest(const std::set<int>& core);
  void keep_alive(const std::set<int>& core);
  void settle();
  void read_all();
  void check_history_of_clients();

  ClusterWorld cluster_;
  ClusterFaults faults_;
  ClientWorld clients_;
  const RunUntil run_until_ = [this](const auto& condition) { return cluster_.until(condition, 60s); };
  std::shared_ptr<ClusterAdmin> admin_;
  RecordWorkload records_{clients_};
  std::vector<std::shared_ptr<CheckedFetcher>> fetchers_;
  std::optional<SteadyGroup> steady_group_;
  std::vector<std::unique_ptr<Workload>> workloads_;
  std::optional<CompactionWorkload> compaction_;
};

bool ClusterRun::begin() {
  const bool started = cluster_.until(
      [this] {
        return std::ranges::all_of(cluster_.nodes(), [](const auto& n) { return n.process().is_running(); });
      },
      60s);
  if (!started) violate("liveness", "the nodes didn't start, without any fault");
  if (!started) return false;
  admin_ = std::make_shared<ClusterAdmin>(clients_, plan());
  cluster_.client().post([this] { admin_->start(); });
  const bool created = cluster_.until([this] { return admin_->has_topics() && cluster_.is_settled(); }, 60s);
  if (!created) violate("liveness", "the topics weren't created, without any fault");
  return created;
}

void ClusterRun::add_producers(const PartitionTarget& target) {
  if (plan().each_producer_kind) {
    for (const ProducerKind kind :
         {ProducerKind::kIdempotent, ProducerKind::kPlain, ProducerKind::kLeaderOnly})
      records_.add_producer({.target = target, .kind = kind, .pause_ms = plan().producer_pause_ms});
    return;
  }
  Prng& prng = clients_.prng;
  const int producers = 1 + static_cast<int>(prng.below(static_cast<uint64_t>(plan().producers)));
  for (int i = 0; i < producers; ++i) {
    ClusterProducerOptions options{.target = target};
    const uint64_t kind = prng.below(10);
    if (kind >= 7) options.kind = kind == 9 ? ProducerKind::kLeaderOnly : ProducerKind::kPlain;
    options.in_flight = 1 + static_cast<int>(prng.below(5));
    options.pause_ms = (plan().tiered ? 120 : 20) + static_cast<int>(prng.below(200));
    if (plan().new_producers) {
      options.batches_per_id = static_cast<int>(prng.between(2, 8));
      options.large_record_bytes = plan().large_record_bytes;
    }
    records_.add_producer(options);
  }
}

void ClusterRun::start_clients() {
  Prng& prng = clients_.prng;
  int32_t number = 0;
  for (int t = 0; t < plan().topics; ++t) {
    for (int p = 0; p < plan().partitions; ++p) {
      const PartitionTarget target{ClusterAdmin::topic(t), p, number++};
      add_producers(target);
      ClusterConsumerOptions options{.target = target};
      options.max_bytes = 200 + static_cast<int32_t>(prng.below(20'000));
      options.committed_only = prng.chance(50);
      records_.add_consumer(options);
    }
  }
  steady_group_.emplace(clients_, KnownTopic{.name = ClusterAdmin::topic(0), .partitions = plan().partitions},
                        plan().members);
  cluster_.client().post([this] {
    steady_group_->start();
    records_.start();
    if (plan().tiny_limit_percent == 100) admin_->create_one_more(5);  // so that the limits split some work
    admin_->begin_to_disturb([this](int32_t partition) {
      int64_t least = INT64_MAX;
      for (const auto& consumer : records_.consumers())
        if (consumer->options().target.number == partition) least = std::min(least, consumer->position());
      // A batch that is deleted before its acknowledgement may be written again.
      for (const auto& producer : records_.producers())
        if (producer->options().target.number == partition)
          least = std::min(least, producer->last_acknowledged_offset());
      return least;
    });
  });
}

void ClusterRun::start_fetchers() {
  for (const bool uses_session : {true, false})
    fetchers_.push_back(std::make_shared<CheckedFetcher>(clients_, cluster_, uses_session));
  cluster_.client().post([this] {
    for (const auto& fetcher : fetchers_) fetcher->start();
  });
}

void ClusterRun::start_workloads() {
  workloads_ = make_workloads(cluster_, clients_);
  for (const auto& workload : workloads_) {
    cluster_.client().post([&workload] { workload->start(); });
    cluster_.world().run_for(1s);  // for its topics, its coordinators and its first members
  }
}

void ClusterRun::start_compaction() {
  // A reassignment could remove the one copy that is left.
  KeyedTopicOptions topic{.configs = plan().topic_configs, .reassigns = !plan().loses_disks()};
  for (int i = 0; i < plan().brokers; ++i) topic.brokers.push_back(plan().first_broker() + i);
  if (plan().quorum_acks) topic.k = plan().k;
  compaction_.emplace(clients_, cluster_.report(), std::move(topic), plan().keyed_transactions);
  cluster_.client().post([this] { compaction_->start(); });
  cluster_.world().run_for(1s);
}

void ClusterRun::finish_compaction() {
  compaction_->stop(run_until_);
  if (!cluster_.report().clean()) return;
  const ClusterInvariants& invariants = cluster_.invariants();
  const PartitionLedger& ledger =
      invariants.partitions().at({invariants.image()->topic(kKeyedTopic)->id, PartitionId(0)});
  for (std::set<int32_t> checked;;) {
    const auto current = ledger.registration()->replicas.to_vector();
    const auto next = std::ranges::find_if(current, [&](int32_t id) { return checked.insert(id).second; });
    if (next == current.end()) return;
    const BrokerId broker(*next);
    const auto& replicas = ledger.replicas();
    const int64_t end = ledger.committed_end();
    const auto is_moved = [&] { return !ledger.registration()->replicas.contains(broker); };
    // If it does not catch up, read_all() reports that.
    if (run_until_([&] {
          return is_moved() || (replicas.contains(broker) && replicas.at(broker).log_end >= end);
        }) &&
        !is_moved())
      compaction_->check_replica(run_until_, cluster_.by_id(broker.value)->machine->name(),
                                 replicas.at(broker).log_start, end, is_moved);
  }
}

// Recovery must cope with the files that the faults and the catching up have left.
void ClusterRun::restart_brokers() {
  for (auto& node : cluster_.nodes())
    if (node.is_broker) cluster_.crash(node, Crash::kProcessKill);
  settle();
}

void ClusterRun::stall_disks() {
  Prng& dice = cluster_.world().faults();
  cluster_.world().run_for(300ms);
  std::set<int> brokers;
  for (const auto& node : cluster_.nodes())
    if (node.is_broker && dice.chance(70)) brokers.insert(node.id);
  check_isolation(cluster_, brokers, dice.chance(30));
  if (cluster_.report().clean()) settle();
}

void ClusterRun::be_unsafe() {
  faults_.start();
  const Instant end = cluster_.world().now() + plan().faulty;
  while (cluster_.world().now() < end && cluster_.report().clean()) {
    cluster_.world().run_for(250ms);
    cluster_.bury();
    for (auto& node : cluster_.nodes())
      if (!node.running() && cluster_.world().faults().chance(15)) cluster_.start(node);
  }
}

void ClusterRun::recover_quorum() {
  faults_.stop();
  calm_down();
  lose_and_recover_quorum(cluster_);
  if (cluster_.report().clean()) settle();
  admin_->resume_cleanup();
}

// In place of the safety and the liveness phase.
void ClusterRun::survive_victim() {
  faults_.start();
  run_victim_faults(cluster_);
  faults_.stop();
  calm_down();
  if (cluster_.report().clean()) repair_victim(cluster_);
  if (cluster_.report().clean()) settle();
  if (cluster_.report().clean()) check_one_bad_node(cluster_, clients_, records_);
  if (cluster_.report().clean()) repair_victim(cluster_);  // it may only now have met its damage
}

void ClusterRun::run_faults() {
  const auto is_clean = [this] { return cluster_.report().clean(); };
  start_fetchers();
  if (plan().disk_stalls) stall_disks();
  for (const auto& workload : workloads_) workload->begin_faults();
  if (plan().victim > 0) return survive_victim();
  if (is_clean() && plan().outages) run_outages(cluster_);
  if (is_clean()) be_unsafe();
  if (is_clean() && plan().recovery) recover_quorum();
  if (is_clean()) live();
}

// Two of three controllers and, with their brokers, slack + 1 replicas in sync of each partition; all if there are no such two. They run:
// a broker that has restarted isn't counted on by the controller before it has registered.
std::set<int> ClusterRun::choose_core() {
  std::set<int> all;
  for (const auto& node : cluster_.nodes()) all.insert(node.id);
  const int away = 1 + static_cast<int>(cluster_.world().faults().below(plan().combined ? all.size() : 3));
  std::set<int> core = all;
  core.erase(away);
  if (!plan().combined)
    core.erase(4 + static_cast<int>(cluster_.world().faults().between(0, plan().brokers - 1)));
  const bool run = cluster_.until(
      [&] {
        cluster_.bury();
        keep_alive(core);
        return std::ranges::all_of(cluster_.nodes(), [&](auto& node) {
          return !core.contains(node.id) || (node.running() && node.process().is_running());
        });
      },
      20s);
  if (!run && cluster_.report().clean())
    violate("liveness", "a healthy core doesn't start, with all other nodes as they are and nothing cut");
  if (cluster_.has_damage) return all;  // any node may have the last intact copy of a batch
  const ClusterImage* image = cluster_.invariants().image();
  for (const auto& [id, ledger] : cluster_.invariants().partitions()) {
    const PartitionRegistration* p = image->partition(id);
    if (!p) continue;
    const auto in_core = [&](const ReplicaList& list) {
      return std::ranges::count_if(list.raw(), [&](int32_t broker) { return core.contains(broker); });
    };
    // A partition may have been reassigned to fewer; and a reassignment needs whom it moves to.
    const auto alive =
        std::ranges::count_if(p->replicas.raw(), [&](int32_t broker) { return core.contains(broker); });
    const auto needed = static_cast<size_t>(plan().quorum_acks ? plan().k : plan().min_isr);
    if (static_cast<size_t>(alive) < std::min(needed, p->replicas.size())) return all;
    if (p->is_reassigning() || in_core(p->isr) + in_core(p->elr) <= p->slack) return all;
  }
  return core;
}

void ClusterRun::keep_alive(const std::set<int>& core) {
  for (auto& node : cluster_.nodes())
    if (core.contains(node.id) && !node.running()) cluster_.start(node);
}

// One node that can't follow doesn't make the others elect again and again (KIP-996).
void ClusterRun::check_epochs_rest(const std::set<int>& core) {
  if (faults_.lasting() == "nothing" || !cluster_.world().faults().chance(40)) return;
  cluster_.world().run_for(2s);
  const LeaderEpoch before = cluster_.invariants().quorum().highest_epoch();
  cluster_.until([&] { return keep_alive(core), false; }, 6s);
  const LeaderEpoch after = cluster_.invariants().quorum().highest_epoch();
  if (after.value - before.value > 2)
    violate("pre-vote", fmt::format("with one node that {} the raft epoch rose from {} to {} within 6 s",
                                    faults_.lasting(), before.value, after.value));
}

std::vector<ClusterRun::Goal> ClusterRun::liveness_goals(const std::set<int>& core) {
  std::vector<Goal> goals;
  const auto add = [&](std::string client, int64_t more, auto count) {
    goals.push_back({std::move(client), [count, goal = count() + more] { return count() >= goal; }});
  };
  for (const auto& producer : records_.producers())
    add(fmt::format("producer {}", producer->options().client), 3,
        [&producer] { return producer->acknowledged(); });
  for (const auto& consumer : records_.consumers())
    add(fmt::format("consumer {}", consumer->options().client), 3,
        [&consumer] { return consumer->answers(); });
  add("the administrator", 1, [this] { return admin_->topics_created(); });
  if (plan().members > 0) add("the classic group", 4, [this] { return steady_group_->commits(); });
  // A transaction needs a connection between its coordinator and each of its leaders.
  const bool can_commit = !faults_.separates_live_nodes();
  for (const auto& workload : workloads_)
    for (const ProgressGoal& goal : workload->progress_goals())
      if (can_commit || !goal.needs_broker_links) add(goal.client, goal.increase, goal.count);
  if (compaction_)
    for (const auto& producer : compaction_->producers())
      if (can_commit || !producer.is_transactional())
        add("a keyed producer", 2, [&producer] { return producer.committed(); });
  if (plan().heal_delay_ms > 0 && faults_.lasting() == "dead") add_healing_goal(goals, core);
  return goals;
}

// A dead broker is replaced in the first partition, if another one is free.
void ClusterRun::add_healing_goal(std::vector<Goal>& goals, const std::set<int>& core) {
  const PartitionLedger* first = cluster_.invariants().find(ClusterAdmin::topic(0), 0);
  for (const auto& node : cluster_.nodes()) {
    if (node.running() || core.contains(node.id) ||
        !first->registration()->replicas.contains(BrokerId(node.id)) ||
        std::cmp_greater_equal(first->registration()->replicas.size(), plan().brokers))
      continue;
    cluster_.rare().met("healing must replace a dead broker");
    goals.push_back({"automatic healing", [first, &node] {
                       return node.running() || !first->registration()->replicas.contains(BrokerId(node.id));
                     }});
  }
}

void ClusterRun::calm_down() {
  admin_->calm_down();
  for (const auto& workload : workloads_) workload->calm_down();
  if (plan().loses_disks()) admin_->elect_uncleanly([this] { return cluster_.awaiting_operator(); });
  if (compaction_) compaction_->stop_changing();
}

void ClusterRun::live() {
  faults_.stop();
  calm_down();
  cluster_.world().run_for(6100ms);  // until pauses, planned crashes and what else was on its way are over
  cluster_.bury();
  if (plan().half_dead) settle();  // so that it is the only fault
  const std::set<int> core = choose_core();
  if (!cluster_.report().clean()) return;
  keep_alive(core);
  cluster_.world().run_for(100ms);
  faults_.break_for_good(core);
  clients_.history.push_back({.kind = HistoryEvent::Kind::kHealed});
  const std::vector<Goal> goals = liveness_goals(core);
  const Instant from = cluster_.world().now();
  cluster_.client().post([this] { admin_->create_one_more(); });
  const bool all = cluster_.until(
      [&] {
        cluster_.bury();
        keep_alive(core);
        return std::ranges::all_of(goals, [](const Goal& goal) { return goal.reached(); });
      },
      40s);
  if (all) {
    check_epochs_rest(core);
    const auto took = (cluster_.world().now() - from) / 1s;
    cluster_.rare().met(took < 5 ? "live again within 5 s" : "live again later");
    return;
  }
  if (!cluster_.report().clean()) return;
  std::string who;
  for (const Goal& goal : goals)
    if (!goal.reached()) who += " " + goal.client;
  violate("liveness", fmt::format("with a healthy core and one node that {} nothing goes on for{}",
                                  faults_.lasting(), who));
}

void ClusterRun::settle() {
  faults_.stop();
  // No ISR waits for a broker whose replicas were moved away. Until it is back, it serves their old ends.
  const Offset healed_at = cluster_.invariants().image()->end().offset;
  const auto is_back = [healed_at](ClusterWorld::Node& node) {
    return node.running() && node.process().is_running() &&
           node.process().inside().raft->high_watermark() >= healed_at;
  };
  const bool settled = cluster_.until(
      [&] {
        cluster_.revive();
        return cluster_.is_settled() && std::ranges::all_of(cluster_.nodes(), is_back);
      },
      60s);
  if (!settled && cluster_.report().clean()) {
    std::string what;
    for (const auto& [id, ledger] : cluster_.invariants().partitions())
      if (const PartitionRegistration* p = cluster_.invariants().image()->partition(id);
          p && p->isr.size() != p->replicas.size())
        what += describe_replicas(ledger);
    for (auto& node : cluster_.nodes())
      if (!is_back(node)) what += fmt::format(" node {}", node.id);
    violate("liveness", "all has healed, and not all is in sync:" + what);
  }
}

void ClusterRun::read_all() {
  // A broker whose replicas were moved while it was cut off may still serve its old log end.
  const auto has_read_committed = [this](const auto& consumer) {
    return consumer->position() >= ledger(consumer->options().target).committed_end();
  };
  if (!records_.read_to_end(run_until_, [&] {
        return cluster_.is_settled() && std::ranges::all_of(records_.consumers(), has_read_committed);
      })) {
    if (cluster_.report().clean())
      violate("liveness", "all has healed, and producers or consumers don't finish");
    return;
  }
  std::string unequal;
  const auto equal = [&] {
    unequal.clear();
    const ClusterImage* image = cluster_.invariants().image();
    for (const auto& [id, ledger] : cluster_.invariants().partitions()) {
      const PartitionRegistration* p = image->partition(id);
      if (!p || ledger.name().starts_with("__")) continue;  // a group goes on committing
      std::vector<BrokerId> replicas;
      for (const int32_t broker : p->replicas.raw()) replicas.emplace_back(broker);
      if (!ledger.same_logs(replicas)) unequal += " " + ledger.name();
    }
    return unequal.empty();
  };
  if (!cluster_.until(equal, 30s) && cluster_.report().clean())
    violate("I2", "in the end the logs of these partitions' replicas aren't equal:" + unequal);
}

void ClusterRun::check_history_of_clients() {
  ClientHistory& history = clients_.history;
  const auto healed = std::ranges::find(history, HistoryEvent::Kind::kHealed, &HistoryEvent::kind);
  steady_group_->report_faults();
  cluster_.rare().met("group commits", steady_group_->commits());
  if (healed != history.end())
    history.erase(healed);  // I17 and the liveness phase look at that, with their bounds
  // The invariant "best log" has checked these losses, and the partition's ledger all else.
  for (const auto& consumer : records_.consumers()) {
    const PartitionTarget& target = consumer->options().target;
    if (!ledger(target).has_lost_records()) continue;
    allow(cluster_.rare(), Allowance::kLostRecords);
    forget_from(history, target.number, ledger(target).lost_from());
  }
  for (const HistoryFault& fault : check_history(history)) violate("history: " + fault.reason, fault.text);
}

ClusterRunResult ClusterRun::run(const ClusterScript& script) {
  if (begin()) {
    start_clients();
    start_workloads();
    if (plan().compaction) start_compaction();
    if (script) {
      script(cluster_, records_.producers());
      calm_down();
    } else {
      run_faults();
    }
    if (cluster_.report().clean()) settle();
    if (cluster_.report().clean() && (compaction_ || plan().shares)) restart_brokers();
    // The members of a share group can use up the quota that the compacted topic's large fetches need.
    const bool shares_quota = compaction_ && plan().shares && plan().byte_rate_quota > 0;
    if (shares_quota) allow(cluster_.rare(), Allowance::kSharedQuota);
    if (cluster_.report().clean() && compaction_ && !shares_quota) finish_compaction();
    for (const auto& workload : workloads_)
      if (cluster_.report().clean()) workload->finish(run_until_);
    if (cluster_.report().clean() && shares_quota) finish_compaction();
    if (cluster_.report().clean()) read_all();
    if (cluster_.report().clean()) check_history_of_clients();
  }
  int64_t acknowledged = 0;
  for (const auto& producer : records_.producers()) acknowledged += producer->acknowledged();
  cluster_.rare().met("batches acknowledged", acknowledged);
  count_pairs(plan(), cluster_.rare());
  ClusterRunResult result;
  result.trace_hash = cluster_.world().trace().hash();
  result.events = cluster_.world().trace().events();
  result.virtual_seconds = static_cast<double>(cluster_.world().now().time_since_epoch().count()) / 1e9;
  if (!has_met_forgetful_voter(cluster_) && !has_met_hidden_log(cluster_))
    result.violations = cluster_.report().violations();
  result.rare = cluster_.rare().counts();
  result.plan = plan().text();
  return result;
}

}  // namespace

ClusterRunResult run_cluster(const ClusterRunOptions& options) {
  Prng prng(options.seed, "plan");
  return ClusterRun(options, draw_cluster_plan(prng, options.forced)).run(nullptr);
}

std::string describe_cluster_seed(const ClusterRunOptions& options) {
  Prng prng(options.seed, "plan");
  return draw_cluster_plan(prng, options.forced).text();
}

ClusterRunResult run_script(const ClusterRunOptions& options, const ClusterPlan& plan,
                            const ClusterScript& script) {
  return ClusterRun(options, plan).run(script);
}

}  // namespace moldau::sim
