#include "replication/replica/missing_markers.h"

#include <fmt/format.h>

#include <algorithm>

namespace moldau {
namespace {

// A successor comes from the ISR, and has stopped fetching.
bool whole_isr_has_fetched(const Leader& leader, Instant since) {
  const std::vector<BrokerId> isr = leader.maximal_isr();
  return std::ranges::all_of(leader.followers(), [&](const FollowerState& follower) {
    return std::ranges::count(isr, follower.id) == 0 || follower.has_fetched_after(since);
  });
}

}  // namespace

Error MissingMarkers::review(Error refusal, BatchHeader batch, PartitionLog& owner, PartitionRole& role) {
  if (refusal.code != ErrorCode::kInvalidTxnState) return refusal;
  const ProducerState& producers = owner.log().producers();
  const ProducerEntry* known = producers.find(batch.producer_id());
  if (!known || !known->in_transaction() || known->epoch >= batch.producer_epoch()) return refusal;

  const Offset first_open = producers.first_unstable(role.high_watermark()).value_or(Offset(0));
  first_refusals_.erase(first_refusals_.begin(), first_refusals_.lower_bound(first_open));
  const Instant first_refusal =
      first_refusals_.try_emplace(known->transaction_start, owner.host().lane.clock().now()).first->second;
  role.watches().count_idle_fetches();
  const std::optional<Leader>& leader = role.leader();
  if (leader && whole_isr_has_fetched(*leader, first_refusal + kMaxMessageDelay)) return refusal;
  return {
      ErrorCode::kNotLeaderOrFollower,
      fmt::format("{}: {}; another broker may lead now, and have its marker", owner.name(), refusal.message)};
}

}  // namespace moldau
