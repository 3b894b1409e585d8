#include "tiered/upload/driver/leader_log.h"

#include <algorithm>

#include "log/retention/deletion_rule.h"

namespace moldau::tiered {
namespace {

TierPolicy tier_policy_of(const LogOptions& log) {
  const auto lag = [](int64_t own, int64_t local, int64_t total) {
    if (own >= 0) return own;
    return local == -2 ? total : local;
  };
  const ExpiryLimits limits = expiry_limits(log);
  return {.tiered = log.tiered(),
          .uploads = log.uploads(),
          .delete_on_disable = limits.deletes_on_disable,
          .compacts = log.cleanup_compact,
          .retention_ms = limits.ms,
          .retention_bytes = limits.bytes,
          .copy_lag_ms = lag(log.remote_copy_lag_ms, log.local_retention_ms, log.retention_ms),
          .copy_lag_bytes = lag(log.remote_copy_lag_bytes, log.local_retention_bytes, log.retention_bytes)};
}

// From here on, BrokerDisks evicts uploaded segments.
bool is_short_of_space(const PartitionHost& host, const Log& log) {
  const auto disk = host.reserves ? host.reserves->reserve_of(log.directory()) : nullptr;
  return disk && disk->space().total_bytes > 0 && disk->space().usable_bytes / 2 < disk->reserve_bytes();
}

void add_replica_progress(Partition& partition, LeaderView& view) {
  const Leader& leader = *partition.leader();
  const std::vector<BrokerId> isr = leader.maximal_isr();
  view.agreed_start = std::min(view.log_start, partition.checkpoint().log_start());
  view.all_replicas_in_sync = true;
  for (const FollowerState& follower : leader.followers()) {
    if (std::ranges::find(isr, follower.id) != isr.end())
      view.agreed_start = std::min(view.agreed_start, follower.log_start);
    else if (follower.id.value >= 0)
      view.all_replicas_in_sync = false;
  }
}

LeaderSample sample_leader(Partition& partition, Offset uploaded_end) {
  const Log& log = partition.log();
  const EpochHistory epochs = log.leader_epochs().entries();
  LeaderSample sample{.view = {.policy = tier_policy_of(partition.options().log),
                               .epoch = partition.role().epoch(),
                               .epochs = {epochs.begin(), epochs.end()},
                               .log_start = log.log_start(),
                               .local_start = log.local_start(),
                               .pending_start = std::clamp(uploaded_end, log.local_start(), log.log_end()),
                               .high_watermark = partition.high_watermark(),
                               .log_end = log.log_end()},
                      .local_bytes = log.size(),
                      .expiry_ms = partition.host().expiry_ms()};
  LeaderView& view = sample.view;
  add_replica_progress(partition, view);
  const std::vector<Log::SegmentInfo> segments = log.segments();
  for (size_t i = 0; i < segments.size(); ++i) {
    const bool closed = i + 1 < segments.size();
    const Offset end = closed ? segments[i + 1].base : view.log_end;
    if (end <= view.pending_start) continue;
    view.pending_bytes += segments[i].size;
    if (segments[i].base >= view.pending_start && end <= view.high_watermark)
      view.committed_bytes += segments[i].size;
    if (!closed || !view.policy.uploads) continue;
    sample.lag_bytes += segments[i].size;
    ++sample.lag_segments;
  }
  const std::vector<ClosedSegment> offered = partition.tier().uploadable(view.pending_start, 1);
  if (!offered.empty()) sample.next = offered.front();
  return sample;
}

}  // namespace

template <class Value, class Work>
void LeaderLog::visit(Done<Value> done, Work work) const {
  Done<Value> reply = [&home = home_, done = std::move(done)](Result<Value> result) mutable {
    home.post([done = std::move(done), result = std::move(result)]() mutable { done(std::move(result)); });
  };
  owner_.lane().post(
      [&owner = owner_, id = name_.id, epoch = epoch_, work, reply = std::move(reply)]() mutable {
        const std::shared_ptr<Partition> partition = owner.find(id);
        if (!partition || !partition->role().leads_in(epoch) || !partition->tier().ready())
          return reply(fail(ErrorCode::kNotLeaderOrFollower, "the leader's log is not available"));
        work(*partition, std::move(reply));
      });
}

void LeaderLog::sample(Offset uploaded_end, Done<LeaderSample> done) const {
  visit(std::move(done), [uploaded_end, &owner = owner_](Partition& partition, Done<LeaderSample> reply) {
    // The log may have raised its start by itself. Deletions would then wait for the periodic checkpoint.
    if (partition.checkpoint().log_start() < partition.log().log_start())
      partition.checkpoint().write_log_start([] {});
    const bool aborted = partition.continuation().abort_remaining(partition.appender());
    LeaderSample sample = sample_leader(partition, uploaded_end);
    sample.owes_markers = !aborted;
    if (is_short_of_space(*owner.host(), partition.log()) ||
        partition.tier().is_upload_requested(sample.view.pending_start))
      sample.view.policy.copy_lag_ms = 0;
    reply(std::move(sample));
  });
}

void LeaderLog::open(const ClosedSegment& segment, Done<ExportedSegment> done) const {
  visit(std::move(done), [segment](Partition& partition, Done<ExportedSegment> reply) {
    partition.tier().open(segment, std::move(reply));
  });
}

void LeaderLog::confirm(const ClosedSegment& segment, Done<void> done) const {
  visit(std::move(done), [segment, epoch = epoch_](Partition& partition, Done<void> reply) {
    if (partition.tier().is_current(epoch, segment)) return reply({});
    reply(fail(ErrorCode::kNotLeaderOrFollower, "the segment has changed"));
  });
}

void LeaderLog::advance_log_start(Offset to, Done<void> done) const {
  visit(std::move(done), [to, epoch = epoch_](Partition& partition, Done<void> reply) {
    partition.tier().advance_log_start(epoch, to, std::move(reply));
  });
}

}  // namespace moldau::tiered
