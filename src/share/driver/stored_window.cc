#include "share/driver/stored_window.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "metadata/features.h"
#include "replication/partition/partition_lane.h"

namespace moldau::delivery {
namespace {

Offset end_of_state(const ShareState& state) {
  Offset end = state.start_offset;
  for (const StateBatch& batch : state.batches)
    if (batch.last.value < std::numeric_limits<int64_t>::max()) end = std::max(end, batch.last + 1);
  return end;
}

int32_t finished_records(const ShareState& state) {
  int64_t finished = 0;
  for (const StateBatch& batch : state.batches)
    if (batch.state == DeliveryState::kAcknowledged || batch.state == DeliveryState::kArchived)
      finished += std::min<int64_t>(batch.last - batch.first, INT32_MAX) + 1;
  return static_cast<int32_t>(std::min<int64_t>(finished, INT32_MAX));
}

Offset first_offset_after_epoch(const Log& log, LeaderEpoch epoch) {
  const auto entries = log.leader_epochs().entries();
  const auto next = std::ranges::upper_bound(entries, epoch, {}, &EpochEntry::epoch);
  return next == entries.end() ? log.log_end() : std::max(next->start, log.log_start());
}

bool has_only_moldau_brokers(const ClusterImage& image) {
  bool all = true;
  image.brokers().for_each([&](BrokerId /*id*/, const BrokerRegistration& broker) {
    all = all && broker.features.contains(kQuorumAcksFeature);
  });
  return all;
}

// The offset from which `stored` describes records that the log has lost. Former leaders cannot have delivered records of `epoch`.
// Earlier epochs prove something only among Moldau brokers: a Kafka leader does not report a new epoch while it stays the leader.
std::optional<Offset> first_lost_offset(const ShareState& inherited, const ShareState& stored, const Log& log,
                                        LeaderEpoch epoch, const ClusterImage& image) {
  if (inherited.leader_epoch < LeaderEpoch(0) || inherited.leader_epoch >= epoch ||
      inherited.state_epoch != stored.state_epoch)
    return std::nullopt;
  const Offset end = end_of_state(stored), own_start = first_offset_after_epoch(log, epoch - 1);
  const Offset epoch_end = first_offset_after_epoch(log, inherited.leader_epoch);
  const bool is_current = inherited.start_offset == stored.start_offset &&
                          inherited.delivery_complete_count == finished_records(stored);
  if (end > epoch_end && is_current && has_only_moldau_brokers(image)) return epoch_end;
  if (end <= own_start) return std::nullopt;
  // The summary may be stale, and a Kafka coordinator reports leader epoch 0 after any reset.
  if (inherited.start_offset == stored.start_offset &&
      (inherited.leader_epoch > LeaderEpoch(0) || has_only_moldau_brokers(image)))
    return epoch_end;
  return end > log.log_end() ? std::optional(own_start) : std::nullopt;
}

}  // namespace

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
  if (window_ || epoch_ == LeaderEpoch(0)) return read();
  if (inherited_) return inspect();
  host_.state.read_summary(
      host_.lane, key_, lifetime_.guard([this](const Result<ShareState>& summary) { on_summary(summary); }));
}

void StoredWindow::on_summary(const Result<ShareState>& summary) {
  if (!summary) return on_failure(summary.error());
  inherited_ = *summary;
  inspect();
}

// A read in the inherited epoch changes nothing. So the next leader can still notice a loss if this one dies before its rewind.
void StoredWindow::inspect() {
  const LeaderEpoch inherited = inherited_->leader_epoch;
  if (inherited < LeaderEpoch(0) || inherited >= epoch_ || inherited_->start_offset < Offset(0))
    return read();
  host_.state.read(host_.lane, key_, inherited, lifetime_.guard([this](const Result<ShareState>& stored) {
    if (!stored && stored.error().code != ErrorCode::kFencedLeaderEpoch) return on_failure(stored.error());
    if (!stored || matching_log(*stored)) read();
  }));
}

void StoredWindow::read() {
  host_.state.read(host_.lane, key_, epoch_,
                   lifetime_.guard([this](const Result<ShareState>& stored) { on_read(stored); }));
}

void StoredWindow::on_read(const Result<ShareState>& stored) {
  if (!stored) return on_failure(stored.error());
  verified_at_ = host_.now();
  if (window_ && !window_->continues(*stored))
    return close({ErrorCode::kFencedStateEpoch, "The offsets of the share group were reset."});
  if (!window_ && stored->start_offset < Offset(0)) return find_initial_offset(*stored);
  if (!window_) return load(*stored);
  on_success();
}

const Log* StoredWindow::matching_log(const ShareState& stored) {
  const std::shared_ptr<Partition> partition = host_.partitions.find(key_.partition);
  if (!partition || !partition->has_log() || !partition->leads()) {
    on_failure({ErrorCode::kReplicaNotAvailable, "the log is offline"});
    return nullptr;
  }
  const Log& log = partition->log();
  const auto lost =
      inherited_ ? first_lost_offset(*inherited_, stored, log, epoch_, host_.image()) : std::nullopt;
  if (lost) rewind(stored, *lost);
  return lost ? nullptr : &log;
}

void StoredWindow::load(const ShareState& stored) {
  const Log* log = matching_log(stored);
  if (!log) return;
  window_.emplace(settings_.rules, host_.counts, stored, stored.start_offset);
  if (!settings_.dead_letter_topic.empty() && !settings_.rules.dead_letters)
    host_.logger.limited(
        io::Level::kWarn, "broker",
        host_.describe(key_) +
            " writes no dead letters until you run `moldau features upgrade --feature share.version=2`");
  if (window_->end() > log->log_end())
    host_.logger.limited(io::Level::kWarn, "broker",
                         fmt::format("{} has reached offset {}, but the log ends at {}. "
                                     "To receive new records below that offset, reset the group's offsets",
                                     host_.describe(key_), window_->end().value, log->log_end().value));
  on_success();
}

// A write cannot lower the state. So this initializes it again, restores the batches below `end`, and reads the result.
void StoredWindow::rewind(ShareState state, Offset end) {
  ASSERT(!window_, "S4");
  host_.logger.limited(
      io::Level::kWarn, "broker",
      fmt::format("{} had reached offset {}, but the log lost its records from offset {} on. "
                  "The group will receive the new records at those offsets",
                  host_.describe(key_), end_of_state(state).value, end.value));
  // The coordinator took the first attempt for a repetition of the group's own request.
  if (rewound_ && state.state_epoch < std::numeric_limits<int32_t>::max()) ++state.state_epoch;
  state.leader_epoch = epoch_;
  state.start_offset = std::min(state.start_offset, end);
  std::erase_if(state.batches, [end](const StateBatch& batch) { return batch.first >= end; });
  for (StateBatch& batch : state.batches) batch.last = std::min(batch.last, end - int64_t{1});
  state.delivery_complete_count = finished_records(state);
  const auto restore = [this, state](const Status& initialized) {
    if (!initialized) return on_failure(initialized.error());
    rewound_ = true;
    host_.state.write(host_.lane, key_, state, lifetime_.guard([this](const Status& written) {
      written ? inspect() : on_failure(written.error());
    }));
  };
  host_.state.initialize(host_.lane, key_, state.state_epoch, state.start_offset, lifetime_.guard(restore));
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
  const WallMs timestamp = settings_.initial_timestamp(host_.partitions.host()->stamp_ms());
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
  if (!has_read || !window_->has_changes()) {
    pause_.reset();
    if (!std::exchange(has_succeeded_, true)) host_.report_state(key_, {});
  }
  wake_();
}

void StoredWindow::on_failure(const Error& error) {
  request_ = Request::kNone;
  switch (error.code) {
    case ErrorCode::kFencedLeaderEpoch:  // it lasts only if the metadata was rolled back
      host_.report_state(key_,
                         host_.describe(key_) +
                             " delivers nothing, because its state has a later leader epoch than the "
                             "metadata. If you have restored the metadata, run `moldau quorum recover`");
      return close(error);
    case ErrorCode::kFencedStateEpoch:
    case ErrorCode::kGroupIdNotFound:
    case ErrorCode::kUnknownTopicOrPartition: return close(error);
    case ErrorCode::kInvalidRequest:  // the state is deleted, lost or not initialized
      host_.report_state(key_, host_.describe(key_) +
                                   " delivers nothing, because its state is missing. Stop its members, and "
                                   "run `moldau group reset-offsets`");
      return close(error);
    default: break;
  }
  // Fetches go on waiting: the Java consumer throws if a fetch gets COORDINATOR_NOT_AVAILABLE.
  ++host_.state_failures;
  has_succeeded_ = false;
  host_.report_state(key_, fmt::format("{} cannot load or store its state: {}", host_.describe(key_),
                                       error_name(error.code)));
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
