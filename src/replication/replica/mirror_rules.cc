#include "replication/replica/mirror_rules.h"

#include "log/state/mirror_seal.h"
#include "mirror/topic_mark.h"

namespace moldau {

std::optional<LogSeal> own_seal(const PartitionLog& owner) {
  const auto seal = owner.log().producers().seal();
  return seal && seal->tag == seal_tag(owner.identity().id.topic_id) ? seal : std::nullopt;
}

bool was_never_copied(const PartitionLog& owner) {
  const auto& mark = owner.options().mirror;
  const auto latest = owner.log().leader_epochs().latest();
  return mark && latest && mark->is_source_epoch(latest->epoch);  // a copy begins at the base epoch
}

bool lacks_seal(const PartitionLog& owner) {
  const auto& mark = owner.options().mirror;
  if (!mark || was_never_copied(owner)) return false;
  if (const auto own = own_seal(owner); own && own->is_complete) return false;
  const auto seal = mark->seal(owner.identity().id.partition);
  if (!seal) return mark->state != mirror::State::kStopped;  // a partition may have been added since
  // The producer state forgets a seal that was deleted or damaged, if its snapshots are lost too.
  const Log& log = owner.log();
  return log.local_start() <= seal->last &&
         (log.log_end() <= seal->last || log.leader_epochs().epoch_for_offset(seal->last) != seal->epoch);
}

bool can_defer_seal(const PartitionLog& owner) {
  const Log& log = owner.log();
  return !own_seal(owner) && !log.producers().first_undecided() && !log.damage().stale_producer_state();
}

bool is_seal_due(const PartitionLog& owner) {
  const auto& mark = owner.options().mirror;
  return mark && mark->state == mirror::State::kStopped && can_defer_seal(owner) && lacks_seal(owner);
}

std::optional<Error> mirror_refusal(const PartitionLog& owner) {
  const auto& mark = owner.options().mirror;
  if (!mark) return std::nullopt;
  if (!mark->is_ending()) return mirror::read_only_error(owner.identity().topic, *mark);
  if (mark->state == mirror::State::kStopped && owner.has_log() && !is_unfinished_copy(owner))
    return std::nullopt;
  return Error{ErrorCode::kNotEnoughReplicas,
               owner.name() + " is writable once its mirror has stopped"};  // clients retry it
}

std::optional<Offset> end_of_source_epoch(const PartitionLog& owner, LeaderEpoch epoch) {
  const auto& mark = owner.options().mirror;
  if (!mark || epoch < LeaderEpoch(0) || !mark->is_source_epoch(epoch)) return std::nullopt;
  if (was_never_copied(owner)) return std::nullopt;
  if (const auto own = own_seal(owner)) return own->first;
  if (lacks_seal(owner)) return owner.log().log_end();  // the source has committed all of it
  const auto seal = mark->seal(owner.identity().id.partition);
  return seal ? std::optional(seal->stop) : std::nullopt;
}

}  // namespace moldau
