#include "coordinator/runtime/shard_host.h"

#include <fmt/format.h>

#include <utility>

#include "base/planted_bug.h"
#include "base/simulation_hooks.h"
#include "coordinator/runtime/commit_queue.h"
#include "coordinator/runtime/shard_load.h"
#include "record/batch_builder.h"

namespace moldau {
namespace {

// After this many deadlines, other tasks of the lane get their turn.
constexpr int kDeadlinesPerTask = 200;

// At least one.
size_t records_that_fit(std::span<const CoordinatorRecord> records, size_t max_bytes) {
  size_t bytes = kBatchHeaderSize, count = 0;
  for (const CoordinatorRecord& record : records) {
    bytes += record_size_bound(std::ssize(record.key), record.value ? std::ssize(*record.value) : -1);
    if (bytes > max_bytes && count > 0) break;
    ++count;
  }
  return count;
}

}  // namespace

ShardHost::ShardHost(io::Runtime& runtime, io::Lane& lane, std::shared_ptr<Partition> partition,
                     const ShardOptions& options)
    : runtime_(runtime),
      lane_(lane),
      partition_(std::move(partition)),
      options_(options),
      commits_(std::make_shared<CommitQueue>(lane, partition_, options.commit_timeout)) {}

ShardHost::~ShardHost() {
  if (load_) load_->cancel();
}

ErrorCode ShardHost::availability() const {
  if (shard_) return ErrorCode::kNone;
  return load_ ? ErrorCode::kCoordinatorLoadInProgress : ErrorCode::kNotCoordinator;
}

bool ShardHost::is_cut_off() const {
  return partition_->role().is_cut_off();
}

// ---- life cycle

void ShardHost::load(std::unique_ptr<Shard> shard, ImageChange newest) {
  ASSERT(lane_.inside(), "a shard belongs to its partition's lane");
  appended_end_ = partition_->log().log_end();
  changes_.push_back(std::move(newest));
  const auto load = std::make_shared<ShardLoad>(
      runtime_, lane_, partition_, std::move(shard), options_.load_buffer_bytes,
      [this](Result<std::unique_ptr<Shard>> loaded) { on_loaded(std::move(loaded)); });
  load_ = load;
  load->start();
}

void ShardHost::on_loaded(Result<std::unique_ptr<Shard>> loaded) {
  load_ = nullptr;
  const std::vector<ImageChange> changes = std::exchange(changes_, {});
  if (!loaded) {
    // After a change of leadership, the host of the new epoch loads the shard.
    if (loaded.error().code != ErrorCode::kNotLeaderOrFollower)
      runtime_.logger().error(
          "coordinator",
          fmt::format("failed to load {}: {}", partition_->identity().text(), loaded.error().message));
    return;
  }
  shard_ = std::move(*loaded);
  partition_->watches().add_listener(commits_);
  operate([&](Shard& shard, ShardOperation& operation) {
    shard.on_loaded(operation, changes.front());
    for (size_t i = 1; i < changes.size(); ++i) shard.on_image(operation, changes[i]);
  });
}

void ShardHost::on_image(const ImageChange& change) {
  if (shard_)
    return operate([&](Shard& shard, ShardOperation& operation) { shard.on_image(operation, change); });
  if (!load_) return;
  constexpr size_t kMaxWaitingChanges = 1000;
  if (changes_.size() < internal_limit("images waiting for a shard", kMaxWaitingChanges, 2))
    return changes_.push_back(change);
  // A load can hang on a stalled disk. Merging compares whole images, so it is done seldom.
  changes_.resize(1);
  changes_.push_back({change.image, std::make_shared<const ClusterDelta>(
                                        ClusterDelta::between(changes_.front().image, *change.image))});
}

void ShardHost::unload() {
  ASSERT(lane_.inside() && !operating_, "SH1");
  if (load_) std::exchange(load_, nullptr)->cancel();
  deadline_timer_.cancel();
  lifetime_.end();
  const std::unique_ptr<Shard> shard = std::move(shard_);
  commits_->close();
  if (shard) shard->on_unloaded();
}

// ---- operations

Moment ShardHost::now() const {
  const ComparedClock& clock = partition_->host().compared_clock;
  const Instant at = lane_.clock().now();
  const WallMs own = lane_.clock().wall_ms();
  const WallMs stamp = clock.stamp_ms(at, own);
  return {at, stamp, stamp - clock.expiry_ms(at, own)};
}

ErrorCode ShardHost::append(const ShardWrite& write) {
  const auto max_bytes = static_cast<size_t>(partition_->options().rules.max_message_bytes);
  for (std::span rest(write.records); !rest.empty();) {
    const size_t count = write.atomic ? rest.size() : records_that_fit(rest, max_bytes);
    if (const ErrorCode error = append_batch(rest.first(count), write); error != ErrorCode::kNone)
      return error;
    rest = rest.subspan(count);
  }
  return ErrorCode::kNone;
}

ErrorCode ShardHost::append_batch(std::span<const CoordinatorRecord> records, const ShardWrite& write) {
  const Transaction transaction = transaction_.value_or(Transaction{});
  BatchBuilder builder({.codec = options_.codec,
                        .producer_id = transaction.producer.id,
                        .producer_epoch = transaction.producer.epoch,
                        .base_sequence = transaction_ ? 0 : kNoSequence,
                        .transactional = transaction_.has_value()});
  const WallMs timestamp = partition_->host().stamp_ms();
  for (const CoordinatorRecord& record : records)
    builder.add(timestamp, as_bytes(record.key), record.value_bytes());
  std::string batch = builder.build();
  const bool fits = write.any_size || std::ssize(batch) <= partition_->options().rules.max_message_bytes;
  Result<Offset> end = fail(ErrorCode::kMessageTooLarge);
  if (fits)
    end = partition_->appender().append_own({reinterpret_cast<uint8_t*>(batch.data()), batch.size()},
                                            transaction.guard);
  if (!end) {
    const ErrorCode error = end.error().code;
    if (error != ErrorCode::kNotLeaderOrFollower && error != ErrorCode::kInvalidProducerEpoch &&
        error != ErrorCode::kInvalidTxnState) {
      runtime_.logger().limited(
          io::Level::kWarn, "coordinator",
          fmt::format("failed to append {} records to {}: {} {}", records.size(),
                      partition_->identity().text(), error_name(end.error().code), end.error().message));
    }
    return end.error().code;
  }
  appended_end_ = *end;
  waive_lease();
  if (!write.replay) return ErrorCode::kNone;
  Offset offset = *end - std::ssize(records);
  for (const CoordinatorRecord& record : records) {
    const Status replayed =
        shard_->replay(as_bytes(record.key), record.value_bytes(), offset, transaction.producer.id);
    ASSERT(replayed, "a shard can replay the records that it planned");
    ++offset;
  }
  return ErrorCode::kNone;
}

void ShardHost::when_committed(std::move_only_function<void(ErrorCode)> done) {
  ASSERT(operating_, "a ShardOperation is valid during its operation only");
  commits_->add(appended_end_, needs_lease_, std::move(done));
}

void ShardHost::when_durable(std::move_only_function<void(ErrorCode)> done) {
  auto finish = [this, watch = lifetime_.watch(), end = appended_end_,
                 done = std::move(done)](ErrorCode error) mutable {
    if (!watch.alive() || !partition_->leads() || !partition_->has_log())
      return done(ErrorCode::kNotCoordinator);
    // On a full disk, a flush can sync the records and then fail. So its own result does not count.
    done(partition_->log().synced_end() < end ? ErrorCode::kCoordinatorNotAvailable : error);
  };
  when_committed([this, finish = std::move(finish)](ErrorCode error) mutable {
    if (error != ErrorCode::kNone) return finish(error);
    partition_->flush([&lane = lane_, finish = std::move(finish)](const Status& /*flushed*/) mutable {
      lane.post([finish = std::move(finish)]() mutable { finish(ErrorCode::kNone); });
    });
  });
}

// Neither the followers nor the checkpoint are awaited: a log that starts earlier replays to the same state.
void ShardHost::delete_before(Offset offset, std::move_only_function<void(ErrorCode)> done) {
  ASSERT(offset <= appended_end_, "a shard deletes only records that it has seen");
  when_durable([this, offset, done = std::move(done)](ErrorCode error) mutable {
    if (error != ErrorCode::kNone) return done(error);
    const auto result = partition_->role().delete_records(
        {partition_->identity().id, offset},
        []() -> DeleteWaits::Done { return [](const ports::DeleteAnswer& /*of_followers*/) {}; });
    done(result ? result->error : ErrorCode::kNone);
  });
}

ShardScheduler ShardHost::scheduler() {
  return
      [this, &lane = lane_, watch = lifetime_.watch()](std::move_only_function<void(ShardOperation&)> later) {
        lane.post([this, watch, later = std::move(later)]() mutable {
          if (watch.alive()) operate([&](Shard& /*shard*/, ShardOperation& operation) { later(operation); });
        });
      };
}

void ShardHost::operate_in_transaction(
    TransactionalWriter writer, std::move_only_function<void(std::expected<Active, ErrorCode>)> operation) {
  if (writer.producer.id.value < 0) return operation(std::unexpected(ErrorCode::kInvalidProducerIdMapping));
  auto verified = [this, watch = lifetime_.watch(), producer = writer.producer,
                   operation = std::move(operation)](ErrorCode error, VerificationGuard guard) mutable {
    if (!watch.alive()) error = ErrorCode::kNotCoordinator;
    // As in Kafka, the coordinator's error comes first. A negative epoch gets this far only if verification is off.
    if (error == ErrorCode::kNone && producer.epoch.value < 0) error = ErrorCode::kInvalidProducerEpoch;
    if (error != ErrorCode::kNone) return operation(std::unexpected(error));
    operate([&](Shard& shard, ShardOperation& running) {
      transaction_ = Transaction{producer, guard};
      operation(Active{shard, running});
      transaction_.reset();
    });
  };
  if (!partition_->verifier().needs_verification(writer.producer, writer.mode))
    return verified(ErrorCode::kNone, kNoVerificationGuard);
  partition_->verifier().verify(std::move(writer), kNoSequence, std::move(verified));
}

void ShardHost::end_transaction(const TransactionMarker& marker,
                                std::move_only_function<void(ErrorCode)> done) {
  std::string batch = build_marker_batch(marker, partition_->host().stamp_ms());
  const auto end = partition_->appender().append_own({reinterpret_cast<uint8_t*>(batch.data()), batch.size()},
                                                     kNoVerificationGuard, marker.transaction_version);
  if (!end) return done(storing_error(end.error().code));
  appended_end_ = *end;
  waive_lease();
  operate([&](Shard& shard, ShardOperation& operation) {
    shard.replay_end_transaction(marker.producer.id,
                                 marker.commit || is_planted(PlantedBug::kAbortKeepsOffsets));
    operation.when_committed(std::move(done));
  });
}

void ShardHost::after_operation() {
  // Most deadlines are postponed long before they are due. So the timer only moves to an earlier time, and may fire early.
  if (const auto next = shard_->next_deadline(); next && (!timer_set_for_ || *next < *timer_set_for_)) {
    timer_set_for_ = next;
    deadline_timer_ = lane_.at(*next, [this] { on_deadline(); });
  }
  commits_->release();
}

void ShardHost::on_deadline() {
  timer_set_for_.reset();
  operate([this](Shard& shard, ShardOperation& operation) {
    const int max_deadlines = internal_limit("shard deadlines per task", kDeadlinesPerTask);
    for (int i = 0; i < max_deadlines; ++i) {
      const auto next = shard.next_deadline();
      if (!next || *next > lane_.clock().now()) break;
      shard.on_deadline(operation);
    }
  });
}

}  // namespace moldau
