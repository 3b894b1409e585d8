// For tests: a controller and brokers that do what brokers do: register, send heartbeats, follow, propose ISRs,
// shut down. No time and no network: each tick everybody does the next thing. The log is a list of batches; the
// controller may be crashed at any of them, before or after it is committed, and a new one goes on from the log.
#pragma once
#include <functional>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <vector>

#include "controller/activation.h"
#include "controller/broker_planner.h"
#include "controller/configs/topic_configs.h"
#include "controller/election_planner.h"
#include "controller/isr_planner.h"
#include "controller/placeholder_filling.h"
#include "controller/reassignment_planner.h"
#include "controller/state/derived_state.h"
#include "controller/state/plan_batches.h"
#include "controller/testdata/bootstrap.h"
#include "controller/testdata/fake_logs.h"
#include "metadata/quorum_acks.h"

namespace moldau::test {

struct FakeBroker {
  bool alive = true;
  bool wants_shutdown = false;
  bool wants_fence = false;
  bool lags = false;   // it joins no ISR
  bool clean = false;  // the last incarnation has ended in order
  uint64_t incarnation = 1;
  int64_t previous_epoch = -1;
  std::vector<Uuid> dirs;
  std::vector<Uuid> offline;
  std::optional<std::vector<Uuid>> cordoned;
  std::optional<std::string> rack;
  DefaultsWish defaults;
};

class FakeCluster {
 public:
  enum class Crash { kBeforeCommit, kAfterCommit };

  explicit FakeCluster(std::function<void(const FakeCluster&)> after_batch = {}, uint64_t seed = 1,
                       int16_t level = kLatestKafkaMetadataVersion)
      : random({seed, 2, 3, 4}), logs_(seed), after_batch_(std::move(after_batch)), first_level_(level) {
    options.node_id = BrokerId(100);
    options.cluster_id = "c";
    limits.records = 2;  // so that there is something in between
    options.changes_per_pass = 3;
    failover();
  }

  // ---- the controller

  const ClusterImage& image() const { return replay_.image(); }
  ControllerView view() const {
    return {image(), derived_.index(), sessions_, options, 0, {}, &derived_.log_ends()};
  }
  BrokerSessions& sessions() { return sessions_; }
  bool crashed() const { return crashed_; }
  bool settled_image() const { return !replay_.in_transaction(); }
  size_t steps() const { return step_; }
  const std::vector<std::vector<std::string>>& log() const { return log_; }

  void crash_at(size_t step, Crash how) { crash_ = {step, how}, step_ = 0; }
  void count_steps() { crash_.reset(), step_ = 0; }

  // What a plan has; false: the controller is gone, and whoever asked hears nothing.
  template <class AnyPlan>
  bool apply(const AnyPlan& plan) {
    if (!plan.refused.empty()) faults.push_back("refused: " + plan.refused.front());
    const MetadataVersion& version = image().metadata_version();
    const bool one_batch = plan.atomic && !version.transactions;
    const auto batches = batches_of(plan.records, plan.atomic, version, one_batch ? BatchLimits{} : limits);
    if (!batches) {
      faults.push_back(batches.error().message);
      return true;
    }
    for (const std::vector<Bytes>& batch : *batches)
      if (!append(batch)) return false;
    return true;
  }

  // An operation on a broker that may take several passes: what the leaders propose comes in between. The last pass;
  // none if it was refused, or the controller is gone.
  template <class PlanIt, class AnyPlan = std::remove_cvref_t<decltype(*std::declval<PlanIt>()())>>
  std::optional<AnyPlan> in_passes(BrokerId id, PlanIt&& plan_it) {
    for (;;) {
      if (crashed_) return {};
      auto plan = plan_it();
      if (!plan || !apply(*plan)) return {};
      if (!plan->more) {
        sessions_.end_leaving(id);
        return std::move(*plan);
      }
      sessions_.begin_leaving(id);
      ++passes;
      for (const auto& [topic, partition] : partitions()) propose_isr({topic, partition});
    }
  }

  // A new controller, from what is in the log.
  void failover() {
    ++terms;
    crashed_ = false;
    crash_.reset();
    for (; loaded_batches_ < log_.size(); ++loaded_batches_)
      for (const std::string& record : log_[loaded_batches_]) replay(loaded_, as_bytes(record), loaded_next_);
    replay_ = ImageReplay(loaded_, derived_);
    next_ = loaded_next_;
    derived_.rebuild(image());  // once more where a transaction was left open
    const auto activation =
        plan_activation(replay_, bootstrap_without_eligible_leaders(first_level_), options);
    std::vector<Bytes> records;
    for (size_t i = 0; i < activation->records.size(); ++i) records.push_back(activation->records[i]);
    if (!records.empty()) append(records);
    sessions_ = BrokerSessions(options.session_timeout);
  }

  // ---- brokers

  FakeBroker& broker(int32_t id) {
    FakeBroker& b = brokers[BrokerId(id)];
    if (b.dirs.empty()) b.dirs = {Uuid{9, static_cast<uint64_t>(1000 + id)}};
    return b;
  }
  void start(std::initializer_list<int32_t> ids) {
    for (int32_t id : ids) restart(id);
  }
  void kill(int32_t id) { broker(id).alive = false, broker(id).clean = false; }
  void restart(int32_t id) {
    FakeBroker& b = broker(id);
    const BrokerRegistration* known = image().broker(BrokerId(id));
    b.previous_epoch = b.clean && known ? known->epoch.value : -1;
    b.alive = true, b.wants_shutdown = false, b.clean = false, ++b.incarnation;
    b.offline.clear();  // repaired
  }
  bool is_serving(BrokerId id) const {
    const auto b = brokers.find(id);
    const BrokerRegistration* known = image().broker(id);
    return b != brokers.end() && b->second.alive && known && known->is_active() &&
           known->incarnation == Uuid{77, b->second.incarnation};
  }

  // Everybody does the next thing until nobody has anything to do; stops when the controller crashes.
  bool settle() {
    for (int round = 0; round < 300; ++round) {
      const size_t before = log_.size();
      tick();
      if (crashed_) return false;
      if (log_.size() == before && !anybody_leaving()) return true;
    }
    faults.push_back("the cluster doesn't settle");
    return true;
  }
  void tick() {
    fence_the_dead();
    for (auto& [id, b] : brokers)
      if (b.alive) live(id, b);
    for (const auto& [topic, partition] : partitions()) propose_isr({topic, partition});
    if (!crashed_) apply(plan_filling_sweep(view()));
    if (!crashed_ && on_tick) on_tick();
    if (crashed_ || !has_quorum_acks()) return;
    elect_from_log_ends(Instant{});
    std::vector<TopicPartition> all;
    for (const auto& [topic, partition] : partitions()) all.push_back({topic, partition});
    if (!crashed_) apply(plan_reassignment_completions(view(), all));
  }

  // What the controller does from time to time; whoever is in sync has been for long.
  void elect_unasked() {
    const Instant later = Instant{} + options.preferred_leader_hold;
    if (apply(plan_preferred_elections(view(), derived_.preferred(), later)))
      apply(plan_unclean_elections(view()));
    if (!crashed_ && has_quorum_acks()) elect_from_log_ends(later);
  }

  ControllerOptions options;
  BatchLimits limits;
  RandomStream random;
  std::map<BrokerId, FakeBroker> brokers;
  std::vector<std::string> faults;
  int64_t passes = 0;  // of operations, without their last
  int64_t terms = 0;
  std::function<void()> on_tick;  // more work of the controller

 private:
  bool has_quorum_acks() const { return image().feature_level(kQuorumAcksFeature) > 0; }
  void elect_from_log_ends(Instant now) {
    const ClusterIndex::Partitions& leaderless = derived_.index().leaderless();
    apply(plan_log_end_elections(view(), std::vector(leaderless.begin(), leaderless.end()), now));
  }
  void replay(ImageReplay& onto, Bytes record, Offset& next) {
    const Status done = onto.replay(record, {next, LeaderEpoch(1), 0});
    if (!done) faults.push_back(done.error().message);
    ++next;
  }
  bool append(const std::vector<Bytes>& batch) {
    if (crashed_) return false;
    const bool now_it_dies = crash_ && crash_->first == step_;
    ++step_;
    if (now_it_dies) crashed_ = true;
    if (now_it_dies && crash_->second == Crash::kBeforeCommit) return false;
    std::vector<std::string>& kept = log_.emplace_back();
    for (Bytes record : batch) kept.emplace_back(as_chars(record)), replay(replay_, record, next_);
    if (!replay_.in_transaction() && has_quorum_acks()) logs_.check(image(), faults);
    if (!replay_.in_transaction() && after_batch_) after_batch_(*this);
    return !crashed_;
  }
  static std::string as_chars(Bytes bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
  }

  std::vector<std::pair<Uuid, PartitionId>> partitions() const {
    std::vector<std::pair<Uuid, PartitionId>> all;
    image().topics().for_each([&](const Uuid& id, const TopicImage& t) {
      t.partitions.for_each([&](PartitionId p, const PartitionRegistration&) { all.push_back({id, p}); });
    });
    return all;
  }
  bool anybody_leaving() const {
    return std::ranges::any_of(brokers,
                               [](const auto& b) { return b.second.alive && b.second.wants_shutdown; });
  }
  void fence_the_dead() {
    std::vector<BrokerId> silent;
    image().brokers().for_each([&](BrokerId id, const BrokerRegistration& known) {
      const FakeBroker& b = broker(id.value);
      if (!known.fenced && (!b.alive || known.incarnation != Uuid{77, b.incarnation})) silent.push_back(id);
    });
    for (BrokerId id : silent)
      if (in_passes(id, [&] { return std::optional(plan_fencing(view(), id)); })) sessions_.end_shutdown(id);
  }
  void live(BrokerId id, FakeBroker& b) {
    if (crashed_) return;
    const BrokerRegistration* known = image().broker(id);
    if (!known || known->incarnation != Uuid{77, b.incarnation}) {
      if (b.wants_shutdown) b.alive = false;
      return register_broker(id, b);
    }
    protocol::BrokerHeartbeatRequest request;
    request.broker_id = id.value;
    request.broker_epoch = known->epoch.value;
    request.current_metadata_offset = next_.value - 1;
    request.want_shut_down = b.wants_shutdown;
    request.want_fence = b.wants_fence;
    request.offline_log_dirs = b.offline;
    request.cordoned_log_dirs = b.cordoned;
    for (const TopicPartition& which : derived_.index().leaderless())
      if (const PartitionRegistration& p = *image().partition(which); has_quorum_acks() && has_log(p, id))
        request.log_ends.push_back(
            {which.topic_id, which.partition.value, p.leader_epoch.value, logs_.end(which, id)});
    derived_.log_ends().add(image(), request, Instant{});
    const bool was_active = known->is_active();
    const auto plan = in_passes(id, [&] { return plan_heartbeat(view(), request); });
    if (!plan) return;
    sessions_.heard_offset(id, next_ - int64_t{1});
    if (plan->response.is_fenced) sessions_.end_shutdown(id);
    if (plan->next == BrokerControlState::kControlledShutdown)
      sessions_.begin_shutdown(id, next_ - int64_t{1});
    if (plan->response.should_shut_down) b.alive = false, b.clean = true, b.wants_shutdown = false;
    if (!was_active && image().is_active(id)) apply(plan_filling(view(), id));
  }
  void register_broker(BrokerId id, FakeBroker& b) {
    protocol::BrokerRegistrationRequest request;
    request.broker_id = id.value;
    request.cluster_id = "c";
    request.incarnation_id = Uuid{77, b.incarnation};
    request.features = {
        {"metadata.version", 7, 33}, {"eligible.leader.replicas.version", 0, 1}, {kQuorumAcksFeature, 0, 1}};
    for (const SupportedFeature& f :
         registered_features(b.defaults) | std::views::drop(registered_features().size()))
      request.features.push_back({f.name, f.min_level, f.max_level});
    request.log_dirs = b.dirs;
    if (b.rack) request.rack = *b.rack;
    request.previous_broker_epoch = b.previous_epoch;
    sessions_.forget(id);
    const bool registered =
        in_passes(id, [&] { return plan_broker_registration(view(), request, next_, {}); }).has_value();
    if (registered && b.previous_epoch == -1) logs_.lose_page_cache(id);
  }
  bool has_log(const PartitionRegistration& p, BrokerId id) {
    const Uuid directory = p.directory_of(id);
    const std::vector<Uuid>& offline = broker(id.value).offline;
    return p.replicas.contains(id) && image().broker(id)->has_online_dir(directory) &&
           std::ranges::find(offline, directory) == offline.end();
  }
  // One member more at a time, as followers catch up one by one.
  void propose_isr(const TopicPartition& which) {
    if (crashed_) return;
    const PartitionRegistration* p = image().partition(which);
    if (!p || !p->has_leader() || !is_serving(p->leader)) return;
    // Also of a directory that failed just now its broker knows, and doesn't follow there.
    const auto is_in_sync = [&](int32_t id) {
      const BrokerId replica(id);
      return is_serving(replica) && has_log(*p, replica) && (!broker(id).lags || p->isr.contains(replica));
    };
    if (!is_in_sync(p->leader.value)) return;
    if (has_quorum_acks() && propose_slack(which, *p, p->replicas.where(is_in_sync))) return;
    std::vector<int32_t> isr;
    for (int32_t id : p->isr.raw())
      if (is_in_sync(id)) isr.push_back(id);
    const bool recovering = p->recovery_state == LeaderRecoveryState::kRecovering;
    for (int32_t id : p->replicas.raw())
      if (!recovering && p->slack == 0 && id >= 0 && !p->isr.contains(BrokerId(id)) && is_in_sync(id)) {
        isr.push_back(id);
        break;
      }
    if (ReplicaList(isr) != p->isr || recovering) alter_partition(which, isr, kNoSlackChange);
  }
  // The leader's rules for quorum acknowledgements, in short. False: only a plain proposal may be due.
  bool propose_slack(const TopicPartition& which, const PartitionRegistration& p,
                     const ReplicaList& in_sync) {
    if (p.recovery_state == LeaderRecoveryState::kRecovering) return false;
    if (p.slack > 0) logs_.produce(which, p, in_sync);
    const std::string& topic = image().topic(which.topic_id)->name;
    const size_t k =
        std::min<size_t>(p.replicas.size(), static_cast<size_t>(min_isr_in_force(image(), topic, options)));
    const bool can_complete =
        p.is_reassigning() &&
        (p.adding_replicas.empty() || std::ranges::any_of(p.adding_replicas.raw(), [&](int32_t id) {
           return in_sync.contains(BrokerId(id));
         }));
    const bool wants_no_slack = quorum_required_acks(image(), topic) == 0 || p.hand_over || can_complete;
    if (in_sync.size() < k) return false;
    const auto slack = static_cast<int8_t>(wants_no_slack ? 0 : in_sync.size() - k);
    if (slack == 0 && p.slack == 0) return false;
    if (slack == p.slack && in_sync == p.isr && p.elr.empty() && p.last_known_elr.empty()) return true;
    logs_.catch_up(which, p, in_sync, slack);
    alter_partition(which, in_sync.to_vector(), slack);
    return true;
  }
  void alter_partition(const TopicPartition& which, const std::vector<int32_t>& isr, int8_t slack) {
    const PartitionRegistration* p = image().partition(which);
    protocol::AlterPartitionRequest request;
    request.broker_id = p->leader.value;
    request.broker_epoch = image().broker(p->leader)->epoch.value;
    protocol::AlterPartitionRequest::PartitionData wish;
    wish.partition_index = which.partition.value;
    wish.leader_epoch = p->leader_epoch.value;
    wish.partition_epoch = p->partition_epoch.value;
    wish.slack = slack;
    for (int32_t id : isr)
      wish.new_isr_with_epochs.push_back({id, image().broker(BrokerId(id))->epoch.value});
    request.topics.push_back({.topic_id = which.topic_id, .partitions = {wish}});
    const auto plan = plan_alter_partition(view(), request, 3);
    if (plan) apply(*plan);
  }

  FakeLogs logs_;
  std::function<void(const FakeCluster&)> after_batch_;
  int16_t first_level_;  // metadata.version
  std::vector<std::vector<std::string>> log_;
  // A standby's: what new controllers have read of the log so far, and nothing that was live.
  ImageReplay loaded_;
  size_t loaded_batches_ = 0;
  Offset loaded_next_{0};
  DerivedState derived_;
  ImageReplay replay_{loaded_, derived_};
  BrokerSessions sessions_{options.session_timeout};
  Offset next_{0};
  size_t step_ = 0;
  std::optional<std::pair<size_t, Crash>> crash_;
  bool crashed_ = false;
};

}  // namespace moldau::test
