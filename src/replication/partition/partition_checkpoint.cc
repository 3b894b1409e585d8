// Partition: what has to wait until the checkpoint files are written (P7, P8).
#include <algorithm>
#include <utility>

#include "replication/partition/partition.h"

namespace moldau {
namespace {

using DeleteDone = std::move_only_function<void(ports::DeleteAnswer)>;

class LaterFrom final : public Later<ports::DeleteAnswer> {
 public:
  explicit LaterFrom(std::function<DeleteDone()> make) : make_(std::move(make)) {}
  DeleteDone take() override { return make_(); }

 private:
  std::function<DeleteDone()> make_;
};

}  // namespace

Partition::Checkpointed Partition::checkpointed() const {
  if (cutting_) return before_cut_;
  return {.recovery_point = log_->recovery_point(),
          .high_watermark = high_watermark(),
          .log_start = log_->log_start(),
          .cleaned = log_->cleaned_to(),
          .request = checkpoint_written_ < checkpoint_requested_ ? checkpoint_requested_ : 0,
          .holds_appends = holds_appends()};
}

// checkpoint_requested_ has been counted up.
void Partition::request_checkpoint(io::Task done) {
  if (host_->checkpoint) return host_->checkpoint(std::move(done));
  on_checkpoint(checkpointed(), true);  // there are no files
  done();
}

void Partition::on_checkpoint(const Checkpointed& offsets, bool written) {
  if (!written) {
    // The deleted records themselves may be what fills the disk.
    if (!resting() && log_->log_start() > checkpointed_log_start_)
      flush_and_retain({.unflushed = Log::Unflushed::kDelete, .done = [] {}});
    return;
  }
  checkpoint_written_ = std::max(checkpoint_written_, offsets.request);
  checkpointed_log_start_ = offsets.log_start;
  release_log_start_waits();
}

// ---- P7

void Partition::hold_appends_until_checkpoint() {
  appends_wait_for_ = ++checkpoint_requested_;
  request_checkpoint([] {});
}

Error Partition::appends_held() const {
  return {ErrorCode::kKafkaStorageError,
          identity_.text() + " accepts no records until the checkpoint files of its directory are written"};
}

// ---- P8

void Partition::checkpoint_log_start(io::Task done) {
  if (log_->log_start() <= checkpointed_log_start_) return done();
  ++checkpoint_requested_;
  request_checkpoint(std::move(done));
}

std::optional<ports::DeleteAnswer> Partition::delete_records_durably(const ports::DeleteQuery& query,
                                                                     Later<ports::DeleteAnswer>& later) {
  const Instant deadline = host_->lane.clock().now() + from_ms(std::max(query.timeout_ms, 0));
  const auto then_wait = [&]() -> DeleteDone {
    return [self = shared_from_this(), deadline, done = later.take()](ports::DeleteAnswer answer) mutable {
      self->wait_for_log_start(answer, deadline, std::move(done));
    };
  };
  LaterFrom after_followers(then_wait);
  const auto answer = delete_records(query, after_followers);
  if (answer && answer->error != ErrorCode::kNone) return answer;
  checkpoint_log_start([] {});
  if (!answer || answer->low_watermark <= checkpointed_log_start_) return answer;
  then_wait()(*answer);
  return std::nullopt;
}

void Partition::wait_for_log_start(ports::DeleteAnswer answer, Instant deadline, DeleteDone done) {
  if (answer.error != ErrorCode::kNone || answer.low_watermark <= checkpointed_log_start_)
    return done(answer);
  auto wait = std::make_shared<LogStartWait>(LogStartWait{answer, std::move(done), {}});
  log_start_waits_.push_back(wait);
  if (retired_) return release_log_start_waits();
  // Kafka answers a request with a timeout of 0 if no follower has to be waited for. So the disk always gets some time.
  constexpr Duration kMinWait = std::chrono::seconds(5);
  wait->timer = host_->lane.at(std::max(deadline, host_->lane.clock().now() + kMinWait),
                               [self = shared_from_this(), weak = std::weak_ptr(wait)] {
                                 const auto late = weak.lock();
                                 if (!late || std::erase(self->log_start_waits_, late) == 0) return;
                                 late->done({ErrorCode::kRequestTimedOut, self->checkpointed_log_start_});
                               });
}

// In a task of its own, which finds the partition at rest.
void Partition::release_log_start_waits() {
  std::vector<std::shared_ptr<LogStartWait>> over;
  std::erase_if(log_start_waits_, [&](const std::shared_ptr<LogStartWait>& wait) {
    if (wait->answer.low_watermark > checkpointed_log_start_) {
      if (!retired_) return false;
      wait->answer = {ErrorCode::kNotLeaderOrFollower, Offset(-1)};
    }
    wait->timer.cancel();
    over.push_back(wait);
    return true;
  });
  if (over.empty()) return;
  host_->lane.post([over = std::move(over)] {
    for (const auto& wait : over) wait->done(wait->answer);
  });
}

Partition::Followed Partition::followed() const {
  return {.position = position(), .log_start_pending = log_->log_start() > checkpointed_log_start_};
}

void Partition::checkpointed_position(LeaderEpoch epoch, FollowDone done) {
  if (!follows(epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
  checkpoint_log_start(
      [self = shared_from_this(), epoch, start = log_->log_start(), done = std::move(done)]() mutable {
        if (!self->follows(epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
        if (self->checkpointed_log_start_ < start) return done({.error = ErrorCode::kKafkaStorageError});
        done(self->followed());
      });
}

}  // namespace moldau
