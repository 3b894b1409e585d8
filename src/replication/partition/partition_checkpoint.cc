// Partition: what has to wait until the checkpoint files are written (P7, P8).
#include <algorithm>
#include <utility>

#include "replication/partition/partition.h"

namespace moldau {
namespace {

class LaterFrom final : public Later<ports::DeleteAnswer> {
 public:
  explicit LaterFrom(std::function<DeleteWaits::Done()> make) : make_(std::move(make)) {}
  DeleteWaits::Done take() override { return make_(); }

 private:
  std::function<DeleteWaits::Done()> make_;
};

}  // namespace

Partition::Checkpointed Partition::checkpointed() const {
  if (truncating()) return checkpoint_.during_truncation;
  return {.recovery_point = log().recovery_point(),
          .high_watermark = high_watermark(),
          .log_start = log().log_start(),
          .cleaned = log().cleaned_to(),
          .request = checkpoint_.written < checkpoint_.requested ? checkpoint_.requested : 0,
          .holds_appends = checkpoint_.holds_appends()};
}

// checkpoint_.requested has been counted up.
void Partition::request_checkpoint(io::Task done) {
  if (host_->checkpoint) return host_->checkpoint(std::move(done));
  on_checkpoint(checkpointed(), true);  // there are no files
  done();
}

void Partition::on_checkpoint(const Checkpointed& offsets, bool written) {
  if (!written) {
    // The deleted records themselves may be what fills the disk.
    if (owner_.available() && log().log_start() > checkpoint_.log_start) maintenance_.retain_unflushed();
    return;
  }
  checkpoint_.written = std::max(checkpoint_.written, offsets.request);
  checkpoint_.log_start = offsets.log_start;
  checkpoint_deletions_.release();
}

// ---- P7

void Partition::hold_appends_until_checkpoint() {
  checkpoint_.hold_appends();
  request_checkpoint([] {});
}

Error Partition::appends_held() const {
  return {ErrorCode::kKafkaStorageError,
          identity_.text() + " accepts no records until the checkpoint files of its directory are written"};
}

// ---- P8

void Partition::checkpoint_log_start(io::Task done) {
  if (log().log_start() <= checkpoint_.log_start) return done();
  ++checkpoint_.requested;
  request_checkpoint(std::move(done));
}

std::optional<ports::DeleteAnswer> Partition::delete_records_durably(const ports::DeleteQuery& query,
                                                                     Later<ports::DeleteAnswer>& later) {
  const Instant deadline = host_->lane.clock().now() + from_ms(std::max(query.timeout_ms, 0));
  const auto then_wait = [&]() -> DeleteWaits::Done {
    return
        [this, watch = lifetime_.watch(), deadline, done = later.take()](ports::DeleteAnswer answer) mutable {
          if (!watch.alive()) return done({ErrorCode::kNotLeaderOrFollower, Offset(-1)});
          wait_for_log_start(answer, deadline, std::move(done));
        };
  };
  LaterFrom after_followers(then_wait);
  const auto answer = delete_records(query, after_followers);
  if (answer && answer->error != ErrorCode::kNone) return answer;
  checkpoint_log_start([] {});
  if (!answer || answer->low_watermark <= checkpoint_.log_start) return answer;
  then_wait()(*answer);
  return std::nullopt;
}

void Partition::wait_for_log_start(ports::DeleteAnswer answer, Instant deadline, DeleteWaits::Done done) {
  if (answer.error != ErrorCode::kNone || answer.low_watermark <= checkpoint_.log_start) return done(answer);
  // Kafka answers a request with a timeout of 0 if no follower has to be waited for. So the disk always gets some time.
  constexpr Duration kMinWait = std::chrono::seconds(5);
  checkpoint_deletions_.add(answer.low_watermark, std::max(deadline, host_->lane.clock().now() + kMinWait),
                            [answer, done = std::move(done)](ports::DeleteAnswer checkpointed) mutable {
                              done(checkpointed.error == ErrorCode::kNone ? answer : checkpointed);
                            });
  if (owner_.retiring()) checkpoint_deletions_.abandon();
}

Partition::Followed Partition::followed() const {
  return {.position = position(), .log_start_pending = log().log_start() > checkpoint_.log_start};
}

void Partition::checkpointed_position(LeaderEpoch epoch, FollowDone done) {
  if (!follows(epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
  checkpoint_log_start(
      [this, watch = lifetime_.watch(), epoch, start = log().log_start(), done = std::move(done)]() mutable {
        if (!watch.alive() || !follows(epoch)) return done({.error = ErrorCode::kNotLeaderOrFollower});
        if (checkpoint_.log_start < start) return done({.error = ErrorCode::kKafkaStorageError});
        done(followed());
      });
}

}  // namespace moldau
