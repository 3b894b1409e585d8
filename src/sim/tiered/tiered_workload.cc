#include "sim/tiered/tiered_workload.h"

#include <deque>

#include <fmt/format.h>

#include "sim/cluster/cluster_admin.h"
#include "sim/cluster/cluster_world.h"
#include "sim/invariants/allowances.h"
#include "sim/tiered/expiring_topics.h"
#include "sim/tiered/history_reader.h"
#include "sim/tiered/restore_check.h"
#include "sim/tiered/store_faults.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

int64_t cached_bytes(const SimFileSystem& disk) {
  int64_t bytes = 0;
  for (const std::string& path : disk.files_below("/data/remote-log-index-cache"))
    bytes += disk.content(path)->size();
  return bytes;
}

class TieredWorkload final : public Workload {
 public:
  TieredWorkload(ClusterWorld& cluster, const ClientWorld& clients)
      : cluster_(cluster),
        invariants_(cluster.invariants()),
        lane_(clients.lane),
        server_(cluster.world()),
        faults_(server_, clients),
        tier_(cluster, server_.bucket, clients),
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
  }
  void begin_faults() override {
    if (cluster_.plan().replicas == 2)
      lane_.post([this] { alternation_ = lane_.after(2s, [this] { alternate_replicas(1); }); });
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

  std::string first_replica_where(const std::function<bool(const ReplicaSight&)>& is_wrong,
                                  const ReplicaList& except = {}) const {
    const PartitionLedger& ledger = first_ledger();
    for (const auto& [broker, sight] : ledger.replicas())
      if (ledger.registration()->replicas.contains(broker) && !except.contains(broker) && is_wrong(sight))
        return fmt::format("{} on broker {} has the local offsets {} to {}", ledger.name(), broker.value,
                           sight.shadow.start(), sight.log_end);
    return "";
  }

  // A quorum commits without its slowest member, so the leader may have deleted what that one asks for next.
  bool needs_store(const ReplicaSight& follower) const {
    const PartitionLedger& ledger = first_ledger();
    const auto leader = ledger.replicas().find(ledger.registration()->leader);
    return leader != ledger.replicas().end() && follower.log_end < leader->second.local_start;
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
    // A quota makes it slow, so only a read that stands still is a fault.
    for (std::string unread; cluster_.report().clean() && !(unread = first_unread()).empty();)
      await("remote read", [&] { return first_unread() == unread ? unread : ""; });
  }

  bool is_of_existing_topic(const std::string& key) const {
    return std::ranges::any_of(tier_.partitions(),
                               [&](const auto& id) { return key.contains(id.topic_id.text()); });
  }

  // Uploads go on, so only the objects that exist now count.
  void await_sweep() {
    const S3Bucket& bucket = server_.bucket;
    std::set<std::string> suspects;
    for (const auto& [key, object] : bucket.objects) suspects.insert(key);
    // Only a broker that has seen a topic in this history of the metadata deletes its objects.
    const bool lacks_proof =
        cluster_.plan().recovery || std::ranges::all_of(cluster_.nodes(), [](const ClusterWorld::Node& node) {
          return !node.is_broker || node.lost_disks > 0;
        });
    if (lacks_proof &&
        std::erase_if(suspects, [&](const std::string& key) { return !is_of_existing_topic(key); }) > 0)
      allow(cluster_.rare(), Allowance::kUnprovenDeletion);
    const auto uploads = bucket.uploads;
    await("orphan object", [&] {
      std::erase_if(suspects, [&](const std::string& key) {
        return !bucket.objects.contains(key) || tier_.is_needed(key);
      });
      for (const auto& [id, upload] : uploads)
        if (bucket.uploads.contains(id) && (!lacks_proof || is_of_existing_topic(upload.key)))
          return "a multipart upload of " + upload.key;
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
            // A new replica starts from the store, so its reassignment waits and the old ones stay.
            return first_replica_where(
                [this, end](const ReplicaSight& sight) {
                  return sight.high_watermark <= end + 20 && !needs_store(sight);
                },
                first_ledger().registration()->adding_replicas);
          },
          kLimit);
    };
    cluster_.rare().met("tier: all brokers restarted without the store");
    server_.stop(Crash::kPowerLoss);
    const int64_t local_from = first_ledger().committed_end();
    await_new_records();  // no follower that has them needs the store after that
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
    const int64_t limit = std::stoll(cluster_.plan().node_configs.at(kTierCacheSizeKey));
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

std::unique_ptr<Workload> make_tiered_workload(ClusterWorld& cluster, const ClientWorld& clients) {
  return std::make_unique<TieredWorkload>(cluster, clients);
}

}  // namespace moldau::sim
