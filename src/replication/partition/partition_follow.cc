// Partition: what a follower does with its log: appends what was fetched, cuts what its leader doesn't have.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/planted_bug.h"
#include "record/fetched_batches.h"
#include "replication/partition/partition.h"

namespace moldau {

void Partition::durable_position(LeaderEpoch epoch, FollowDone done) {
  if (!follows(epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
  if (continuity().take_unchecked_tail() && high_watermark_ < log().log_end()) {  // NoTailAfterAbsence
    return cut([to = high_watermark_](Log& log, WallMs now) { return log.truncate_to(to, now); },
               std::move(done));
  }
  if (!must_flush_first()) return done({.position = position()});
  when_flushed_ = [this, epoch, done = std::move(done)]() mutable {
    durable_position(epoch, std::move(done));
  };
  owner_.flush();
}

// ---- appending

void Partition::append_fetched(Fetched fetched, FollowDone done) {
  ASSERT(host_->lane.inside());
  if (!follows(fetched.epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
  if (fetched.offset < log().log_end() && must_flush_first()) {
    // It was appended before, and the flush failed, on a full disk say: what counts is that it becomes durable.
    fetched.records = {};
    return append_batches(std::move(fetched), OpenFiles::kInPool, std::move(done));
  }
  // It has them: the flush that failed before has succeeded since.
  if (fetched.offset != log().log_end()) return done(followed());
  if (checkpoint_.holds_appends() && !fetched.records.empty())
    return done({.error = ErrorCode::kKafkaStorageError});
  if (is_planted(PlantedBug::kTruncateToHighWatermark) && position().last_epoch < fetched.epoch &&
      high_watermark_ < log().log_end()) {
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
  if (compaction_.must_start_over(log(), *whole)) {
    host_->logger.warn("replication",
                       fmt::format("{}: copying the log again: it may stem from an earlier assignment, and "
                                   "the leader has compacted beyond its end, offset {}",
                                   identity_.text(), log().log_end().value));
    return cut([](Log& log, WallMs now) { return log.truncate_fully_and_start_at(log.log_start(), now); },
               std::move(done));
  }
  // The leader's log may start inside a batch, where records were deleted: this log begins with the whole of it.
  // What this log holds below the leader's start is deleted there, and its batches may end at other offsets.
  if (!whole->empty() && !is_legacy(*whole) &&
      std::max(log().log_start(), fetched.log_start) >= log().log_end()) {
    const BatchHeader first(whole->data());
    if (first.base_offset() < log().log_end() && first.last_offset() >= log().log_end()) {
      return cut([at = first.base_offset()](Log& log,
                                            WallMs now) { return log.truncate_fully_and_start_at(at, now); },
                 [this, fetched = std::move(fetched), done = std::move(done)](Followed cut) mutable {
                   if (cut.error != ErrorCode::kNone) return done(cut);
                   if (checkpoint_.holds_appends()) return done({.error = ErrorCode::kKafkaStorageError});
                   append_batches(std::move(fetched), OpenFiles::kInPool, std::move(done));
                 });
    }
  }
  append_batches(std::move(fetched), OpenFiles::kInPool, std::move(done));
}

void Partition::append_batches(Fetched fetched, OpenFiles open_files, FollowDone done) {
  const auto appended = log().append_as_follower(fetched.records, {.origin = AppendOrigin::kReplication,
                                                                   .leader_epoch = fetched.epoch,
                                                                   .now_ms = host_->lane.clock().wall_ms(),
                                                                   .open_files = open_files});
  note_append(appended);
  if (!appended) {
    host_->logger.limited(io::Level::kError, "replication",
                          fmt::format("{}: cannot append the fetched records: {} {}", identity_.text(),
                                      error_name(appended.error().code), appended.error().message));
    return done({.error = appended.error().code});
  }
  if (appended->needs_open) return append_after_open(std::move(fetched), std::move(done));
  follow_high_watermark(fetched.high_watermark);
  compaction_.on_leader_bound(fetched.removal_bound);
  const Offset start = std::min(fetched.log_start, high_watermark_);
  if (start > log().log_start() && log().advance_log_start(start, high_watermark_)) note_change();
  if (!must_flush_first()) return done(followed());
  // The next fetch tells the leader that this replica has it: durably, if that is demanded.
  owner_.flush([this, epoch = fetched.epoch, done = std::move(done)](Status flushed) mutable {
    if (!flushed) return done({.error = flushed.error().code});
    if (!follows(epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
    done(followed());
  });
}

void Partition::append_after_open(Fetched fetched, FollowDone done) {
  owner_.open_files([this, end = log().log_end(), fetched = std::move(fetched),
                     done = std::move(done)](const Status& opened) mutable {
    if (!opened) {
      append_failed(opened.error());
      host_->logger.limited(io::Level::kError, "replication", opened.error().message);
      return done({.error = opened.error().code});
    }
    when_resumed([this, end, fetched = std::move(fetched), done = std::move(done)]() mutable {
      if (!follows(fetched.epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
      if (log().log_end() != end) return done(followed());
      if (checkpoint_.holds_appends()) return done({.error = ErrorCode::kKafkaStorageError});
      append_batches(std::move(fetched), OpenFiles::kOnLane, std::move(done));
    });
  });
}

void Partition::follow_high_watermark(Offset leaders) {
  const Offset now = follower_high_watermark(leaders, log().log_start(), log().log_end());
  const Offset before = std::exchange(high_watermark_, now);
  if (now > before) grown();
  if (now < before) note_change();
}

// ---- cutting

void Partition::truncate_diverging(LeaderEpoch epoch, EpochEnd leader, FollowDone done) {
  if (!follows(epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
  std::optional<EpochEnd> own;
  if (const auto end = log().end_offset_for_epoch(leader.epoch)) own = EpochEnd{end->epoch, end->end_offset};
  const Offset to = truncation_offset(leader, own, log().log_end());
  host_->logger.info(
      "replication",
      fmt::format("{}: truncating from offset {} to {}: the leader's epoch {} ends at {}", identity_.text(),
                  log().log_end().value, to.value, leader.epoch.value, leader.end.value));
  cut([to](Log& log, WallMs now) { return log.truncate_to(to, now); }, std::move(done));
}

void Partition::restart_in(LeaderEpoch epoch, LeaderRange leader, FollowDone done) {
  if (!follows(epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
  const RestartPoint point = restart_point(leader, log().log_end());
  if (point.what == RestartPoint::What::kKeep) return durable_position(epoch, std::move(done));
  // A log that starts over at a later offset would no longer show that it has lost records.
  if (point.what == RestartPoint::What::kStartOver && checkpoint_.holds_appends())
    return done({.error = ErrorCode::kKafkaStorageError});
  host_->logger.warn(
      "replication",
      fmt::format(
          "{}: the log ends at offset {}, outside the leader's range {} to {}; continuing from offset {}",
          identity_.text(), log().log_end().value, leader.start.value, leader.end.value, point.at.value));
  cut(
      [point](Log& log, WallMs now) {
        return point.what == RestartPoint::What::kTruncate ? log.truncate_to(point.at, now)
                                                           : log.truncate_fully_and_start_at(point.at, now);
      },
      std::move(done));
}

void Partition::cut(LogOwner::Operation how, FollowDone done) {
  checkpoint_.during_truncation = checkpointed();
  owner_.acquire(LogOwner::Purpose::kTruncation,
                 [this, how = std::move(how), done = std::move(done)]() mutable {
                   if (owner_.retiring())
                     return owner_.release([&] { done({.error = ErrorCode::kNotLeaderOrFollower}); });
                   owner_.run_detached(std::move(how), LogOwner::RetryOn::kAnyShortage,
                                       [this, done = std::move(done)](Status status) mutable {
                                         cut_done(std::move(status), std::move(done));
                                       });
                 });
  maintenance_.stop_cleaning();
  release_fetches();
}

// What the checkpoint says is durable must not lie beyond the cut once other records stand there.
void Partition::cut_done(Status status, FollowDone done) {
  io::Task finish = [this, status = std::move(status), done = std::move(done)]() mutable {
    Followed followed;
    if (status) {
      followed.position = position();
    } else {
      followed.error = status.error().code;
      if (log().fenced()) report_broken(status.error());
    }
    high_watermark_ = follower_high_watermark(high_watermark_, log().log_start(), log().log_end());
    if (owner_.retiring()) followed.error = ErrorCode::kNotLeaderOrFollower;
    owner_.release([&] { done(followed); });
  };
  checkpoint_.hold_appends();  // P7: if this try fails, appends are refused until one succeeds
  checkpoint_.during_truncation = {.recovery_point = log().recovery_point(),
                                   .high_watermark = std::min(high_watermark_, log().log_end()),
                                   .log_start = log().log_start(),
                                   .cleaned = log().cleaned_to(),
                                   .request = checkpoint_.requested,
                                   .holds_appends = true};
  if (owner_.retiring()) return finish();
  request_checkpoint(lifetime_.guard(std::move(finish)));
}

}  // namespace moldau
