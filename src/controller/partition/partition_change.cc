#include "controller/partition/partition_change.h"

#include <algorithm>
#include <iterator>

#include "base/planted_bug.h"
#include "controller/partition/slack_change.h"
#include "metadata/defaults.h"

namespace moldau {
namespace {

bool is_no_change(const protocol::PartitionChangeRecord& r) {
  return !r.isr && !r.replicas && !r.removing_replicas && !r.adding_replicas && !r.directories &&
         !r.eligible_leader_replicas && !r.last_known_elr && r.leader == kNoLeaderChange &&
         r.leader_recovery_state == kNoRecoveryChange && r.slack == kNoSlackChange &&
         r.hand_over == kNoSlackChange && !r.in_conflict && !r.may_truncate;
}

bool contains_all(std::span<const int32_t> ids, std::span<const int32_t> others) {
  return std::ranges::all_of(others, [&](int32_t id) { return std::ranges::find(ids, id) != ids.end(); });
}

ReplicaList without(const ReplicaList& ids, const ReplicaList& others) {
  return ids.where([&](int32_t id) { return !others.contains(BrokerId(id)); });
}

ReplicaList within(const ReplicaList& ids, const ReplicaList& others) {
  return ids.where([&](int32_t id) { return others.contains(BrokerId(id)); });
}

// What the change leads to, before the election.
struct Wish {
  ReplicaAssignment assignment;
  ReplicaList isr;
  ReplicaList elr;
};

// By the replicas after the change: they are what the leader will count.
bool has_min_isr(const PartitionTarget& target, const Wish& wish) {
  return std::ssize(wish.isr) >=
         min_isr_for(static_cast<int32_t>(target.min_isr), wish.assignment.replicas, wish.assignment.adding);
}

// C5. An added replica that joins the ISR with this change has just copied the whole log, so it needs no report.
bool may_remove_last_copy(const PartitionTarget& target, const ReplicaAssignment& a,
                          const ReplicaList& staying) {
  return std::ranges::any_of(a.removing.raw(), [](int32_t id) { return id >= 0; }) &&
         std::ranges::all_of(staying.raw(), [&](int32_t number) {
           const BrokerId id(number);
           const bool joins = a.adding.contains(id) && !target.partition.isr.contains(id);
           return joins ? target.damaged(id) : target.may_be_damaged(id);
         });
}

// Those that were added have to be in the ISR, other than those that a later target takes back, for which Kafka would
// wait for ever. Where fewer are added than removed, all that stay have to be, since less would be left than before.
void complete_reassignment(const PartitionTarget& target, Wish& wish) {
  ReplicaAssignment& a = wish.assignment;
  if (a.removing.empty() && a.adding.empty()) return;
  const ReplicaList replicas = without(a.replicas, a.removing);
  const ReplicaList isr = without(wish.isr, a.removing);
  const ReplicaList adding = without(a.adding, a.removing);
  if (replicas.empty() || isr.empty() || !contains_all(isr.raw(), adding.raw())) return;
  if (adding.size() < a.removing.size() && !contains_all(isr.raw(), replicas.raw())) return;
  if (isr.size() < std::min(target.quorum_size, replicas.size())) return;
  if (may_remove_last_copy(target, a, isr)) return;
  if (!within(without(target.in_conflict.value_or(target.partition.in_conflict), wish.isr), a.removing)
           .empty())
    return;
  a = {replicas, {}, {}};
  wish.isr = isr;
}

// Whoever is no replica any more isn't eligible, other than in Kafka, which keeps its id without use.
ReplicaList eligible_leaders(const PartitionTarget& target, const Wish& wish) {
  const ReplicaList& isr = wish.isr;
  // An ISR that was empty when the feature was disabled leaves only the ELR to elect from.
  if (!target.elr_enabled && !(isr.empty() && target.partition.isr.empty())) return {};
  if (target.elr_enabled && has_min_isr(target, wish))
    return is_planted(PlantedBug::kEligibleNotCleared)
               ? target.partition.elr.where([&](int32_t id) { return !isr.contains(BrokerId(id)); })
               : ReplicaList{};
  std::vector<int32_t> eligible = target.partition.elr.to_vector();
  for (int32_t id : target.partition.isr.raw())
    if (!target.partition.elr.contains(BrokerId(id))) eligible.push_back(id);
  std::erase_if(eligible, [&](int32_t id) {
    const BrokerId broker(id);
    return isr.contains(broker) || broker == target.unclean_shutdown ||
           !wish.assignment.replicas.contains(broker);
  });
  std::ranges::sort(eligible);
  return ReplicaList(eligible);
}

Wish wish_of(const PartitionTarget& target) {
  const PartitionRegistration& p = target.partition;
  Wish wish{target.assignment.value_or(ReplicaAssignment{p.replicas, p.removing_replicas, p.adding_replicas}),
            target.isr.value_or(p.isr),
            {}};
  // Replicas that are being removed may have the best log.
  const bool awaits_logs = p.is_reassigning() && !p.has_leader() && target.compares_logs();
  if (!awaits_logs) complete_reassignment(target, wish);
  wish.elr = eligible_leaders(target, wish);
  return wish;
}

Elected next_leader(const PartitionTarget& target, const Wish& wish) {
  const PartitionRegistration& p = target.partition;
  const Elected elected =
      elect(target.election, {p, wish.assignment.replicas, wish.isr, wish.elr, target.acceptable,
                              target.elr_enabled || p.isr.empty(), target.avoided()});
  const bool takes_over = p.has_leader() && wish.isr.contains(elected.leader);
  const bool needs_logs = (!takes_over || elected.unclean) && target.compares_logs();
  return needs_logs || elected.leader == kNoBroker ? target.winner.value_or(Elected{}) : elected;
}

void put_leader(const PartitionTarget& target, Wish& wish, protocol::PartitionChangeRecord& record) {
  const PartitionRegistration& p = target.partition;
  const Elected elected = next_leader(target, wish);
  if (elected.leader == p.leader) return;
  record.leader = elected.leader.value;
  if (elected.leader == kNoBroker && target.compares_logs()) record.last_leader = p.leader.value;
  const bool joins = elected.leader != kNoBroker && !elected.unclean && !wish.isr.contains(elected.leader);
  if (joins || wish.elr.contains(elected.leader)) {
    std::vector<int32_t> eligible = wish.elr.without(elected.leader).to_vector();
    if (!wish.isr.empty()) {  // a longer log beats the ISR of a deposed leader
      std::ranges::copy(wish.isr.raw(), std::back_inserter(eligible));
      std::ranges::sort(eligible);
    }
    wish.isr = ReplicaList{elected.leader.value};
    wish.elr = ReplicaList(eligible);
    // It may be all that a reassignment waits for, and nobody would propose it later. After an unclean election the
    // leader does, when it has recovered.
    complete_reassignment(target, wish);
    wish.elr = within(wish.elr, wish.assignment.replicas);
    // The min ISR may have been lowered while there was no leader. This one then commits without the others.
    if (has_min_isr(target, wish)) wish.elr = {};
  }
  if (!elected.unclean) return;
  record.isr = std::vector<int32_t>{elected.leader.value};
  wish.elr = {};
  if (p.recovery_state != LeaderRecoveryState::kRecovering)
    record.leader_recovery_state = static_cast<int8_t>(LeaderRecoveryState::kRecovering);
}

// The leader that was lost is known until there is one again.
void put_last_known_leader(const PartitionTarget& target, protocol::PartitionChangeRecord& record) {
  const PartitionRegistration& p = target.partition;
  if (target.elr_enabled && record.leader == kNoLeader && p.has_leader() && p.last_known_elr.empty())
    record.last_known_elr = std::vector<int32_t>{p.leader.value};
  else if (record.leader >= 0 && !p.last_known_elr.empty())
    record.last_known_elr.emplace();
}

void put_isr(const PartitionTarget& target, const Wish& wish, protocol::PartitionChangeRecord& record) {
  if (record.isr || wish.isr == target.partition.isr) return;
  if (!wish.isr.empty() || target.elr_enabled ||
      within(target.partition.isr, wish.assignment.replicas).empty())
    record.isr = wish.isr.to_vector();
}

// See is_isr_suspect().
void put_suspicion(const PartitionTarget& target, protocol::PartitionChangeRecord& record) {
  const PartitionRegistration& p = target.partition;
  const bool leaderless = record.leader == kNoLeaderChange ? !p.has_leader() : record.leader == kNoLeader;
  if (leaderless && !record.isr && p.isr.size() == 1 && p.isr[0] == target.unclean_shutdown &&
      p.recovery_state != LeaderRecoveryState::kRecovering && target.compares_logs())
    record.leader_recovery_state = static_cast<int8_t>(LeaderRecoveryState::kRecovering);
}

// Followers and former replicas have to notice: the same leader begins a new epoch.
void put_epoch(const PartitionTarget& target, const Wish& wish, const MetadataVersion& version,
               protocol::PartitionChangeRecord& record) {
  if (record.leader != kNoLeaderChange) return;
  const PartitionRegistration& p = target.partition;
  const bool replica_leaves = std::ranges::any_of(p.replicas.raw(), [&](int32_t id) {
    return id >= 0 &&
           !wish.assignment.replicas.contains(BrokerId(id));  // a placeholder has nothing to notice
  });
  const bool isr_shrinks =
      version.epoch_bump_on_isr_shrink && record.isr && !contains_all(*record.isr, p.isr.raw());
  if (replica_leaves || isr_shrinks) record.leader = p.leader.value;
}

void put_assignment(const PartitionTarget& target, const ReplicaAssignment& wish,
                    const MetadataVersion& version, protocol::PartitionChangeRecord& record) {
  const PartitionRegistration& p = target.partition;
  if (wish.replicas != p.replicas) record.replicas = wish.replicas.to_vector();
  if (wish.removing != p.removing_replicas) record.removing_replicas = wish.removing.to_vector();
  if (wish.adding != p.adding_replicas) record.adding_replicas = wish.adding.to_vector();
  if (!version.directory_assignment || (!record.replicas && !target.directory)) return;
  std::vector<Uuid> directories;
  for (int32_t id : wish.replicas.raw()) {
    const BrokerId broker(id);
    if (target.directory && target.directory->broker == broker)
      directories.push_back(target.directory->id);
    else
      directories.push_back(p.replicas.contains(broker) ? p.directory_of(broker)
                                                        : target.directory_of_new(broker));
  }
  if (DirectoryList(directories) != p.directories) record.directories = std::move(directories);
}

void put_change_without_slack(const PartitionTarget& target, const MetadataVersion& version,
                              protocol::PartitionChangeRecord& record) {
  Wish wish = wish_of(target);
  put_leader(target, wish, record);
  if (wish.elr != target.partition.elr) record.eligible_leader_replicas = wish.elr.to_vector();
  put_isr(target, wish, record);
  put_suspicion(target, record);
  put_epoch(target, wish, version, record);
  put_last_known_leader(target, record);
  put_assignment(target, wish.assignment, version, record);
}

// The new ISR has everything, so the usual rules go on from it: a reassignment may complete, and a waiting preferred
// election takes place.
void put_return_to_no_slack(const PartitionTarget& target, const MetadataVersion& version,
                            protocol::PartitionChangeRecord& record) {
  const PartitionRegistration after = with_proposal(target.partition, *target.isr, 0);
  put_members(target.partition, after, record);
  PartitionTarget rest{.which = target.which,
                       .partition = after,
                       .acceptable = target.acceptable,
                       .election = target.partition.hand_over ? Election::kPreferred : Election::kOnline,
                       .directory_of_new = target.directory_of_new,
                       .elr_enabled = target.elr_enabled,
                       .quorum_size = target.quorum_size,
                       .min_isr = target.min_isr,
                       .compares_logs = target.compares_logs,
                       .damaged = target.damaged,
                       .may_be_damaged = target.may_be_damaged,
                       .unfit = target.unfit};
  protocol::PartitionChangeRecord more;
  put_change_without_slack(rest, version, more);
  if (more.isr) record.isr = std::move(more.isr);
  record.leader = more.leader;
  record.replicas = std::move(more.replicas);
  record.removing_replicas = std::move(more.removing_replicas);
  record.adding_replicas = std::move(more.adding_replicas);
  record.directories = std::move(more.directories);
}

void put_change_with_slack(const PartitionTarget& target, const MetadataVersion& version,
                           protocol::PartitionChangeRecord& record) {
  const PartitionRegistration& p = target.partition;
  const PartitionRegistration after =
      target.slack ? with_proposal(p, *target.isr, *target.slack) : with_slack_kept(target);
  put_members(p, after, record);
  if (p.has_leader() && !after.has_leader() && target.compares_logs()) record.last_leader = p.leader.value;
  const Wish wish{
      target.assignment.value_or(ReplicaAssignment{p.replicas, p.removing_replicas, p.adding_replicas}),
      after.isr, after.elr};
  put_epoch(target, wish, version, record);
  put_assignment(target, wish.assignment, version, record);
}

}  // namespace

std::optional<protocol::PartitionChangeRecord> change_partition(const PartitionTarget& target,
                                                                const MetadataVersion& version) {
  const PartitionRegistration& partition = target.partition;
  protocol::PartitionChangeRecord record;
  record.topic_id = target.which.topic_id;
  record.partition_id = target.which.partition.value;

  if (target.slack == 0)
    put_return_to_no_slack(target, version, record);
  else if (target.slack || partition.slack > 0)
    put_change_with_slack(target, version, record);
  else
    put_change_without_slack(target, version, record);
  if (target.in_conflict && *target.in_conflict != partition.in_conflict)
    record.in_conflict = target.in_conflict->to_vector();
  if (target.may_truncate && *target.may_truncate != partition.may_truncate)
    record.may_truncate = target.may_truncate->to_vector();
  if (target.recovery_state && *target.recovery_state != partition.recovery_state)
    record.leader_recovery_state = static_cast<int8_t>(*target.recovery_state);
  if (is_no_change(record)) return std::nullopt;
  return record;
}

}  // namespace moldau
