// Partition: flushing, what runs in the pool, and the end.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "replication/partition/partition.h"

namespace moldau {
namespace {

constexpr int64_t kFlushAgainAfterMs = 1000;                   // a full disk may have been cleaned up
constexpr int64_t kLongestFlushMs = 365LL * 24 * 3600 * 1000;  // more is never

}  // namespace

void Partition::work_done() {
  if (--works_ > 0) return;
  if (when_idle_) return std::exchange(when_idle_, {})();
  if (when_retired_ && !paused_) std::exchange(when_retired_, {})();
}

// `done` is kept in this partition and called while it lives, so it must not own it.
void Partition::flush(FlushDone done) {
  flush_waiters_.push_back(std::move(done));
  if (!flushing_ && !cutting_ && !paused_) start_flush();
}

void Partition::start_flush() {
  auto waiters = std::exchange(flush_waiters_, {});
  auto work = log_->prepare_flush(log_->log_end());
  if (!work) {  // all is durable, or never will be: a failed sync has fenced the log
    const auto keep = shared_from_this();
    const Status status =
        log_->fenced() ? Status(fail(ErrorCode::kKafkaStorageError, log_->fenced_reason())) : Status();
    for (FlushDone& done : waiters)
      if (done) done(status);
    return;
  }
  flushing_ = true;
  run_work(std::move(work), [waiters = std::move(waiters)](Partition& self,
                                                           std::unique_ptr<FlushWork> flushed) mutable {
    self.flushing_ = false;
    const Status status = self.log_->complete_flush(std::move(flushed));
    if (!status) {
      self.host_->logger.limited(io::Level::kError, "log",
                                 fmt::format("{}: {}", self.identity_.text(), status.error().message));
      if (self.log_->fenced())
        self.broke(status.error());
      else
        self.on_records_synced();
    } else {
      self.on_flushed();
    }
    for (FlushDone& done : waiters)
      if (done) done(status);
    // What was appended meanwhile goes with the next one, all together.
    if (!self.flush_waiters_.empty() && !self.flushing_ && !self.cutting_ && !self.paused_)
      self.start_flush();
    if (status || self.log_->fenced()) return;
    self.flush_within(kFlushAgainAfterMs);
  });
}

// What a new leader has found in its log counts once it is synced, even if a full disk has refused the epoch file.
void Partition::on_records_synced() {
  if (leader_ && leader_->on_durable(log_->synced_end(), host_->lane.clock().now())) grown();
  review_members();
}

// Whoever asked for this flush: the one that was meant for these records may have failed.
void Partition::on_flushed() {
  on_records_synced();
  show(log_->recovery_point());
  if (when_flushed_) std::exchange(when_flushed_, {})();
}

void Partition::flush_within(int64_t ms) {
  if (ms > kLongestFlushMs || (flush_timer_ && flush_timer_ms_ <= ms) || retired_) return;
  flush_timer_ms_ = ms;
  flush_timer_ = host_->lane.after(from_ms(ms), [this] {
    flush_timer_.cancel();
    flush({});
  });
}

void Partition::expire_producers() {
  if (cutting_) return;
  log_->producers().remove_expired(host_->lane.clock().wall_ms(), options_.log.producer_id_expiration_ms);
}

void Partition::pause(io::Task idle) {
  ASSERT(has_log() && !paused_, "P9");
  paused_ = true;
  if (cleaning_) cleaning_->stop();
  if (works_ == 0) return idle();
  when_idle_ = std::move(idle);
}

void Partition::resume() {
  paused_ = false;
  when_idle_ = nullptr;
  ++works_;  // retirement waits for the rest of this function
  if (!flush_waiters_.empty() && !flushing_) start_flush();
  for (io::Task& task : std::exchange(when_resumed_, {})) task();
  ++host_->news;
  for (auto* listeners : {&listeners_, &log_end_listeners_}) tell_growth(*listeners, INT32_MAX);
  work_done();
}

void Partition::when_resumed(io::Task task) {
  if (!paused_) return task();
  when_resumed_.push_back(std::move(task));
}

void Partition::retire(io::Task ready) {
  stop_leading();
  retired_ = true;
  ack_waits_.abandon(known_leader());
  release_deletions(ErrorCode::kNotLeaderOrFollower);
  release_log_start_waits();
  tell_change();
  if (cleaning_) cleaning_->stop();
  retention_timer_.cancel();
  flush_timer_.cancel();
  when_flushed_ = nullptr;
  if (works_ == 0 && !cutting_ && !paused_) return ready();
  when_retired_ = std::move(ready);
}

void Partition::append_failed(const Error& error) {
  if (log_->fenced()) return broke(error);
  if (error.code != ErrorCode::kKafkaStorageError || log_->shortage() != Shortage::kDiskSpace) return;
  had_no_room_ = true;
  if (host_->on_no_room) host_->on_no_room(identity_.id, error);
}

void Partition::append_succeeded() {
  if (std::exchange(had_no_room_, false) && host_->on_room) host_->on_room(identity_.id);
}

void Partition::broke(const Error& error) const {
  if (host_->on_broken) host_->on_broken(identity_.id, error);
}

std::unique_ptr<Log> Partition::take_log() {
  ASSERT(retired_ && works_ == 0, "P3");
  log_->detach();
  return std::move(log_);
}

}  // namespace moldau
