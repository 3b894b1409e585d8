// Partition: what a follower does with its log: appends what was fetched, cuts what its leader doesn't have.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/planted_bug.h"
#include "record/fetched_batches.h"
#include "replication/partition/partition.h"

namespace moldau {
namespace {

constexpr Duration kTruncateAgainAfter = std::chrono::milliseconds(200);

}  // namespace

void Partition::when_back(io::Task task) {
  if (!cutting_) return task();
  when_back_.push_back(std::move(task));
}

void Partition::durable_position(LeaderEpoch epoch, FollowDone done) {
  if (!follows(epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
  if (!must_flush_first()) return done({.position = position()});
  when_flushed_ = [this, epoch, done = std::move(done)]() mutable {
    durable_position(epoch, std::move(done));
  };
  flush({});
}

// ---- appending

void Partition::append_fetched(Fetched fetched, FollowDone done) {
  if (!follows(fetched.epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
  if (fetched.offset < log_->log_end() && must_flush_first()) {
    // It was appended before, and the flush failed, on a full disk say: what counts is that it becomes durable.
    fetched.records = {};
    return append_batches(std::move(fetched), std::move(done));
  }
  // It has them: the flush that failed before has succeeded since.
  if (fetched.offset != log_->log_end()) return done(followed());
  if (holds_appends() && !fetched.records.empty()) return done({.error = ErrorCode::kKafkaStorageError});
  if (is_planted(PlantedBug::kTruncateToHighWatermark) && position().last_epoch < fetched.epoch &&
      high_watermark_ < log_->log_end()) {
    return cut([to = high_watermark_](Log& log, WallMs now) { return log.truncate_to(to, now); },
               std::move(done));
  }
  const auto whole = whole_batches(fetched.records);
  if (!whole) {
    host_->logger.limited(io::Level::kError, "replication",
                          fmt::format("{}: the records fetched at offset {} are damaged: {}",
                                      identity_.text(), fetched.offset.value, whole.error().message));
    return done({.error = ErrorCode::kCorruptMessage});
  }
  fetched.records = *whole;
  // The leader's log may start inside a batch, where records were deleted: this log begins with the whole of it.
  // What this log holds below the leader's start is deleted there, and its batches may end at other offsets.
  if (!whole->empty() && !is_legacy(*whole) &&
      std::max(log_->log_start(), fetched.log_start) >= log_->log_end()) {
    const BatchHeader first(whole->data());
    if (first.base_offset() < log_->log_end() && first.last_offset() >= log_->log_end()) {
      return cut([at = first.base_offset()](Log& log,
                                            WallMs now) { return log.truncate_fully_and_start_at(at, now); },
                 [this, fetched = std::move(fetched), done = std::move(done)](Followed cut) mutable {
                   if (cut.error != ErrorCode::kNone) return done(cut);
                   if (holds_appends()) return done({.error = ErrorCode::kKafkaStorageError});
                   append_batches(std::move(fetched), std::move(done));
                 });
    }
  }
  append_batches(std::move(fetched), std::move(done));
}

void Partition::append_batches(Fetched fetched, FollowDone done) {
  AppendOptions how;
  how.origin = AppendOrigin::kReplication;
  how.leader_epoch = fetched.epoch;
  how.now_ms = host_->lane.clock().wall_ms();
  const auto appended = log_->append_as_follower(fetched.records, how);
  if (!appended) {
    append_failed(appended.error());
    host_->logger.limited(io::Level::kError, "replication",
                          fmt::format("{}: cannot append the fetched records: {} {}", identity_.text(),
                                      error_name(appended.error().code), appended.error().message));
    return done({.error = appended.error().code});
  }
  append_succeeded();
  if (appended->rolled) flush({});
  uncommitted_.add(appended->bytes);
  if (appended->bytes > 0) flush_within(options_.log.flush_ms);
  follow_high_watermark(fetched.high_watermark);
  const Offset start = std::min(fetched.log_start, high_watermark_);
  if (start > log_->log_start() && log_->advance_log_start(start, high_watermark_)) ++host_->news;
  if (!must_flush_first()) return done(followed());
  // The next fetch tells the leader that this replica has it: durably, if that is demanded.
  flush([this, epoch = fetched.epoch, done = std::move(done)](Status flushed) mutable {
    if (!flushed) return done({.error = flushed.error().code});
    if (!follows(epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
    done(followed());
  });
}

void Partition::follow_high_watermark(Offset leaders) {
  const Offset now = follower_high_watermark(leaders, log_->log_start(), log_->log_end());
  if (now > std::exchange(high_watermark_, now)) grown();
}

// ---- cutting

void Partition::truncate_diverging(LeaderEpoch epoch, EpochEnd leader, FollowDone done) {
  if (!follows(epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
  std::optional<EpochEnd> own;
  if (const auto end = log_->end_offset_for_epoch(leader.epoch)) own = EpochEnd{end->epoch, end->end_offset};
  const Offset to = truncation_offset(leader, own, log_->log_end());
  host_->logger.info(
      "replication",
      fmt::format("{}: truncating from offset {} to {}: the leader's epoch {} ends at {}", identity_.text(),
                  log_->log_end().value, to.value, leader.epoch.value, leader.end.value));
  cut([to](Log& log, WallMs now) { return log.truncate_to(to, now); }, std::move(done));
}

void Partition::restart_in(LeaderEpoch epoch, LeaderRange leader, FollowDone done) {
  if (!follows(epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
  const RestartPoint point = restart_point(leader, log_->log_end());
  if (point.what == RestartPoint::What::kKeep) return durable_position(epoch, std::move(done));
  // A log that starts over at a later offset would no longer show that it has lost records.
  if (point.what == RestartPoint::What::kStartOver && holds_appends())
    return done({.error = ErrorCode::kKafkaStorageError});
  host_->logger.warn(
      "replication",
      fmt::format(
          "{}: the log ends at offset {}, outside the leader's range {} to {}; continuing from offset {}",
          identity_.text(), log_->log_end().value, leader.start.value, leader.end.value, point.at.value));
  cut(
      [point](Log& log, WallMs now) {
        return point.what == RestartPoint::What::kTruncate ? log.truncate_to(point.at, now)
                                                           : log.truncate_fully_and_start_at(point.at, now);
      },
      std::move(done));
}

// Waits until no work is under way; then the log is the pool's.
void Partition::cut(Cut how, FollowDone done) {
  ASSERT(!cutting_ && !paused_, "P4, P9");
  before_cut_ = checkpointed();
  cutting_ = true;
  if (cleaning_) cleaning_->stop();
  tell_change();
  // P5. The flush itself is still due.
  for (FlushDone& waiter : std::exchange(flush_waiters_, std::vector<FlushDone>(flush_waiters_.size())))
    if (waiter) waiter(fail(ErrorCode::kNotLeaderOrFollower));
  io::Task run = [this, how = std::move(how), done = std::move(done)]() mutable {
    run_cut(std::move(how), std::move(done));
  };
  if (works_ == 0) return run();
  when_idle_ = std::move(run);
}

void Partition::run_cut(Cut how, FollowDone done) {
  ++works_;
  if (retired_) {  // meanwhile
    end_cut({.error = ErrorCode::kNotLeaderOrFollower}, std::move(done));
    return work_done();
  }
  struct Work {
    Cut how;
    Status status;
  };
  auto work = std::make_shared<Work>(Work{std::move(how), {}});
  log_->detach();
  host_->pool.run(
      host_->lane,
      [work, log = log_.get(), now = host_->lane.clock().wall_ms()] { work->status = work->how(*log, now); },
      [self = shared_from_this(), work, done = std::move(done)]() mutable {
        self->log_->attach(self->host_->files);
        if (self->log_->truncation_unfinished()) {
          self->host_->logger.limited(io::Level::kWarn, "log",
                                      work->status.error().message + "; will try again");
          self->cut_timer_ = self->host_->lane.after(
              kTruncateAgainAfter, [partition = self.get(), work, done = std::move(done)]() mutable {
                const auto keep = partition->shared_from_this();
                keep->run_cut(std::move(work->how), std::move(done));
                keep->work_done();
              });
          return;  // it stays a work under way
        }
        self->cut_done(std::move(work->status), std::move(done));
        self->work_done();
      });
}

// What the checkpoint says is durable must not lie beyond the cut once other records stand there.
void Partition::cut_done(Status status, FollowDone done) {
  ++works_;
  io::Task finish = [self = shared_from_this(), status = std::move(status),
                     done = std::move(done)]() mutable {
    Followed followed;
    if (status) {
      followed.position = self->position();
    } else {
      followed.error = status.error().code;
      if (self->log_->fenced()) self->broke(status.error());
    }
    self->high_watermark_ =
        follower_high_watermark(self->high_watermark_, self->log_->log_start(), self->log_->log_end());
    if (self->retired_) followed.error = ErrorCode::kNotLeaderOrFollower;
    self->end_cut(followed, std::move(done));
    self->work_done();
  };
  appends_wait_for_ =
      ++checkpoint_requested_;  // P7: if this try fails, appends are refused until one succeeds
  before_cut_ = {.recovery_point = log_->recovery_point(),
                 .high_watermark = std::min(high_watermark_, log_->log_end()),
                 .log_start = log_->log_start(),
                 .cleaned = log_->cleaned_to(),
                 .request = checkpoint_requested_,
                 .holds_appends = true};
  if (retired_) return finish();
  request_checkpoint(std::move(finish));
}

void Partition::end_cut(const Followed& outcome, FollowDone done) {
  cutting_ = false;
  if (!flush_waiters_.empty() && !flushing_) start_flush();
  done(outcome);
  for (io::Task& task : std::exchange(when_back_, {})) when_back(std::move(task));
}

}  // namespace moldau
