#include "raft/repair/metadata_repair.h"

#include <fmt/format.h>

#include "raft/repair/file_repair.h"

namespace moldau {
namespace {

constexpr Duration kRepairPoll = std::chrono::milliseconds(100);
// For records to be applied, and for a metadata transaction to end. The damage itself may prevent both.
constexpr Duration kRepairApplyWait = std::chrono::seconds(1);
constexpr Duration kRepairLeaderWait = std::chrono::milliseconds(300);  // before other peers are tried
constexpr Duration kRepairStalled = std::chrono::seconds(5);

}  // namespace

MetadataRepair::MetadataRepair(RaftDriver& raft, std::optional<ports::Damage> found_at_start,
                               std::function<bool()> write_snapshot)
    : raft_(raft.parts()), write_snapshot_(std::move(write_snapshot)) {
  raft_.log.on_damage(lifetime_.guard([this](const ports::Damage& damage) { on_damage(damage); }));
  if (found_at_start) {
    damage_ = std::move(*found_at_start);
    ++counts_.found;
    enter(Phase::kRefilling);
  }
  // The start does not examine the records that a snapshot replaces.
  if (const auto ranges = raft_.log.log().damage().ranges(); !ranges.empty())
    raft_.log.report_damage(ranges.front().first, ranges.front().reason);
}

// One repair covers all files, so further reports count only once it has examined them.
void MetadataRepair::on_damage(const ports::Damage& damage) {
  if (phase_ != Phase::kIntact && phase_ != Phase::kRefilling) return;
  raft_.core.log(io::Level::kWarn, describe_metadata_damage(damage) + "; repairing it");
  damage_ = damage;
  ++counts_.found;
  enter(Phase::kFound);
}

void MetadataRepair::enter(Phase phase) {
  phase_ = phase;
  since_ = raft_.core.now();
  warned_ = false;
  poll_later();
}

void MetadataRepair::poll_later() {
  timer_ = raft_.core.lane.after(kRepairPoll, [this] { poll(); });
}

void MetadataRepair::poll() {
  if (raft_.core.ended() || phase_ == Phase::kIntact) return;
  poll_later();
  RaftLog& log = raft_.log;
  if (!log.available() || raft_.transfer.active() || raft_.delivery.loading()) return;
  switch (phase_) {
    case Phase::kFound:
      // The active segment's file may be gone. If the roll fails, reopening finds out what is left.
      (void)log.log().roll(raft_.core.wall_ms());
      goal_ = log.end().offset;
      return enter(Phase::kApplying);
    case Phase::kApplying:
      if (raft_.delivery.delivered() < goal_ && waited() < kRepairApplyWait) return;
      goal_ = raft_.delivery.delivered();
      snapshots_before_ = log.snapshots_written();
      enter(Phase::kSnapshot);
      return await_snapshot();
    case Phase::kSnapshot: return await_snapshot();
    case Phase::kRefilling: return refill();
    default: return;
  }
}

void MetadataRepair::await_snapshot() {
  const RaftLog& log = raft_.log;
  const bool written =
      log.snapshots_written() > snapshots_before_ && log.snapshots().back().id.offset >= goal_;
  if (written || (!write_snapshot_() && waited() >= kRepairApplyWait)) reopen();
}

void MetadataRepair::reopen() {
  enter(Phase::kReopening);
  raft_.log.reopen(
      [&runtime = raft_.core.runtime, options = raft_.core.options](const OffsetAndEpoch& flushed) -> Status {
        TRY(repair_metadata_files(runtime, options, flushed));
        return {};
      },
      lifetime_.guard([this] { enter(Phase::kRefilling); }));
}

void MetadataRepair::refill() {
  const RaftLog& log = raft_.log;
  if (!log.lacks_records()) {
    if (log.durable() >= std::min(log.end().offset, log.flushed_end().offset)) finish();
    return;
  }
  if (std::exchange(refilled_to_, log.end()) != log.end()) return enter(Phase::kRefilling);
  if (waited() >= kRepairLeaderWait) refill_.attempt();
  if (waited() < kRepairStalled || std::exchange(warned_, true)) return;
  raft_.core.log(
      io::Level::kError,
      fmt::format("the metadata log lacks offset {}, and no controller has supplied it yet. Start all "
                  "controllers. If all are running and none becomes the leader, run `moldau quorum recover`",
                  log.end().offset.value));
}

void MetadataRepair::finish() {
  enter(Phase::kCleaning);
  raft_.core.in_pool([&files = raft_.core.runtime.files(),
                      directory = raft_.log.directory()] { return remove_salvage(files, directory); },
                     lifetime_.guard([this](const io::IoStatus& removed) {
                       if (!removed) raft_.core.log(io::Level::kWarn, removed.error().message);
                       raft_.core.log(io::Level::kInfo, "the metadata log is repaired");
                       counts_.repaired = counts_.found;
                       phase_ = Phase::kIntact;
                     }));
}

ports::DamageSample MetadataRepair::damage() const {
  ports::DamageSample sample = counts_;
  if (phase_ == Phase::kIntact) return sample;
  ports::Damage& damage = sample.ranges.emplace_back(damage_);
  if (!warned_) return sample;
  damage.state = refill_.exhausted() ? ports::DamageState::kNoIntactCopy : ports::DamageState::kWaiting;
  damage.waiting_for = refill_.silent_voters();
  return sample;
}

void MetadataRepair::scrub(int64_t max_bytes, MetadataScrub::Done done) {
  if (raft_.core.ended()) return;
  if (!raft_.log.available()) {
    scrub_timer_ = raft_.core.lane.after(kRepairPoll, [this, max_bytes, done = std::move(done)]() mutable {
      scrub(max_bytes, std::move(done));
    });
    return;
  }
  scrub_.step(max_bytes, lifetime_.guard([this, done = std::move(done)](Result<Step>&& step) mutable {
    if (!step && phase_ != Phase::kIntact) step = Step{0, true};  // the repair examines the rest
    if (!step || step->finished) scrub_.rewind();
    raft_.core.lane.post(
        lifetime_.guard([step = std::move(step), done = std::move(done)]() mutable { done(step); }));
  }));
}

}  // namespace moldau
