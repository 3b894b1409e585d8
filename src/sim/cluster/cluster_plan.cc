#include "sim/cluster/cluster_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "sim/groups/group_workload.h"
#include "sim/s3/s3_server.h"
#include "sim/shares/share_workload.h"
#include "sim/streams/streams_workload.h"

namespace moldau::sim {
namespace {

// Configured sizes and intervals that would otherwise never matter in a run of a few seconds.
void draw_small_settings(Prng& prng, ClusterPlan& plan) {
  const auto set = [&](const char* key, int64_t least, int64_t most) {
    plan.node_configs[key] = std::to_string(prng.between(least, most));
  };
  if (prng.chance(60)) plan.tiny_limit_percent = prng.chance(50) ? 50 : 100;
  for (const char* key : {"controller.quorum.fetch.max.bytes", "offsets.load.buffer.size",
                          "transaction.state.log.load.buffer.size"})
    if (prng.chance(plan.tiny_limit_percent * 2 / 3)) set(key, 1, prng.chance(50) ? 1 : 600);
  // With one batch in each fetch, a follower that flushes is slower than the producers.
  if (prng.chance(plan.tiny_limit_percent / 2)) set("replica.fetch.max.bytes", 4000, 8000);
  if (!plan.compaction && plan.victim == 0 && prng.chance(70)) return;
  set("log.initial.task.delay.ms", 0, 500);
  for (const char* key :
       {"log.flush.offset.checkpoint.interval.ms", "log.flush.start.offset.checkpoint.interval.ms",
        "replica.high.watermark.checkpoint.interval.ms", "log.retention.check.interval.ms"})
    set(key, 500, 3000);
  if (!plan.compaction) return;
  set("log.cleaner.backoff.ms", 150, 600);
  if (prng.chance(70)) return;
  // The coordinators' topics are compacted too.
  set("log.roll.ms", 1000, 3000);
  set("log.cleaner.delete.retention.ms", 0, 1000);
}

void draw_tier_settings(Prng& prng, ClusterPlan& plan) {
  const auto between = [&prng](int64_t min, int64_t max) { return std::to_string(prng.between(min, max)); };
  const std::map<std::string, std::string> configs = {
      {"remote.log.storage.system.enable", "true"},
      {"moldau.deleted.topic.retention.ms", "0"},
      {"rsm.config.storage.s3.bucket.name", std::string(S3Bucket::kName)},
      {"rsm.config.storage.s3.endpoint.url", fmt::format("http://{}:{}", S3Server::kHost, S3Server::kPort)},
      {"rsm.config.storage.s3.api.call.attempt.timeout", "1500"},
      {"rsm.config.storage.s3.api.call.timeout", between(2000, 5000)},
      {"rsm.config.storage.aws.access.key.id", "simulated"},
      {"rsm.config.storage.aws.secret.access.key", "simulated"},
      {"rsm.config.key.prefix", std::string(kTierKeyPrefix)},
      {"rsm.config.chunk.size", between(300, 4000)},
      {kTierCacheSizeKey, between(20'000, 60'000)},
      {"rlmm.config.remote.log.metadata.topic.num.partitions", between(1, 2)},
      {"rlmm.config.remote.log.metadata.consume.wait.ms", between(2000, 8000)},
      {"remote.log.manager.task.interval.ms", "300"},
      {"remote.log.manager.task.retry.backoff.ms", "100"},
      {"remote.log.manager.task.retry.backoff.max.ms", "1000"},
      {"follower.fetch.last.tiered.offset.enable", prng.chance(30) ? "true" : "false"},
      {"log.initial.task.delay.ms", "100"},
      {"log.segment.delete.delay.ms", "500"},
      {"log.retention.check.interval.ms", between(300, 1500)},
      {"log.flush.start.offset.checkpoint.interval.ms", between(500, 20'000)}};
  for (const auto& [key, value] : configs) plan.node_configs[key] = value;
  plan.isolation.tier_lane = true;
  plan.producers = 1;
  plan.topic_configs["remote.storage.enable"] = "true";
  plan.topic_configs["internal.segment.bytes"] = between(1000, 4000);
  const bool by_size = !plan.clocks_agree() || prng.chance(60);
  plan.topic_configs[by_size ? "local.retention.bytes" : "local.retention.ms"] =
      between(1, prng.chance(60) ? 1 : 3000);
  if (plan.peril != DiskPeril::kAnyLoss) return;
  plan.unclean_elections = false;  // of all partitions, which include those of the catalog
  if (plan.outages || plan.quorum_acks) return;
  // Two replicas take turns, and each discards what the other one has uploaded.
  plan.replicas = 2;
  plan.topic_configs["unclean.leader.election.enable"] = "true";
  plan.topic_configs["min.insync.replicas"] = "1";
  plan.faulty += std::chrono::seconds(7);
  plan.between_faults *= 4;
}

void draw_damage_settings(Prng& prng, ClusterPlan& plan) {
  plan.node_configs["log.scrub.interval.ms"] = std::to_string(prng.between(1000, 3000));
  plan.node_configs.insert({{"log.initial.task.delay.ms", "100"}, {"log.cleaner.backoff.ms", "400"}});
}

void draw_outage_settings(Prng& prng, ClusterPlan& plan) {
  plan.topic_configs["flush.messages"] = "1";
  plan.topic_configs.erase("unclean.leader.election.enable");
  plan.unclean_elections = false;
  // A synced log that no other one confirms waits that long for an absent replica.
  plan.node_configs.try_emplace("unclean.recovery.timeout.ms", "10000");
  plan.node_configs["moldau.journal.bytes"] = std::to_string(65536 << prng.below(5));
  plan.faulty /= 2;  // the outages come first
}

void draw_victim_faults(Prng& prng, ClusterPlan& plan) {
  const int64_t nodes = plan.first_broker() + plan.brokers - 1;
  plan.victim = static_cast<int>(prng.between(prng.chance(70) ? plan.first_broker() : 1, nodes));
  for (int kinds = prng.chance(70) ? 1 : 3; kinds > 0; --kinds)
    plan.victim_faults.push_back(prng.chance(30)
                                     ? VictimFault::kFile
                                     : static_cast<VictimFault>(prng.below(kVictimFaultNames.size())));
  plan.between_faults *= 3;
}

void allow_any_loss(Prng& prng, ClusterPlan& plan) {
  plan.members = 0;
  plan.node_configs["unclean.recovery.timeout.ms"] = std::to_string(prng.between(1000, 2000));
  plan.unclean_elections = prng.chance(40);
  if (prng.chance(30)) plan.topic_configs["unclean.leader.election.enable"] = "true";
}

void draw_group_settings(Prng& prng, ClusterPlan& plan) {
  if (plan.groups) plan.node_configs.merge(GroupWorkload::broker_configs());
  if (plan.shares) {
    plan.node_configs.merge(ShareWorkload::draw_broker_configs(prng));
    plan.node_configs["share.coordinator.state.topic.min.isr"] = std::to_string(plan.min_isr);
  }
  if (plan.streams) plan.node_configs.merge(StreamsWorkload::draw_broker_configs(prng));
  if ((!plan.shares && !plan.streams) || prng.chance(65)) return;
  // New coordinators replay compacted records, and pruning deletes segments.
  plan.node_configs.insert({{"log.initial.task.delay.ms", "100"},
                            {"log.retention.check.interval.ms", "2000"},
                            {"log.cleaner.backoff.ms", "500"},
                            {"log.roll.ms", std::to_string(prng.between(1000, 3000))},
                            {"log.cleaner.delete.retention.ms", std::to_string(prng.between(0, 1000))}});
}

DiskPeril draw_peril(Prng& prng, const ClusterPlan& plan, std::optional<Feature> forced) {
  using enum DiskPeril;
  if (draw_feature(prng, Feature::kAnyLoss, plan, forced)) return kAnyLoss;
  // Without a flush, an outage can take the last copy of a record.
  if (draw_feature(prng, Feature::kLostDisks, plan, forced))
    return !plan.outages ? kOneCopyLeft : forced == Feature::kLostDisks ? kAnyLoss : kFlushed;
  if (plan.outages) return kFlushed;
  const uint64_t kind = prng.below(plan.victim > 0 ? 65 : 100);
  return kind < 32 ? kNone : kind < 65 ? kFlushed : kind < 77 ? kOneAtATime : kOneLossy;
}

// Numbers are only set to 1 here.
ClusterPlan draw_features(Prng& prng, std::optional<Feature> forced) {
  using enum Feature;
  ClusterPlan plan;
  const auto draws = [&](Feature feature) { return draw_feature(prng, feature, plan, forced); };
  plan.victim = draws(kVictim);
  plan.outages = draws(kOutages);
  plan.peril = draw_peril(prng, plan, forced);
  plan.damage = draws(kDamage);
  plan.tiered = draws(kTiering);
  plan.directories = draws(kDirectories);
  plan.recovery = draws(kRecovery);
  plan.quorum_acks = draws(kQuorumAcks);
  plan.administration = draws(kAdministration);
  plan.heal_delay_ms = draws(kHealing);
  plan.clock_faults = draws(kClocks);
  plan.disk_full = draws(kFullDisks);
  plan.disk_stalls = draws(kStalls);
  plan.half_dead = draws(kHalfDead);
  plan.byte_rate_quota = draws(kQuotas);
  plan.transactions = draws(kTransactions);
  plan.groups = draws(kGroups);
  plan.shares = draws(kShares);
  plan.streams = draws(kStreams);
  plan.compaction = draws(kCompaction);
  return plan;
}

void draw_shape(Prng& prng, ClusterPlan& plan) {
  plan.lanes = 1 + static_cast<int>(prng.below(2));
  plan.combined = prng.chance(plan.loses_disks() ? 35 : 85);
  const bool lossy = plan.peril == DiskPeril::kOneAtATime || plan.peril == DiskPeril::kOneLossy;
  plan.eligible_leaders = plan.peril == DiskPeril::kOneLossy || plan.loses_disks() || plan.quorum_acks ||
                          plan.victim > 0 || prng.chance(plan.outages ? 70 : 30);
  plan.min_isr = prng.chance(80) || lossy || plan.victim > 0 ? 2 : 1;
  plan.topics = 1 + static_cast<int>(prng.below(2));
  plan.partitions = 1 + static_cast<int>(prng.below(2));
  if (plan.quorum_acks && plan.combined && prng.chance(25)) {
    plan.brokers = plan.replicas = 4 + static_cast<int>(prng.below(2));
    plan.k = 2 + static_cast<int>(prng.below(2));
  }
  if (plan.heal_delay_ms > 0) {
    plan.heal_delay_ms = static_cast<int>(prng.between(100, 2000));
    plan.brokers = std::max(plan.brokers, 4);
    plan.racks = prng.chance(50);
  }
}

void draw_configs(Prng& prng, ClusterPlan& plan) {
  plan.topic_configs["min.insync.replicas"] = std::to_string(plan.min_isr);
  if (plan.peril == DiskPeril::kFlushed) plan.topic_configs["flush.messages"] = "1";
  if (prng.chance(plan.damage || plan.victim > 0 ? 80 : 60))
    plan.topic_configs["internal.segment.bytes"] =
        std::to_string(prng.between(1000, plan.damage ? 5000 : 11'000));
  if (prng.chance(60)) plan.topic_configs["index.interval.bytes"] = std::to_string(prng.below(1000));
  if (prng.chance(15)) plan.topic_configs["message.timestamp.type"] = "LogAppendTime";
  if (prng.chance(15)) plan.topic_configs["compression.type"] = "zstd";
  if (plan.quorum_acks && prng.chance(15)) plan.topic_configs["quorum.acks.opt.in"] = "true";
  if (prng.chance(50)) plan.snapshot_every_bytes = 500 + static_cast<int64_t>(prng.below(3000));
  plan.under_replicated = prng.chance(50);
  if (plan.byte_rate_quota > 0) {
    // A partition's producers send about 5 KB/s. Throttle times stay far below kClientPatience.
    plan.byte_rate_quota = plan.topics * plan.partitions * (2000 + static_cast<int>(prng.below(4000)));
    plan.node_configs["quota.window.num"] = "2";  // a burst of one second
  }
  if (prng.chance(30)) plan.node_configs["broker.crash.detection.enable"] = "false";
  // As with the defaults, the witnesses are heard before a leader drops them from its ISR.
  if (plan.half_dead) plan.node_configs["replica.lag.time.max.ms"] = "10000";
  // Without a reserve, every kind of write meets the full disk.
  if (prng.chance(50)) plan.node_configs["moldau.disk.reserve.bytes"] = "0";
}

// The perils of logs that are not synced keep more of the seeds with Kafka's defaults.
void draw_defaults(Prng& prng, ClusterPlan& plan) {
  const bool loses_nothing = plan.peril == DiskPeril::kNone || plan.peril == DiskPeril::kFlushed;
  plan.moldau_defaults = plan.min_isr == 2 && plan.replicas >= 3 && prng.chance(loses_nothing ? 70 : 25);
  if (!plan.moldau_defaults) return;
  // The default min ISR of two replicas is 1, which lets a single disk hold records.
  const bool lowers_factors = plan.administration || plan.compaction;
  if (!lowers_factors ||
      (loses_nothing && plan.victim == 0 && !plan.damage && !plan.recovery && !plan.outages))
    plan.topic_configs.erase("min.insync.replicas");
  plan.topic_configs.erase("flush.messages");
}

}  // namespace

ClusterPlan draw_cluster_plan(Prng& prng, std::optional<Feature> forced) {
  ClusterPlan plan = draw_features(prng, forced);
  draw_shape(prng, plan);
  draw_configs(prng, plan);
  plan.producers = 1 + static_cast<int>(prng.below(2));
  plan.members = prng.chance(30) ? 1 + static_cast<int>(prng.below(3)) : 0;
  plan.keyed_transactions = prng.chance(60);
  plan.new_producers = prng.chance(70);
  plan.name_faults = prng.chance(40);
  plan.faulty = std::chrono::seconds(4 + prng.below(8));
  plan.between_faults = std::chrono::milliseconds(100 + prng.below(1500));
  if (plan.peril == DiskPeril::kAnyLoss) allow_any_loss(prng, plan);
  draw_small_settings(prng, plan);
  draw_group_settings(prng, plan);
  if (plan.victim > 0) draw_victim_faults(prng, plan);
  if (plan.outages) draw_outage_settings(prng, plan);
  if (plan.damage) draw_damage_settings(prng, plan);
  if (plan.tiered) draw_tier_settings(prng, plan);
  if (plan.byte_rate_quota == 0)
    plan.large_record_bytes = plan.topic_configs.contains("internal.segment.bytes") ? 500 : 3000;
  plan.mirror = draw_feature(prng, Feature::kMirror, plan, forced);
  plan.registry = draw_feature(prng, Feature::kRegistry, plan, forced);
  if (plan.registry)
    plan.node_configs.insert({{"log.initial.task.delay.ms", "100"}, {"log.cleaner.backoff.ms", "500"}});
  draw_defaults(prng, plan);
  plan.undelete = draw_feature(prng, Feature::kUndelete, plan, forced);
  if (plan.undelete) plan.node_configs["moldau.deleted.topic.retention.ms"] = "86400000";
  // Its checks need the transactional clients.
  plan.transactions |= forced == Feature::kBackup;
  plan.backup = plan.transactions && draw_feature(prng, Feature::kBackup, plan, forced);
  return plan;
}

std::vector<std::string> ClusterPlan::log_dirs() const {
  if (directories) return {"/data", "/more"};
  return {"/data"};
}

std::vector<std::string> ClusterPlan::all_dirs() const {
  std::vector<std::string> all = log_dirs();
  if (disk_stalls) all.push_back(metadata_dir());
  return all;
}

std::string ClusterPlan::text() const {
  const char* perils[] = {"kills", "flushed", "one-at-a-time", "one-lossy", "one-copy-left"};
  std::vector<std::string_view> names = feature_names(*this);
  if (peril != DiskPeril::kAnyLoss) names.insert(names.begin(), perils[static_cast<size_t>(peril)]);
  for (const VictimFault fault : victim_faults)
    names.push_back(kVictimFaultNames.at(static_cast<size_t>(fault)));
  return fmt::format("{} nodes, {} topics x {} partitions, min ISR {}{}{}{}{}{}, {}",
                     first_broker() + brokers - 1, topics, partitions, min_isr,
                     moldau_defaults ? " by default" : "", eligible_leaders ? ", ELR" : "",
                     tiny_limit_percent > 0 ? ", tiny limits" : "",
                     quorum_acks ? fmt::format(", k {} of {}", k, replicas) : "",
                     victim > 0 ? fmt::format(", node {} is bad", victim) : "", fmt::join(names, ", "));
}

}  // namespace moldau::sim
