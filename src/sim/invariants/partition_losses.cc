// PartitionLedger: which records a restart or an unclean election may lose.
#include <fmt/format.h>

#include <algorithm>

#include "record/batch_header.h"
#include "sim/invariants/allowances.h"
#include "sim/invariants/partition_ledger.h"

namespace moldau::sim {
namespace {

int32_t last_epoch_of(const ReplicaSight& sight) {
  return sight.shadow.epochs().empty() ? sight.shadow.tiered_epoch(sight.log_end - 1).value_or(-1)
                                       : sight.shadow.epochs().back().epoch;
}

// Null if the batch is in no transaction, or in an open one.
const ShadowBatch* marker_of(const PartitionLedger& ledger, const ShadowBatch& batch) {
  if (!batch.transactional) return nullptr;
  for (const auto& [later, in_epoch] : ledger.committed())
    if (later.base > batch.last && later.control && later.producer == batch.producer) return &later;
  return nullptr;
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
  int64_t end = lost_page_cache ? sight.synced_end : sight.log_end;
  while (sight.shadow.is_damaged(end - 1)) --end;  // Allowance::kDamagedTail
  const ShadowBatch* last = last_committed_of(sight, end);
  // Of two last batches that overlap, either may be the one that has moved.
  if (last && (sight.shadow.is_damaged(last->base - 1) || sight.shadow.is_damaged(last->last)))
    return nullptr;
  return last && sight.shadow.find(last->last) ? last : nullptr;
}

bool PartitionLedger::may_lack(BrokerId broker, const ShadowBatch& batch) const {
  if (broker == victim_) return true;
  const auto at = replicas_.find(broker);
  return at != replicas_.end() &&
         (at->second.may_have_lost || at->second.refetches_until > 0 || has(at->second, batch));
}

bool PartitionLedger::may_have_forgotten(int64_t producer, int32_t last_sequence) const {
  return std::ranges::any_of(committed_, [&](const Committed& each) {
    return each.batch.producer == producer && each.batch.last_sequence == last_sequence &&
           each.batch.base < forgotten_below_;
  });
}

bool PartitionLedger::ends_in_abort(const ShadowBatch& batch) const {
  const ShadowBatch* marker = marker_of(*this, batch);
  return marker ? marker->aborts : batch.transactional;
}

bool PartitionLedger::is_emptied_by_repair(const ShadowBatch& batch, int64_t size) const {
  if (cleaned_below_ == 0 || size != int64_t{kBatchHeaderSize} || batch.control) return false;
  const ShadowBatch* marker = marker_of(*this, batch);
  return marker && marker->aborts;
}

bool PartitionLedger::has_diverged_log() const {
  return !committed_.empty() && std::ranges::any_of(replicas_, [&](const auto& replica) {
    const ShadowBatch& last = committed_.back().batch;
    return last_epoch_of(replica.second) > last.epoch && !has(replica.second, last);
  });
}

void PartitionLedger::lost_disk(BrokerId broker) {
  if (const auto at = replicas_.find(broker); at != replicas_.end())
    at->second.may_be_deleted = at->second.outdated = true;
}

bool PartitionLedger::has_copy_besides(BrokerId broker) const {
  if (committed_.empty()) return true;
  if (!registration_) return false;  // it comes with the next image
  if (has_diverged_log()) {
    allow(rare_, Allowance::kDivergedLog);
    return false;
  }
  return std::ranges::any_of(replicas_, [&](const auto& replica) {
    const auto& [id, sight] = replica;
    return id != broker && !sight.outdated && !sight.may_be_deleted &&
           !registration_->removing_replicas.contains(id) && !registration_->adding_replicas.contains(id) &&
           has(sight, committed_.back().batch);
  });
}

void PartitionLedger::check_election(const PartitionRegistration& next,
                                     const std::function<bool(BrokerId)>& could_report, bool may_lose) {
  if (!registration_ || next.leader_epoch == registration_->leader_epoch ||
      next.recovery_state != LeaderRecoveryState::kRecovering)
    return;
  if (!next.has_leader()) {
    // One image can hold both the election and the fencing of its winner, which stays the only candidate.
    const ReplicaList& candidates = next.isr.empty() ? next.elr : next.isr;
    if (registration_->recovery_state == LeaderRecoveryState::kRecovering || candidates.size() != 1) return;
    PartitionRegistration elected = next;
    elected.leader = candidates[0];
    --elected.leader_epoch.value;
    return check_election(elected, could_report, may_lose);
  }
  if (may_lose) lossy_epoch_ = next.leader_epoch.value;
  const ReplicaSight& winner = replicas_[next.leader];
  // A missing log is created only after the election.
  const bool is_wiped = winner.outdated && winner.may_be_deleted;
  const int64_t kept = is_wiped ? 0 : committed_end_of(winner);
  if (kept == committed_end()) return rare_.met("an unclean election kept all records");
  for (const auto& [id, sight] : replicas_) {
    if (is_wiped && !could_report(next.leader)) break;  // it has lost its disk after its report
    if (!next.replicas.contains(id) || id == victim_ || sight.outdated || committed_end_of(sight) <= kept ||
        !could_report(id))
      continue;
    // No report can show that an older epoch's records were committed after a later epoch had diverged from them.
    if (!registration_->is_member(id) && last_epoch_of(replicas_.at(next.leader)) > last_epoch_of(sight)) {
      allow(rare_, Allowance::kDivergedLog);
      continue;
    }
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
