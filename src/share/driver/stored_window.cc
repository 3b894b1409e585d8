#include "share/driver/stored_window.h"

#include <fmt/format.h>

#include <utility>

#include "replication/partition/partition_lane.h"

namespace moldau::delivery {

Error consumer_error(const Error& error) {
  switch (error.code) {
    case ErrorCode::kNotCoordinator:
    case ErrorCode::kCoordinatorNotAvailable:
    case ErrorCode::kCoordinatorLoadInProgress:
    case ErrorCode::kRequestTimedOut: return {ErrorCode::kCoordinatorNotAvailable, error.message};
    case ErrorCode::kFencedLeaderEpoch:
    case ErrorCode::kFencedStateEpoch: return {ErrorCode::kNotLeaderOrFollower, error.message};
    case ErrorCode::kNotLeaderOrFollower:
    case ErrorCode::kGroupIdNotFound:
    case ErrorCode::kUnknownTopicOrPartition: return error;
    default: return {ErrorCode::kUnknownServerError, error.message};
  }
}

void StoredWindow::continue_in(LeaderEpoch epoch) {
  epoch_ = epoch;
  verify();
}

void StoredWindow::advance() {
  if (end_ || request_ != Request::kNone || pause_.is_waiting()) return;
  if (!std::exchange(must_read_, false)) return write();
  request_ = Request::kRead;
  host_.state.read(host_.lane, key_, epoch_,
                   lifetime_.guard([this](const Result<ShareState>& stored) { on_read(stored); }));
}

void StoredWindow::on_read(const Result<ShareState>& stored) {
  if (!stored) return on_failure(stored.error());
  verified_at_ = host_.now();
  if (window_ && !window_->continues(*stored))
    return close({ErrorCode::kFencedStateEpoch, "The offsets of the share group were reset."});
  if (!window_ && stored->start_offset < Offset(0)) return find_initial_offset(*stored);
  if (!window_) load(*stored);
  on_success();
}

void StoredWindow::load(const ShareState& stored) {
  window_.emplace(settings_.rules, host_.counts, stored, stored.start_offset);
  const std::shared_ptr<Partition> partition = host_.partitions.find(key_.partition);
  if (!partition || !partition->has_log() || window_->end() <= partition->log().log_end()) return;
  host_.logger.limited(
      io::Level::kWarn, "broker",
      fmt::format("{} has reached offset {}, but the log ends at {}, perhaps after an unclean election. "
                  "To receive new records below that offset, reset the group's offsets",
                  host_.describe(key_), window_->end().value, partition->log().log_end().value));
}

void StoredWindow::find_initial_offset(const ShareState& stored) {
  const std::shared_ptr<Partition> partition = host_.partitions.find(key_.partition);
  if (!partition) return close({ErrorCode::kNotLeaderOrFollower, {}});
  LaterCallback<ports::OffsetAnswer> later(
      lifetime_.guard([this, stored, latest = partition->high_watermark()](const ports::OffsetAnswer& found) {
        if (found.error != ErrorCode::kNone)
          return on_failure(
              {ErrorCode::kOffsetNotAvailable,
               fmt::format("the lookup of the initial offset failed with {}", error_name(found.error))});
        // No offset: all records are older than the duration.
        window_.emplace(settings_.rules, host_.counts, stored,
                        found.offset >= Offset(0) ? found.offset : latest);
        on_success();
      }));
  const WallMs timestamp = settings_.initial_timestamp(host_.lane.clock().wall_ms());
  if (const auto found = partition->reader().find_offset({key_.partition, timestamp, epoch_}, later))
    later.take()(*found);
}

void StoredWindow::write() {
  if (!window_->has_changes()) {
    ASSERT(waiting_.empty(), "S2");
    return;
  }
  request_ = Request::kWrite;
  ShareState update = window_->begin_write();
  update.leader_epoch = epoch_;
  // The acknowledgements get the write's result even if the window closes first.
  host_.state.write(
      host_.lane, key_, std::move(update),
      [this, watch = lifetime_.watch(), waiting = std::exchange(waiting_, {})](Status status) mutable {
        if (watch.alive()) {
          window_->end_write(status.has_value());
          status ? on_success() : on_failure(status.error());
        }
        if (!status) status = std::unexpected(consumer_error(status.error()));
        for (Done& done : waiting) done(status);
      });
}

void StoredWindow::on_success() {
  const bool has_read = std::exchange(request_, Request::kNone) == Request::kRead;
  if (!has_read || !window_->has_changes()) pause_.reset();
  wake_();
}

void StoredWindow::on_failure(const Error& error) {
  request_ = Request::kNone;
  switch (error.code) {
    case ErrorCode::kFencedLeaderEpoch:
    case ErrorCode::kFencedStateEpoch:
    case ErrorCode::kGroupIdNotFound:
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kInvalidRequest:
      return close(error);  // the last: the state is deleted or not initialized
    default: break;
  }
  // Fetches go on waiting: the Java consumer throws if a fetch gets COORDINATOR_NOT_AVAILABLE.
  ++host_.state_failures;
  host_.logger.limited(io::Level::kWarn, "broker",
                       fmt::format("{}: retrying to load or store the state after {}: {}",
                                   host_.describe(key_), error_name(error.code), error.message));
  must_read_ = true;
  pause_.begin(host_.lane, wake_);
  fail_waiting(error);
}

void StoredWindow::close(const Error& why) {
  if (end_) return;
  end_ = why;
  lifetime_.end();
  pause_.reset();
  fail_waiting(why);
  wake_();
}

void StoredWindow::fail_waiting(const Error& error) {
  for (Done& done : std::exchange(waiting_, {})) done(std::unexpected(consumer_error(error)));
}

}  // namespace moldau::delivery
