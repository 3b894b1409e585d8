#include "replication/replica/partition_checkpoint.h"

#include <algorithm>
#include <utility>

namespace moldau {

PartitionCheckpoint::Offsets PartitionCheckpoint::offsets() const {
  if (owner_.truncating() || owner_.repairing()) return during_truncation_;
  return {.recovery_point = log().recovery_point(),
          .high_watermark = role_.high_watermark(),
          .log_start = log().log_start(),
          .cleaned = log().cleaned_to(),
          .request = written_ < requested_ ? requested_ : 0,
          .holds_appends = holds_appends(),
          .tiered = log().options().tiered(),
          .listed_log_start = log().listed_log_start()};
}

// requested_ has been counted up.
void PartitionCheckpoint::request_checkpoint(io::Task done) {
  if (host_.checkpoint) return host_.checkpoint(std::move(done));
  on_checkpoint(offsets(), true);  // there are no files
  done();
}

void PartitionCheckpoint::on_checkpoint(const Offsets& offsets, bool written) {
  // The deleted records themselves may be what fills the disk.
  if ((!written || owner_.lacks_disk_space()) && owner_.available() && log().log_start() > log_start_)
    maintenance_.retain_unflushed();
  if (!written) return;
  written_ = std::max(written_, offsets.request);
  log_start_ = std::min(offsets.log_start, offsets.listed_log_start);
  if (manifest_failed_ && owner_.available()) write_log_start([] {});
  deletions_.release();
}

// ---- P7

void PartitionCheckpoint::hold_appends() {
  appends_wait_for_ = ++requested_;
  request_checkpoint([] {});
}

void PartitionCheckpoint::after_truncation(io::Task done) {
  appends_wait_for_ = ++requested_;
  during_truncation_ = {.recovery_point = log().recovery_point(),
                        .high_watermark = std::min(role_.high_watermark(), log().log_end()),
                        .log_start = log().log_start(),
                        .cleaned = log().cleaned_to(),
                        .request = requested_,
                        .holds_appends = true,
                        .tiered = log().options().tiered(),
                        .listed_log_start = log().listed_log_start()};
  if (owner_.retiring()) return done();
  request_checkpoint(lifetime_.guard(std::move(done)));
}

Error PartitionCheckpoint::appends_held() const {
  return {ErrorCode::kKafkaStorageError,
          owner_.name() + " accepts no records until the checkpoint files of its directory are written"};
}

// ---- P8

void PartitionCheckpoint::write_log_start(io::Task done) {
  if (log().log_start() <= log_start_) return done();
  manifest_failed_ = false;
  owner_.write_manifest([this, done = std::move(done)](const Status& written) mutable {
    ++requested_;
    manifest_failed_ = !written;
    if (written && !owner_.retiring()) return request_checkpoint(std::move(done));
    done();
  });
}

std::optional<ports::DeleteAnswer> PartitionCheckpoint::delete_records_durably(
    const ports::DeleteQuery& query, Later<ports::DeleteAnswer>& later) {
  const Instant deadline = host_.lane.clock().now() + from_ms(std::max(query.timeout_ms, 0));
  const auto then_wait = [&]() -> DeleteWaits::Done {
    return
        [this, watch = lifetime_.watch(), deadline, done = later.take()](ports::DeleteAnswer answer) mutable {
          if (!watch.alive()) return done({ErrorCode::kNotLeaderOrFollower, Offset(-1)});
          wait_for_log_start(answer, deadline, std::move(done));
        };
  };
  const auto answer = role_.delete_records(query, then_wait);
  if (answer && answer->error != ErrorCode::kNone) return answer;
  write_log_start([] {});
  if (!answer || answer->low_watermark <= log_start_) return answer;
  then_wait()(*answer);
  return std::nullopt;
}

void PartitionCheckpoint::wait_for_log_start(ports::DeleteAnswer answer, Instant deadline,
                                             DeleteWaits::Done done) {
  if (answer.error != ErrorCode::kNone || answer.low_watermark <= log_start_) return done(answer);
  // Kafka answers a request with a timeout of 0 if no follower has to be waited for. So the disk always gets some time.
  constexpr Duration kMinWait = std::chrono::seconds(5);
  deletions_.add(answer.low_watermark, std::max(deadline, host_.lane.clock().now() + kMinWait),
                 [answer, done = std::move(done)](ports::DeleteAnswer checkpointed) mutable {
                   done(checkpointed.error == ErrorCode::kNone ? answer : checkpointed);
                 });
  if (owner_.retiring()) deletions_.abandon();
}

}  // namespace moldau
