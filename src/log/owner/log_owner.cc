#include "log/owner/log_owner.h"

#include "log/sync/directory_syncs.h"

namespace moldau {
namespace {

constexpr int64_t kFlushRetryMs = 1000;                    // a full disk may have been cleaned up
constexpr int64_t kMaxFlushMs = 365LL * 24 * 3600 * 1000;  // more means never
constexpr Duration kTruncationRetry = std::chrono::milliseconds(200);

void complete_all(std::vector<LogOwner::Done> callers, const Status& status) {
  for (LogOwner::Done& done : callers)
    if (done) done(status);
}

}  // namespace

struct LogOwner::Detached {
  std::unique_ptr<Log> log;
  Operation operation;
  RetryOn retry;
  Status status;
};

LogOwner::LogOwner(Parts parts, std::unique_ptr<Log> log)
    : lane_(parts.lane),
      pool_(&parts.pool),
      logger_(parts.logger),
      files_(parts.files),
      on_flushed_(std::move(parts.on_flushed)),
      log_(std::move(log)) {
  log_->attach(files_);
  damage_watch_.attach();
}

// ---- flushing

void LogOwner::flush(Done done) {
  if (state_ == State::kRetired) {
    if (done) done(fail(ErrorCode::kNotLeaderOrFollower));
    return;
  }
  if (done || flush_callers_.empty()) flush_callers_.push_back(std::move(done));
  start_flush();
}

void LogOwner::start_flush() {
  if (flush_callers_.empty() || state_ != State::kOpen || log_->flushing()) return;
  std::unique_ptr<FlushWork> work = log_->prepare_flush(log_->log_end());
  // Everything is durable, or never will be: a failed sync has fenced the log.
  if (!work) return complete_all(std::exchange(flush_callers_, {}), log_->usable());
  flushing_callers_ = std::exchange(flush_callers_, {});
  FlushWork& queued = *work;
  io::Task done = [this, work = std::move(work)]() mutable { complete_flush(std::move(work)); };
  if (!sync_.directory()) return run([&queued] { queued.run(); }, std::move(done));
  begin_task();
  sync_.directory()->background().add(lane_, queued,
                                      syncs_appends() ? io::Sharing::kAlways : io::Sharing::kIfCheaper,
                                      finishing(std::move(done)));
}

void LogOwner::complete_flush(std::unique_ptr<FlushWork> work) {
  std::vector<Done> callers = std::exchange(flushing_callers_, {});
  const Status status = log_->complete_flush(std::move(work));
  on_flushed_(status);
  complete_all(std::move(callers), status);
  start_flush();
  if (!status) flush_again();
}

void LogOwner::flush_again() {
  if (!log_->fenced()) flush_within(kFlushRetryMs);
}

void LogOwner::update_options(const LogOptions& options) {
  log().update_options(options);
  sync_.join_journal();
}

void LogOwner::flush_within(int64_t ms) {
  if (ms > kMaxFlushMs || (flush_timer_ && flush_timer_ms_ <= ms) || retiring_) return;
  flush_timer_ms_ = ms;
  flush_timer_ = lane_.after(from_ms(ms), [this] {
    flush_timer_.cancel();
    flush();
  });
}

void LogOwner::write_manifest(Done done) {
  when_open([this, done = std::move(done)]() mutable {
    Status usable = state_ == State::kRetired ? fail(ErrorCode::kNotLeaderOrFollower) : log_->usable();
    if (!usable) return done ? done(std::move(usable)) : void();
    call([update = log_->parts().manifest_update()] { return update.write(); },
         [this, done = std::move(done)](const io::IoStatus& written) mutable {
           Status status;
           if (!written)
             status = log_->parts().files.storage_error("write the manifest", written.error(),
                                                        !may_heal(written.error()));
           if (log_->fenced()) on_flushed_(log_->usable());
           if (done) done(std::move(status));
         });
  });
}

// ---- tasks

void LogOwner::run(io::Task work, io::Task done) {
  begin_task();
  pool_->run(lane_, std::move(work), finishing(std::move(done)));
}

void LogOwner::begin_task() {
  ASSERT(lane_.inside());
  ASSERT(state_ == State::kOpen || state_ == State::kDraining, "O1");
  ++tasks_;
}

void LogOwner::end_task() {
  ASSERT(tasks_ > 0);
  --tasks_;
  advance();
}

void LogOwner::open_files(Done done) {
  open_callers_.push_back(std::move(done));
  if (open_callers_.size() > 1) return;
  ASSERT(log_->pending_open());
  begin_task();
  pool_->express().run(
      lane_, [work = log_->pending_open()] { work->run(); }, finishing([this] {
        const Offset active = log_->active_base();
        const Status status = log_->complete_open(lane_.clock().wall_ms());
        complete_all(std::exchange(open_callers_, {}), status);
        if (log_->active_base() != active) flush();
      }));
}

// Makes the transitions that wait for the last task.
void LogOwner::advance() {
  if (tasks_ > 0) return;
  if (state_ == State::kDraining) {
    state_ = State::kExclusive;
    return std::exchange(granted_, {})();
  }
  if ((state_ != State::kOpen && state_ != State::kRetired) || !retired_) return;
  lane_.post(lifetime_.guard([this] {
    if (tasks_ > 0 || !retired_) return;  // a flush has started meanwhile, and its end comes here again
    state_ = State::kRetired;
    std::exchange(retired_, {})();
  }));
}

// ---- exclusive access

void LogOwner::acquire(Purpose purpose, io::Task granted) {
  ASSERT(lane_.inside() && available());
  state_ = State::kDraining;
  purpose_ = purpose;
  granted_ = std::move(granted);
  if (purpose == Purpose::kTruncation && !flush_callers_.empty())  // O4; the flush itself stays due
    complete_all(std::exchange(flush_callers_, std::vector<Done>(1)), fail(ErrorCode::kNotLeaderOrFollower));
  if (purpose == Purpose::kTruncation) sync_.fail_waiting();
  advance();
}

void LogOwner::run_detached(Operation operation, RetryOn retry, Done done) {
  ASSERT(state_ == State::kExclusive, "the log must be acquired first");
  state_ = State::kDetached;
  detached_done_ = std::move(done);
  log_->damage().set_listener(nullptr);
  log_->detach();
  attempt(std::make_shared<Detached>(Detached{std::move(log_), std::move(operation), retry, {}}));
}

void LogOwner::attempt(const std::shared_ptr<Detached>& job) {
  pool_->run(
      lane_, [job, now_ms = lane_.clock().wall_ms()] { job->status = job->operation(*job->log, now_ms); },
      lifetime_.guard([this, job] { on_attempt(job); }));
}

void LogOwner::on_attempt(const std::shared_ptr<Detached>& job) {
  const bool retries = job->log->truncation_unfinished() && (job->retry == RetryOn::kAnyShortage ||
                                                             job->log->shortage() == Shortage::kDescriptors);
  if (!retries || retiring_) return attach(*job);
  logger_.limited(io::Level::kWarn, "log", job->status.error().message + "; will try again");
  retry_timer_ = lane_.after(kTruncationRetry, [this, job] { attempt(job); });
}

void LogOwner::attach(Detached& job) {
  retry_timer_.cancel();
  log_ = std::move(job.log);
  log_->attach(files_);
  damage_watch_.attach();
  state_ = State::kExclusive;
  std::exchange(detached_done_, {})(std::move(job.status));
}

void LogOwner::release(io::Task first) {
  ASSERT(state_ == State::kExclusive || state_ == State::kDraining, "the log must be acquired first");
  state_ = State::kOpen;
  granted_ = nullptr;
  start_flush();
  sync_.resume();
  if (first) first();
  while (state_ == State::kOpen && !when_open_.empty()) {  // each of them may acquire the log again
    io::Task task = std::move(when_open_.front());
    when_open_.pop_front();
    task();
  }
  advance();
}

void LogOwner::when_open(io::Task task) {
  if ((state_ == State::kOpen && when_open_.empty()) || state_ == State::kRetired) return task();
  when_open_.push_back(std::move(task));
}

// ---- the end

void LogOwner::retire(io::Task ready) {
  ASSERT(lane_.inside());
  retiring_ = true;
  damage_watch_.stop();
  retired_ = std::move(ready);
  flush_timer_.cancel();
  sync_.stop_timers();
  advance();
}

std::unique_ptr<Log> LogOwner::take() {
  ASSERT(state_ == State::kRetired);
  log_->damage().set_listener(nullptr);
  log_->detach();
  return std::move(log_);
}

void LogOwner::drop_callbacks() {
  lifetime_.end();
  damage_watch_.stop();
  flush_timer_.cancel();
  retry_timer_.cancel();
  flush_callers_.clear();
  flushing_callers_.clear();
  sync_.drop_callbacks();
  open_callers_.clear();
  when_open_.clear();
  granted_ = nullptr;
  detached_done_ = nullptr;
  retired_ = nullptr;
}

}  // namespace moldau
