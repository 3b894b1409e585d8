#include "sim/whole/tiered_run.h"

#include <deque>

#include <fmt/format.h>

#include <sstream>

#include "sim/cluster/cluster_admin.h"
#include "sim/cluster/cluster_world.h"
#include "sim/shares/share_workload.h"
#include "sim/tiered/expiring_topics.h"
#include "sim/tiered/history_reader.h"
#include "sim/tiered/restore_check.h"
#include "sim/tiered/store_faults.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

constexpr const char* kCacheSizeKey = "rsm.config.fetch.chunk.cache.size";
constexpr const char* kCacheDirectory = "/data/remote-log-index-cache";

int64_t cached_bytes(const SimFileSystem& disk) {
  std::istringstream tree(disk.tree());
  int64_t bytes = 0;
  for (std::string line; std::getline(tree, line);)
    if (line.starts_with(kCacheDirectory) && !line.ends_with('/'))
      bytes += std::stoll(line.substr(line.rfind(' ')));
  return bytes;
}

void draw_tier_settings(Prng& prng, ClusterPlan& plan) {
  const auto between = [&prng](int64_t min, int64_t max) { return std::to_string(prng.between(min, max)); };
  plan.node_configs = {
      {"remote.log.storage.system.enable", "true"},
      {"rsm.config.storage.s3.bucket.name", std::string(S3Bucket::kName)},
      {"rsm.config.storage.s3.endpoint.url", fmt::format("http://{}:{}", S3Server::kHost, S3Server::kPort)},
      {"rsm.config.storage.s3.api.call.attempt.timeout", "1500"},
      {"rsm.config.storage.s3.api.call.timeout", between(2000, 5000)},
      {"rsm.config.storage.aws.access.key.id", "simulated"},
      {"rsm.config.storage.aws.secret.access.key", "simulated"},
      {"rsm.config.key.prefix", std::string(kTierKeyPrefix)},
      {"rsm.config.chunk.size", between(300, 4000)},
      {kCacheSizeKey, between(20'000, 60'000)},
      {"rlmm.config.remote.log.metadata.topic.num.partitions", between(1, 2)},
      {"rlmm.config.remote.log.metadata.consume.wait.ms", between(2000, 8000)},
      {"remote.log.manager.task.interval.ms", "300"},
      {"remote.log.manager.task.retry.backoff.ms", "100"},
      {"remote.log.manager.task.retry.backoff.max.ms", "1000"},
      {"follower.fetch.last.tiered.offset.enable", prng.chance(30) ? "true" : "false"},
      {"share.coordinator.state.topic.min.isr", "2"},
      {"log.initial.task.delay.ms", "100"},
      {"log.segment.delete.delay.ms", "500"},
      {"log.retention.check.interval.ms", between(300, 1500)},
      {"log.flush.start.offset.checkpoint.interval.ms", between(500, 20'000)}};
  if (prng.chance(50)) plan.node_configs["moldau.disk.reserve.bytes"] = "0";
  plan.topic_configs = {{"remote.storage.enable", "true"},
                        {"internal.segment.bytes", between(1000, 4000)},
                        {"index.interval.bytes", between(0, 1000)}};
  const bool by_size = plan.clock_faults || prng.chance(60);
  plan.topic_configs[by_size ? "local.retention.bytes" : "local.retention.ms"] =
      between(1, prng.chance(60) ? 1 : 3000);
}

ClusterPlan draw_tiered_plan(Prng& prng) {
  using enum DiskPeril;
  constexpr std::array kPerils{kNone, kFlushed, kFlushed, kOneLossy, kOneCopyLeft, kOneCopyLeft, kAnyLoss};
  ClusterPlan plan;
  plan.tiered = plan.eligible_leaders = plan.isolation.tier_lane = true;
  plan.peril = kPerils.at(prng.below(kPerils.size()));
  plan.combined = plan.peril != kOneCopyLeft;
  if (!plan.loses_disks() && prng.chance(25)) plan.brokers = 4;
  plan.lanes = static_cast<int>(prng.between(1, 2));
  plan.producers = 1;
  plan.quorum_acks = plan.peril != kAnyLoss && prng.chance(50);
  plan.transactions = plan.peril != kAnyLoss && prng.chance(20);
  plan.shares = plan.peril != kAnyLoss && prng.chance(4);
  plan.new_producers = prng.chance(50);
  plan.under_replicated = prng.chance(50);
  plan.administration = prng.chance(60);
  plan.clock_faults = prng.chance(15);
  plan.disk_full = prng.chance(50);
  plan.tiny_limit_percent = prng.chance(40) ? 50 : 0;
  plan.faulty = std::chrono::seconds(prng.between(6, 12));
  plan.between_faults = from_ms(prng.between(300, 2000));
  draw_tier_settings(prng, plan);
  if (plan.shares) plan.node_configs.merge(ShareWorkload::draw_broker_configs(prng));
  if (plan.peril != kAnyLoss) return plan;
  // Elections lose records of the tiered topics, but none of __remote_log_metadata.
  plan.node_configs.insert({{"log.flush.interval.messages", "1"}, {"unclean.recovery.timeout.ms", "1000"}});
  plan.topic_configs.insert({{"flush.messages", "1000000"}, {"unclean.leader.election.enable", "true"}});
  plan.topic_configs["min.insync.replicas"] = "1";
  plan.replicas = 2;  // for alternate_replicas()
  plan.faulty += 5s;
  plan.between_faults *= 4;
  return plan;
}

class TieredWorkload final : public Workload {
 public:
  TieredWorkload(ClusterWorld& cluster, const ClientWorld& clients)
      : cluster_(cluster),
        invariants_(cluster.invariants()),
        lane_(clients.lane),
        server_(cluster.world()),
        faults_(server_, clients),
        tier_(invariants_, server_.bucket, clients, !cluster.plan().clock_faults),
        reader_(clients, invariants_, tier_),
        expiring_(clients, cluster.plan().topic_configs) {
    server_.bucket.min_part_bytes = 1;
    server_.bucket.page_size = clients.prng.between(1, 20);
  }

  void start() override {
    faults_.start();
    reader_.start();
    expiring_.start();
    watch_caches();
    if (cluster_.plan().peril == DiskPeril::kAnyLoss)
      alternation_ = lane_.after(2s, [this] { alternate_replicas(1); });
  }
  void calm_down() override {
    faults_.stop();
    expiring_.stop();
    alternation_.cancel();
  }
  std::vector<ProgressGoal> progress_goals() const override { return {}; }
  void finish(const RunUntil& /*run_until*/) override {
    await("stalled tiering", [this, end = first_ledger().committed_end()] {
      return first_replica_where([end](const ReplicaSight& sight) { return sight.shadow.start() < end; });
    });
    read_everything();
    await_sweep();
    check_restores();
    if (cluster_.world().faults().chance(30)) restart_without_store();
  }

 private:
  // Runs the world until `flaw` returns no text.
  void await(std::string_view invariant, const std::function<std::string()>& flaw, Duration limit = 60s) {
    const Instant deadline = cluster_.world().now() + limit;
    while (cluster_.report().clean() && !flaw().empty()) {
      if (cluster_.world().now() > deadline) return cluster_.report().violate(invariant, flaw());
      cluster_.world().run_for(100ms);
    }
  }

  // Its producer is still running.
  TopicPartition first_partition() const {
    return {invariants_.image()->topic(ClusterAdmin::topic(0))->id, PartitionId(0)};
  }
  const PartitionLedger& first_ledger() const { return invariants_.partitions().at(first_partition()); }

  std::string first_replica_where(const std::function<bool(const ReplicaSight&)>& is_wrong) const {
    const PartitionLedger& ledger = first_ledger();
    for (const auto& [broker, sight] : ledger.replicas())
      if (ledger.registration()->replicas.contains(broker) && is_wrong(sight))
        return fmt::format("{} on broker {} has the local offsets {} to {}", ledger.name(), broker.value,
                           sight.shadow.start(), sight.log_end);
    return "";
  }

  std::string first_unread() const {
    if (reader_.unread().empty()) return "";
    const HistoryReader::Range& range = reader_.unread().front();
    return fmt::format("{} cannot be read at offset {}", invariants_.partitions().at(range.id).name(),
                       range.offset);
  }

  void read_everything() {
    std::deque<HistoryReader::Range> ranges;
    for (const TopicPartition& id : tier_.partitions())
      ranges.push_back({id, 0, invariants_.partitions().at(id).committed_end()});
    reader_.read(std::move(ranges));
    await("remote read", [this] { return first_unread(); });
  }

  // Uploads go on, so only the objects that exist now count.
  void await_sweep() {
    const S3Bucket& bucket = server_.bucket;
    std::set<std::string> suspects;
    for (const auto& [key, object] : bucket.objects) suspects.insert(key);
    const auto uploads = bucket.uploads;
    await("orphan object", [&] {
      std::erase_if(suspects, [&](const std::string& key) {
        return !bucket.objects.contains(key) || tier_.is_needed(key);
      });
      for (const auto& [id, upload] : uploads)
        if (bucket.uploads.contains(id)) return "a multipart upload of " + upload.key;
      return suspects.empty() ? "" : *suspects.begin();
    });
  }

  void check_restores() {
    for (const TopicPartition& id : tier_.partitions()) {
      const PartitionLedger& ledger = invariants_.partitions().at(id);
      const auto leader = ledger.replicas().find(invariants_.image()->partition(id)->leader);
      if (leader == ledger.replicas().end() || leader->second.shadow.start() <= tier_.highest_start(id))
        continue;
      const std::string flaw =
          find_restore_flaw(server_.bucket, {std::string(invariants_.image()->topic(id.topic_id)->name), id},
                            ledger, tier_.highest_start(id), leader->second.shadow.start());
      if (!flaw.empty() && cluster_.report().clean())
        cluster_.report().violate("restore", ledger.name() + ": " + flaw);
      cluster_.rare().met("tier: a restore was planned");
    }
  }

  void restart_without_store() {
    constexpr Duration kLimit = 20s;
    const auto await_new_records = [&] {
      await(
          "store outage",
          [this, end = first_ledger().committed_end()] {
            return first_replica_where(
                [end](const ReplicaSight& sight) { return sight.high_watermark <= end + 20; });
          },
          kLimit);
    };
    cluster_.rare().met("tier: all brokers restarted without the store");
    server_.stop(Crash::kPowerLoss);
    const int64_t local_from = first_ledger().committed_end();
    await_new_records();  // no follower needs the store after that
    if (!cluster_.report().clean()) return;
    for (ClusterWorld::Node& node : cluster_.nodes()) {
      if (node.is_broker) cluster_.crash(node, Crash::kProcessKill);
      cluster_.start(node);
    }
    await_new_records();
    reader_.read({{first_partition(), local_from, first_ledger().committed_end()}});
    await(
        "store outage", [this] { return first_unread(); }, kLimit);
    server_.start();
  }

  // One replica is down at a time, so each unclean election discards what the other one has uploaded.
  void alternate_replicas(size_t turn) {
    const ReplicaList& replicas = invariants_.image()->partition(first_partition())->replicas;
    ClusterWorld::Node& node = *cluster_.by_id(replicas[turn % replicas.size()].value);
    const Duration down = from_ms(cluster_.world().faults().between(3000, 6000));
    for (ClusterWorld::Node& each : cluster_.nodes()) cluster_.ill(each, down + 2s);
    if (node.running()) cluster_.crash(node, Crash::kProcessKill);
    node.down_until = cluster_.world().now() + down;
    alternation_ = lane_.after(down, [this, &node, turn] {
      cluster_.start(node);
      alternate_replicas(turn + 1);
    });
  }

  void watch_caches() {
    const int64_t limit = std::stoll(cluster_.plan().node_configs.at(kCacheSizeKey));
    for (ClusterWorld::Node& node : cluster_.nodes()) {
      const int64_t bytes = cached_bytes(node.machine->disk());
      if (bytes > limit / 2) cluster_.rare().met("tier: a cache is over half full");
      if (bytes > limit)
        cluster_.report().violate(
            "cache limit", fmt::format("node {} caches {} bytes, with a limit of {}", node.id, bytes, limit));
    }
    timer_ = lane_.after(1s, [this] { watch_caches(); });
  }

  ClusterWorld& cluster_;
  ClusterInvariants& invariants_;
  io::Lane& lane_;
  S3Server server_;
  StoreFaults faults_;
  TierLedger tier_;
  HistoryReader reader_;
  ExpiringTopics expiring_;
  io::Timer timer_, alternation_;
};

}  // namespace

ClusterRunResult run_tiered(const ClusterRunOptions& options) {
  Prng prng(options.seed, "plan");
  return run_script(options, draw_tiered_plan(prng), nullptr);
}

std::unique_ptr<Workload> make_tiered_workload(ClusterWorld& cluster, const ClientWorld& clients) {
  return std::make_unique<TieredWorkload>(cluster, clients);
}

}  // namespace moldau::sim
