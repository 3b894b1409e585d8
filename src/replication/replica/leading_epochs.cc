#include "replication/replica/leading_epochs.h"

#include <algorithm>
#include <utility>

#include "mirror/topic_mark.h"

namespace moldau {

bool assign_leading_epochs(PartitionLog& owner, LeadingEpochs which) {
  Log& log = owner.log();
  Offset at = log.log_start();
  if (log.leader_epochs().epoch_for_offset(at)) return true;
  if (!owner.host().remote_logs || owner.lacks_history()) return false;
  const EpochEntry first = log.leader_epochs().earliest().value_or(EpochEntry{LeaderEpoch(0), log.log_end()});
  // Damage may hide batches that have an epoch.
  if (std::ranges::any_of(log.damage().ranges(),
                          [&](const auto& range) { return range.first < first.start && range.end > at; }))
    return false;
  const Offset end = std::min(first.start, log.active_base());
  if (at >= end) return false;
  if (which == LeadingEpochs::kOnlyUploaded &&
      owner.host().remote_logs->has_segments(owner.identity().id, at) != true)
    return false;

  const auto& mark = owner.options().mirror;
  const LeaderEpoch lowest = mark && mark->base_epoch <= first.epoch ? mark->base_epoch : LeaderEpoch(0);
  LeaderEpochs leading;
  for (LeaderEpoch epoch = lowest; epoch <= first.epoch && at < end; ++epoch.value) {
    const auto covered = owner.host().remote_logs->covered_end(owner.identity().id, {{at, epoch}}, at);
    if (!covered) return false;
    if (*covered > at) leading.assign(epoch, std::exchange(at, *covered));
  }
  if (at < end && which == LeadingEpochs::kOnlyUploaded) return false;
  if (leading.empty()) leading.assign(lowest, at);
  log.prepend_epochs(std::move(leading));
  owner.flush();
  owner.note_tier_event();
  return true;
}

}  // namespace moldau
