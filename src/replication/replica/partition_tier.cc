#include "replication/replica/partition_tier.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "replication/replica/leading_epochs.h"

namespace moldau {
namespace {

constexpr int64_t kUploadCheckSliceBytes = 4 << 20;  // a flush or a truncation may wait for one slice
constexpr Duration kHistoryRetry = std::chrono::seconds(1);

std::unexpected<Error> segment_outdated() {
  return fail(ErrorCode::kReplicaNotAvailable, "the log has changed");
}

// The latest epoch, up to the log's first one, in which the remote tier has `offset`. nullopt: the metadata is not loaded.
std::optional<LeaderEpoch> remote_epoch_at(const PartitionLog& owner, Offset offset, LeaderEpoch latest) {
  ports::EpochStarts epoch_history{{offset, latest}};
  for (; epoch_history[0].epoch != kNoLeaderEpoch; --epoch_history[0].epoch.value) {
    const auto end = owner.host().remote_logs->covered_end(owner.identity().id, epoch_history, offset);
    if (!end) return std::nullopt;
    if (*end > offset) break;
  }
  return epoch_history[0].epoch;
}

}  // namespace

ports::OffsetAnswer tiered_offset(const PartitionLog& owner, WallMs timestamp) {
  const Log& log = owner.log();
  ports::OffsetAnswer answer;
  if (!log.options().tiered()) return answer;
  const Offset pending = owner.uploaded_end(log.local_start()).value_or(log.local_start());
  if (timestamp == ports::kLatestTiered && pending <= log.log_start()) return answer;
  answer.offset = timestamp == ports::kLatestTiered ? pending - 1 : pending;
  answer.epoch = log.leader_epochs().epoch_for_offset(answer.offset).value_or(kNoLeaderEpoch);
  return answer;
}

// Sends one event when the last stable offset has reached `end`.
struct PartitionTier::StableWait final : GrowthListener {
  explicit StableWait(PartitionTier& waiting) : tier(waiting) {}
  void on_growth() override {
    if (!end || !tier.owner_.has_log() || tier.log().last_stable_offset(tier.role_.high_watermark()) < *end)
      return;
    end.reset();
    tier.owner_.note_tier_event();
  }

  PartitionTier& tier;
  std::optional<Offset> end;
};

bool PartitionTier::ready() const {
  return role_.leader() && owner_.has_log() && !owner_.retiring() && !owner_.lacks_history();
}

std::vector<ClosedSegment> PartitionTier::uploadable(Offset from, size_t max_count) {
  if (!ready() || !log().options().uploads()) return {};
  from = std::max(from, log().log_start());
  std::vector<ClosedSegment> closed = ClosedSegments::list(log(), from, max_count);
  if (closed.size() < max_count && (closed.empty() ? from : closed.back().end) < log().active_base()) {
    awaits_flush_ = true;
    if (log().flush_due()) owner_.flush();  // after a crash, no roll may come to start one
  }
  const auto unstable = std::ranges::upper_bound(closed, log().last_stable_offset(role_.high_watermark()), {},
                                                 &ClosedSegment::end);
  if (unstable == closed.end()) return closed;
  if (!stable_wait_) {
    stable_wait_ = std::make_shared<StableWait>(*this);
    role_.watches().add_listener(stable_wait_);
  }
  stable_wait_->end = std::min(stable_wait_->end.value_or(unstable->end), unstable->end);
  closed.erase(unstable, closed.end());  // OnlyStableUploads
  return closed;
}

bool PartitionTier::is_current(LeaderEpoch epoch, const ClosedSegment& segment) const {
  return ready() && role_.leads_in(epoch) && ClosedSegments::is_current(log(), segment);
}

void PartitionTier::open(const ClosedSegment& segment, Opened done) {
  if (!is_current(role_.epoch(), segment)) return done(segment_outdated());
  const std::shared_ptr<SegmentCheck> work = SegmentCheck::prepare(log(), segment.base);
  work->use_page_cache();
  check(segment, work, std::move(done));
}

void PartitionTier::check(const ClosedSegment& segment, const std::shared_ptr<SegmentCheck>& work,
                          Opened done) {
  if (!owner_.available()) return done(segment_outdated());
  const WallMs now_ms = host_.lane.clock().wall_ms();
  if (Status advanced = work->advance(log(), now_ms); !advanced) {
    if (log().fenced()) owner_.report_broken(advanced.error());
    return done(std::unexpected(std::move(advanced).error()));
  }
  if (work->done() && work->found_damage())
    return done(fail(ErrorCode::kCorruptMessage, fmt::format("segment {} is damaged", segment.base.value)));
  if (work->outdated() || !is_current(role_.epoch(), segment)) return done(segment_outdated());
  if (work->done()) {
    if (!assign_leading_epochs(owner_, LeadingEpochs::kAll))
      return done(fail(ErrorCode::kReplicaNotAvailable, "the first leader epoch is not known yet"));
    return owner_.call([files = ClosedSegments::prepare_export(log(), segment),
                        now_ms]() mutable { return files.run(now_ms); },
                       [this, done = std::move(done)](Result<ExportedSegment> exported) mutable {
                         if (!exported && exported.error().code == ErrorCode::kCorruptMessage) {
                           log().damage().add_stale_producer_state(
                               {log().segments().front().base, kBeyondAnyOffset, Offset(0)});
                           log().damage().set_lacks_first_snapshot(true);
                         }
                         done(std::move(exported));
                       });
  }
  owner_.run(
      [work] { work->run(kUploadCheckSliceBytes); },
      [this, segment, work, done = std::move(done)]() mutable { check(segment, work, std::move(done)); });
}

void PartitionTier::advance_log_start(LeaderEpoch epoch, Offset to, LogOwner::Done done) {
  if (!ready() || !role_.leads_in(epoch)) return done(fail(ErrorCode::kNotLeaderOrFollower));
  const auto moved = log().advance_log_start(to, role_.high_watermark(), "retention in the remote store");
  if (!moved) return done(std::unexpected(moved.error()));
  if (*moved) role_.watches().note_change();
  checkpoint_.write_log_start([this, watch = lifetime_.watch(), to, done = std::move(done)]() mutable {
    if (!watch.alive()) return done(fail(ErrorCode::kNotLeaderOrFollower));
    if (checkpoint_.log_start() < to)
      return done(fail(ErrorCode::kKafkaStorageError, "cannot checkpoint the log start offset"));
    done({});
  });
}

std::optional<ports::RemoteRange> PartitionTier::uploaded_range(Offset from) const {
  const auto end = owner_.uploaded_end(from);
  if (!end) return std::nullopt;
  return ports::RemoteRange{owner_.identity().id, owner_.epoch_starts(), from, *end};
}

void PartitionTier::on_role_changed() {
  const LogOptions& options = owner_.options().log;
  const bool led_tiered = std::exchange(leads_tiered_, role_.leader() && options.tiered());
  if (led_tiered && role_.leader() && !options.tiered()) {  // OneLogStart
    (void)log().advance_log_start(log().local_start(), log().log_end(), "tiering was turned off");
    role_.watches().note_change();
  }
  if (!options.may_be_remote()) return;
  owner_.note_tier_event();
  if (!history_timer_) restore_history();
}

void PartitionTier::on_flushed() {
  if (!owner_.options().log.tiered()) return;
  const bool rolled = std::exchange(flushed_base_, log().active_base()) != log().active_base();
  if (std::exchange(awaits_flush_, false) || rolled) owner_.note_tier_event();
}

// ---- NoPartialHistory

void PartitionTier::restore_history() {
  history_timer_.cancel();
  if (!host_.remote_logs || owner_.retiring() || (owner_.has_log() && !owner_.lacks_history())) return;
  history_timer_ = host_.lane.after(kHistoryRetry, [this] { restore_history(); });
  if (!owner_.available() || downloads_history_) return;
  const Offset known = history_start();
  const auto first = log().leader_epochs().earliest();
  const LeaderEpoch latest = first ? first->epoch : role_.epoch();
  const auto epoch = remote_epoch_at(owner_, known - 1, latest);
  if (!epoch) return;
  downloads_history_ = true;
  host_.remote_logs->restart_state(
      host_.lane, owner_.identity().id, *epoch, known - 1,
      lifetime_.guard([this, known, latest](const Result<ports::RestartState>& state) {
        downloads_history_ = false;
        if (!owner_.available() || history_start() != known) return;
        if (state) return complete_history(state->epochs);
        if (state.error().code == ErrorCode::kOffsetOutOfRange &&
            remote_epoch_at(owner_, known - 1, latest) == kNoLeaderEpoch)
          return complete_history({});
        host_.logger.limited(io::Level::kWarn, "tiered",
                             fmt::format("{}: cannot download the leader epochs: {}; will try again",
                                         owner_.name(), state.error().message));
      }));
}

Offset PartitionTier::history_start() const {
  const auto first = log().leader_epochs().earliest();
  return std::min(log().local_start(), first ? first->start : kBeyondAnyOffset);
}

// Offsets whose epochs the remote tier lacks too were deleted, after the last checkpoint.
void PartitionTier::complete_history(const ports::EpochStarts& remote) {
  LeaderEpochs earlier;
  for (const OffsetAndEpoch& start : remote) earlier.assign(start.epoch, start.offset);
  earlier.truncate_from_end(history_start());
  log().prepend_epochs(std::move(earlier));
  (void)log().advance_log_start(history_start(), log().log_end(), "the remote store has no earlier records");
  host_.logger.info(
      "tiered", fmt::format("{}: compared the leader epochs with tiered storage; the log starts at offset {}",
                            owner_.name(), log().log_start().value));
  owner_.flush();
  role_.watches().release_fetches();
  owner_.note_tier_event();
}

}  // namespace moldau
