#include "replication/replica/coordinated_compaction.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/planted_bug.h"
#include "base/simulation_hooks.h"
#include "record/batch_walk.h"

namespace moldau {
namespace {

Offset cleaned_offset_of(const Log& log) {
  return std::max(log.cleaned_to().value_or(Offset(0)), log.log_start());
}

// Message sets of formats 0 and 1 have no record count, so only gaps after them are found.
bool skips_offsets(Bytes batches, Offset expected) {
  BatchWalk walk(batches, CrcCheck::kTrust);
  for (NextBatch next = walk.next(); next.whole(); next = walk.next()) {
    const Offset end = next.last_offset() + int64_t{1};
    if (next.what == BatchFound::kBatch && next.header().record_count() < end.value - expected.value)
      return true;
    expected = end;
  }
  return false;
}

OffsetAndEpoch first_batch_of(Bytes batches) {
  const NextBatch first = BatchWalk(batches, CrcCheck::kTrust).next();
  if (first.what != BatchFound::kBatch) return {Offset(-1), kNoLeaderEpoch};
  return {first.header().base_offset(), first.header().leader_epoch()};
}

}  // namespace

void CoordinatedCompaction::begin_epoch(BrokerId leader) {
  leader_ = leader;
  bound_ = {};
}

bool CoordinatedCompaction::is_uncoordinated(BrokerId id) const {
  const auto broker = host_.brokers->standing(id);
  return broker && !broker->runs_moldau;
}

bool CoordinatedCompaction::on_fetch(const Log& log, BrokerId follower, const ports::FetchPart& part) {
  if (part.cleaned_offset >= Offset(0))
    return bound_.on_report(follower, std::min(part.cleaned_offset, part.offset));
  // Such a follower never reports. It has at least received the tombstones and markers below its fetch offset.
  const bool by_fetch_offset = log.options().cleanup_compact && is_uncoordinated(follower);
  bound_.on_report(follower, by_fetch_offset ? part.offset : Offset(0));
  return false;
}

Offset CoordinatedCompaction::bound(const Log& log) const {
  return bound_.bound(cleaned_offset_of(log));
}

Offset CoordinatedCompaction::report(const Log& log) const {
  if (!log.options().cleanup_compact) return Offset(-1);
  const auto leader = host_.brokers->standing(leader_);
  return leader && leader->runs_moldau ? cleaned_offset_of(log) : Offset(-1);
}

bool CoordinatedCompaction::must_start_over(const Log& log, Bytes batches, const OffsetAndEpoch& leader) {
  const auto last_epoch = log.leader_epochs().latest();
  const AssignmentContinuity::Fetch fetch{
      .leader = leader,
      .own_end = {log.log_end(), last_epoch ? last_epoch->epoch : kNoLeaderEpoch},
      .first_batch = first_batch_of(batches),
      .is_empty = log.log_end() == log.local_start(),
      .is_complete = log.damage().status() == LogStatus::kComplete,
      .is_compacted = log.options().cleanup_compact || log.cleaned_to(),
      .leader_waits = !is_uncoordinated(leader_)};
  return !continuity_.may_cross_gap(fetch) && skips_offsets(batches, log.log_end());
}

RemovalLimit CoordinatedCompaction::begin_round(const Log& log) {
  if (is_planted(PlantedBug::kCleansPastAbsentReplica)) return {};
  if (leader_ != host_.self && is_uncoordinated(leader_)) return {};  // it never sends a bound
  return bound_.begin_round(cleaned_offset_of(log), host_.lane.clock().wall_ms());
}

void CoordinatedCompaction::end_round(const Log& log, const std::string& partition, int64_t held) {
  held_ = held;
  if (held == 0) return;
  reached<"compaction keeps a tombstone or marker for another replica">();
  const auto slowest = bound_.slowest_follower();
  host_.logger.info(
      "log",
      fmt::format(
          "{}: keeping {} expired tombstones and markers: not all replicas have compacted beyond offset {}{}",
          partition, held, std::max(bound(log), Offset(0)).value,
          slowest ? fmt::format("; the slowest follower is broker {}", slowest->value) : ""));
}

}  // namespace moldau
