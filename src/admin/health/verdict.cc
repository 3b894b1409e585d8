#include "admin/health/verdict.h"

#include <fmt/format.h>

#include <set>
#include <span>

#include "base/metrics/size_text.h"

namespace moldau::health {
namespace {

struct PartitionFault {
  std::string_view kind, text;
};

constexpr PartitionFault kHealthFaults[] = {{"offline", "without a leader"},
                                            {"under_min_isr", "below the min ISR, so acks=all fails"},
                                            {"under_replicated", "under-replicated"}};
constexpr const PartitionFault *kOffline = &kHealthFaults[0], *kUnderMinIsr = &kHealthFaults[1],
                               *kUnderReplicated = &kHealthFaults[2];

constexpr PartitionFault kStopFaults[] = {
    {"too_few_replicas", "with no replica to spare: raise the replication factor or lower the min ISR"},
    {"would_be_offline", "would have no leader"},
    {"would_be_under_min_isr", "would be below the min ISR"},
    {"needed_for_recovery", "already offline or below the min ISR, and waiting for this broker's replica"}};
constexpr const PartitionFault *kTooFewReplicas = &kStopFaults[0], *kWouldBeOffline = &kStopFaults[1],
                               *kWouldBeUnderMinIsr = &kStopFaults[2], *kNeededForRecovery = &kStopFaults[3];

// One reason for each fault that `fault_of` finds, in the order of `faults`.
void add_partitions(Verdict& verdict, const ClusterState& state, std::span<const PartitionFault> faults,
                    const auto& fault_of) {
  for (const PartitionFault& fault : faults) {
    const size_t before = verdict.partitions.size();
    for (const SurveyedPartition& p : state.partitions)
      if (fault_of(p) == &fault) verdict.partitions.push_back({fault.kind, &p});
    if (const size_t count = verdict.partitions.size() - before; count > 0)
      verdict.reasons.push_back(
          {fault.kind, fmt::format("{} partition{} {}", count, count == 1 ? "" : "s", fault.text)});
  }
}

const PartitionFault* health_fault(const SurveyedPartition& p) {
  if (p.leader < 0) return kOffline;
  if (std::ssize(p.isr) < p.min_isr()) return kUnderMinIsr;
  const auto assigned = std::ranges::count_if(p.replicas, [](int32_t id) { return id >= 0; });
  return std::ssize(p.isr) < assigned - std::ssize(p.adding) ? kUnderReplicated : nullptr;
}

const PartitionFault* stop_fault(const ClusterState& state, const SurveyedPartition& p, int32_t broker) {
  if (!p.has_replica_on(broker)) return nullptr;
  const auto stays = [&](int32_t id) { return id != broker && state.is_up(id); };
  const int64_t left = std::ranges::count_if(p.isr, stays);
  // A replica in an offline directory cannot rejoin before its broker restarts.
  const bool can_rejoin = state.is_up(broker) && std::ranges::find(p.offline, broker) == p.offline.end();
  if (std::ranges::find(p.isr, broker) == p.isr.end())
    return can_rejoin && (p.leader < 0 || left < p.min_isr()) ? kNeededForRecovery : nullptr;
  if (std::ssize(p.replicas) <= p.min_isr()) return kTooFewReplicas;
  if (left == 0 || p.leader < 0) return kWouldBeOffline;
  if (left < p.min_isr()) return kWouldBeUnderMinIsr;
  // With quorum acknowledgements, all but k members of the ISR may lack a record. An election needs one more than those.
  const bool needs_log_ends = p.quorum_required_acks > 0 && !stays(p.leader);
  return needs_log_ends && left <= std::ssize(p.isr) - p.min_isr() ? kWouldBeOffline : nullptr;
}

void add_offline_replicas(Verdict& verdict, const ClusterState& state) {
  std::map<int32_t, size_t> by_broker;
  for (const SurveyedPartition& p : state.partitions)
    for (const int32_t id : p.offline)
      if (state.is_up(id)) ++by_broker[id];
  for (const auto& [id, count] : by_broker)
    verdict.reasons.push_back(
        {"offline_log_dir",
         fmt::format(
             "broker {} has {} replica{} in an offline log directory: its disk has failed or was replaced",
             id, count, count == 1 ? "" : "s")});
}

void add_stalled_disks(Verdict& verdict, const ClusterState& state) {
  for (const auto& [node, report] : state.storage) {
    if (report.stall.empty()) continue;
    const std::string prefix = fmt::format("node {}: ", node);  // the command's errors have it already
    verdict.reasons.push_back(
        {"stalled_disk", report.stall.starts_with(prefix) ? report.stall : prefix + report.stall});
  }
}

// A verdict outlasts its cause, so it counts only while it keeps a replica out.
void add_degraded_brokers(Verdict& verdict, const ClusterState& state) {
  for (const auto& [node, report] : state.storage)
    for (const ReportedDegradation& degraded : report.degraded) {
      const auto is_left_out = [&](const SurveyedPartition& p) {
        return p.has_replica_on(degraded.broker) && std::ranges::count(p.isr, degraded.broker) == 0;
      };
      if (std::ranges::any_of(state.partitions, is_left_out))
        verdict.reasons.push_back(
            {"degraded_broker", fmt::format("broker {} has been degraded for {} s: {}", degraded.broker,
                                            degraded.age_ms / 1000, degraded.cause)});
    }
}

void add_full_disks(Verdict& verdict, const ClusterState& state) {
  for (const auto& [node, report] : state.storage)
    for (const ReportedDisk& disk : report.full_disks)
      verdict.reasons.push_back(
          {"disk_full",
           fmt::format("the disk of {} on node {} is full: {} is free, less than the reserve of {}",
                       disk.path, node, size_text(disk.free_bytes), size_text(disk.reserve_bytes))});
}

void add_tls_failures(Verdict& verdict, const ClusterState& state, std::optional<int32_t> stopping) {
  for (const auto& [id, cause] : state.tls_failures)
    if (id != stopping)
      verdict.reasons.push_back(
          {"tls_failure", fmt::format("new connections to node {} fail: {}", id, cause)});
}

const SurveyedPartition* partition_of(const ClusterState& state, const ReportedDamage& damage) {
  const auto key = [](const SurveyedPartition& p) {
    return std::pair<std::string_view, int32_t>(p.topic, p.index);
  };
  const std::pair<std::string_view, int32_t> wanted(damage.topic, damage.partition);
  const auto at = std::ranges::lower_bound(state.partitions, wanted, {}, key);
  return at != state.partitions.end() && key(*at) == wanted ? &*at : nullptr;
}

void add_damage(Verdict& verdict, const ClusterState& state) {
  constexpr int64_t kMaxNamed = 10;
  constexpr std::string_view kDamagedReplica = "damaged_replica";
  std::set<const SurveyedPartition*> listed;
  for (const Verdict::Partition& each : verdict.partitions) listed.insert(each.partition);
  int64_t named = 0, total = 0;
  for (const std::string_view kind : {kNoIntactCopy, kDamagedReplica})
    for (const auto& [node, report] : state.storage)
      for (const ReportedDamage& damage : report.damage) {
        if ((damage.state == kNoIntactCopy) != (kind == kNoIntactCopy)) continue;
        if (named++ < kMaxNamed) verdict.reasons.push_back({kind, damage.text(node)});
        const SurveyedPartition* p = partition_of(state, damage);
        if (p && listed.insert(p).second) verdict.partitions.push_back({kind, p});
      }
  for (const auto& [node, report] : state.storage) total += report.damage_count;
  if (total > kMaxNamed)
    verdict.reasons.push_back(
        {kDamagedReplica,
         fmt::format("{} ranges are damaged in all; `moldau storage damage` lists them", total)});
}

// The node may have the only intact copy.
void add_awaited_repair(Verdict& verdict, const ClusterState& state, int32_t stopping) {
  for (const auto& [node, report] : state.storage)
    for (const ReportedDamage& damage : report.damage) {
      if (node == stopping || damage.state != kRepairing) continue;
      const SurveyedPartition* p = partition_of(state, damage);
      if (p && p->has_replica_on(stopping) && state.is_up(stopping))
        return verdict.reasons.push_back({"needed_for_repair", damage.text(node)});
    }
}

// Internal topics have many partitions, which would fill a short list.
Verdict with_users_topics_first(Verdict verdict) {
  std::ranges::stable_partition(verdict.partitions, [](const Verdict::Partition& each) {
    return !each.partition->topic.starts_with("__");
  });
  return verdict;
}

std::string why_voter_lags(const QuorumView& quorum, const QuorumMember& voter) {
  if (!quorum.is_caught_up(voter.id))
    return fmt::format("voter {} is not caught up with active controller {}", voter.id, quorum.leader);
  return fmt::format(
      "voter {0} runs with a new disk, and does not vote. If the old disk will not return, run `moldau "
      "quorum remove {0}`, then `moldau quorum add {0} --listener NAME://HOST:PORT`",
      voter.id);
}

void add_brokers_that_are_not_up(Verdict& verdict, const ClusterState& state) {
  for (const auto& [id, broker] : state.brokers) {
    switch (broker.condition) {
      case BrokerCondition::kUp: break;
      case BrokerCondition::kFenced:
        verdict.reasons.push_back({"fenced_broker", fmt::format("broker {} is fenced", id)});
        break;
      case BrokerCondition::kUnresponsive:
        verdict.reasons.push_back(
            {"unresponsive_broker",
             fmt::format("broker {} does not respond, or cannot reach the active controller", id)});
        break;
      case BrokerCondition::kStopping:
        verdict.reasons.push_back({"stopping_broker", fmt::format("broker {} is shutting down", id)});
        break;
      case BrokerCondition::kLagging:
        verdict.reasons.push_back(
            {"lagging_broker", fmt::format("broker {} lags behind the metadata log", id)});
        break;
    }
  }
}

}  // namespace

Verdict judge_health(const ClusterState& state) {
  Verdict verdict;
  add_stalled_disks(verdict, state);
  add_degraded_brokers(verdict, state);
  for (const QuorumMember& member : state.quorum.members)
    if (member.is_voter && !member.caught_up)
      verdict.reasons.push_back({"lagging_voter", why_voter_lags(state.quorum, member)});
  add_brokers_that_are_not_up(verdict, state);
  add_tls_failures(verdict, state, std::nullopt);
  for (const auto& [node, report] : state.storage)
    for (const std::string& message : report.stuck_replicas)
      verdict.reasons.push_back({"stuck_replica", message});
  add_offline_replicas(verdict, state);
  add_partitions(verdict, state, kHealthFaults, health_fault);
  add_damage(verdict, state);
  add_full_disks(verdict, state);
  const auto add_messages = [&](const char* code, std::vector<std::string> StorageReport::*messages) {
    for (const auto& [node, report] : state.storage)
      for (const std::string& message : report.*messages)
        verdict.reasons.push_back({code, fmt::format("broker {}: {}", node, message)});
  };
  add_messages("stuck_dead_letters", &StorageReport::stuck_dead_letters);
  add_messages("stalled_mirror", &StorageReport::stalled_mirrors);
  add_messages("stalled_queue", &StorageReport::stalled_queues);
  add_messages("schema_registry", &StorageReport::registry_problems);
  for (const auto& [node, report] : state.storage)
    for (const TierProblem& problem : report.tier.problems)
      verdict.reasons.push_back({problem.kind == kDamagedObject ? kDamagedObject : kTierFailure,
                                 fmt::format("broker {}: {}", node, problem.message)});
  if (std::ranges::any_of(state.storage, [](const auto& node) { return node.second.cleanup_paused; }))
    verdict.reasons.push_back({"cleanup_paused",
                               "retention and compaction are paused. Check their settings, then run `moldau "
                               "config alter broker default --set log.cleanup.paused=false`"});
  return with_users_topics_first(std::move(verdict));
}

Result<Verdict> judge_stop(const ClusterState& state, int32_t node) {
  const QuorumMember* voter = state.quorum.voter(node);
  if (!voter && !state.brokers.contains(node))
    return fail(
        ErrorCode::kBrokerIdNotRegistered,
        fmt::format("node {} is neither a registered broker nor a voter; `moldau cluster brokers` and "
                    "`moldau quorum describe` list them",
                    node));
  Verdict verdict;
  const int64_t voters = state.quorum.voter_count();
  if (voter) {
    // A node that is shutting down still fetches the metadata log after its broker is fenced.
    const int64_t left = std::ranges::count_if(state.quorum.members, [&](const QuorumMember& m) {
      return m.is_voter && m.caught_up && m.id != node &&
             (!state.brokers.contains(m.id) || state.is_up(m.id));
    });
    if (left < majority_of(voters))
      verdict.reasons.push_back(
          {"would_lose_quorum", fmt::format("the controller quorum needs {} of {} voters, and would have {}",
                                            majority_of(voters), voters, left)});
  }
  add_tls_failures(verdict, state, node);
  add_awaited_repair(verdict, state, node);
  add_partitions(verdict, state, kStopFaults,
                 [&](const SurveyedPartition& p) { return stop_fault(state, p, node); });
  return with_users_topics_first(std::move(verdict));
}

Verdict verdict_without_state(const Error& why) {
  if (why.code == ErrorCode::kClusterAuthorizationFailed || why.code == ErrorCode::kTopicAuthorizationFailed)
    return {{{"not_authorized", why.message}}, {}};
  return {
      {{why.code == ErrorCode::kNotController ? "no_active_controller" : "no_current_metadata", why.message}},
      {}};
}

}  // namespace moldau::health
