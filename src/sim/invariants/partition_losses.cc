// PartitionLedger: which records a restart or an unclean election may lose.
#include <fmt/format.h>

#include <algorithm>

#include "sim/invariants/partition_ledger.h"
#include "sim/invariants/rare_events.h"

namespace moldau::sim {
namespace {

int32_t last_epoch_of(const ReplicaSight& sight) {
  return sight.shadow.epochs().empty() ? sight.shadow.tiered_epoch(sight.log_end - 1).value_or(-1)
                                       : sight.shadow.epochs().back().epoch;
}

}  // namespace

const ShadowBatch* PartitionLedger::last_committed_of(const ReplicaSight& sight, int64_t end) const {
  for (auto at = committed_.rbegin(); at != committed_.rend(); ++at)
    if (at->batch.last < end && has(sight, at->batch)) return &at->batch;
  return nullptr;
}

int64_t PartitionLedger::committed_end_of(const ReplicaSight& sight) const {
  const ShadowBatch* last = last_committed_of(sight, sight.log_end);
  return last ? last->last + 1 : 0;
}

const ShadowBatch* PartitionLedger::must_recover(const ReplicaSight& sight, const SimFileSystem& disk) const {
  if (sight.detached || sight.fenced || sight.may_be_deleted) return nullptr;
  const bool lost_page_cache = disk.power_losses() != sight.power_losses;
  const ShadowBatch* last = last_committed_of(sight, lost_page_cache ? sight.recovery_point : sight.log_end);
  return last && sight.shadow.find(last->last) ? last : nullptr;
}

void PartitionLedger::lost_disk(BrokerId broker) {
  if (const auto at = replicas_.find(broker); at != replicas_.end())
    at->second.may_be_deleted = at->second.outdated = true;
}

bool PartitionLedger::has_copy_besides(BrokerId broker) const {
  if (!registration_ || committed_.empty()) return true;
  // An election would prefer a diverged log with a later epoch to that copy.
  for (const auto& [id, sight] : replicas_)
    if (last_epoch_of(sight) > committed_.back().batch.epoch && !has(sight, committed_.back().batch))
      return false;
  return std::ranges::any_of(replicas_, [&](const auto& replica) {
    const auto& [id, sight] = replica;
    return id != broker && !sight.outdated && !sight.may_be_deleted &&
           !registration_->removing_replicas.contains(id) && !registration_->adding_replicas.contains(id) &&
           has(sight, committed_.back().batch);
  });
}

void PartitionLedger::check_election(const PartitionRegistration& next,
                                     const std::function<bool(BrokerId)>& could_report, bool may_lose) {
  if (!registration_ || !next.has_leader() || next.leader_epoch == registration_->leader_epoch ||
      next.recovery_state != LeaderRecoveryState::kRecovering)
    return;
  if (may_lose) lossy_epoch_ = next.leader_epoch.value;
  const ReplicaSight& winner = replicas_[next.leader];
  // A missing log is created only after the election.
  const int64_t kept = winner.outdated && winner.may_be_deleted ? 0 : committed_end_of(winner);
  if (kept == committed_end()) return rare_.met("an unclean election kept all records");
  for (const auto& [id, sight] : replicas_) {
    if (!next.replicas.contains(id) || sight.outdated || committed_end_of(sight) <= kept || !could_report(id))
      continue;
    // No report can show that an older epoch's records were committed after a later epoch had diverged from them.
    if (!registration_->is_member(id) && last_epoch_of(replicas_.at(next.leader)) > last_epoch_of(sight))
      continue;
    return violate(
        "best log", next.leader,
        fmt::format(
            "it is elected in epoch {} with the committed records below {}, and broker {} has those below {}",
            next.leader_epoch.value, kept, id.value, committed_end_of(sight)));
  }
  if (!may_lose) return;  // I4 reports it
  rare_.met("an unclean election lost records");
  while (committed_end() > kept) committed_.pop_back();
  lost_from_ = std::min(lost_from_, kept);
}

}  // namespace moldau::sim
