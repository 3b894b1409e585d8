#include "coordinator/runtime/shard_load.h"

#include <fmt/format.h>

#include <utility>

#include "base/planted_bug.h"
#include "record/batch_walk.h"
#include "record/control_record.h"

namespace moldau {

namespace {

constexpr Duration kRetryBackoff = std::chrono::milliseconds(500);
constexpr int32_t kLookAheadBytes = 256 << 20;  // two of the largest batches

}  // namespace

ShardLoad::ShardLoad(io::Runtime& runtime, io::Lane& lane, std::shared_ptr<Partition> partition,
                     std::unique_ptr<Shard> shard, int32_t buffer_bytes, Done done)
    : logger_(runtime.logger()),
      lane_(lane),
      pool_(runtime.directory_pool(partition->log().root_directory())),
      partition_(std::move(partition)),
      shard_(std::move(shard)),
      buffer_bytes_(buffer_bytes),
      done_(std::move(done)),
      next_(partition_->log().log_start()),
      end_(is_planted(PlantedBug::kServesBeforeLoaded) ? partition_->high_watermark()
                                                       : partition_->log().log_end()) {}

void ShardLoad::read_next(const std::shared_ptr<ColdRead>& completed) {
  if (!done_) return;
  // The partition may have stopped leading, or been deleted, while the pool worked.
  if (!partition_->leads())
    return finish(fail(ErrorCode::kNotLeaderOrFollower, "this broker is no longer the leader"));
  if (next_ >= end_) return finish({});
  if (partition_->paused())
    return partition_->when_resumed([self = shared_from_this()] { self->read_next(nullptr); });
  ReadRequest request;
  request.offset = next_;
  request.max_bytes = looks_ahead_ ? std::max(buffer_bytes_, kLookAheadBytes) : buffer_bytes_;
  request.min_one_message = true;
  request.upper_bound = end_;
  auto read = partition_->log().read(request, completed);
  if (!read &&
      (read.error().code == ErrorCode::kKafkaStorageError || read.error().code == ErrorCode::kCorruptMessage))
    return retry_later(read.error());
  if (!read) return finish(std::unexpected(read.error()));
  const auto self = shared_from_this();
  if (read->cold) {
    return pool_.run(
        lane_, [cold = read->cold] { cold->run(); }, [self, cold = read->cold] { self->read_next(cold); });
  }
  if (read->range.length == 0) return finish({});  // compaction has removed the rest
  pool_.call(
      lane_, [self, range = std::move(read->range)] { return self->replay(range); },
      [self, from = request.offset](const Status& replayed) {
        if (!replayed) return self->finish(replayed);
        if (self->next_ != from || self->looks_ahead_) return self->read_next(nullptr);
        if (self->partition_->has_log()) self->partition_->log().damage().suspect(from);
        self->retry_later(
            {ErrorCode::kCorruptMessage,
             fmt::format("{} is damaged at offset {}", self->partition_->identity().text(), from.value)});
      });
}

// The node may have run out of file descriptors, or the log waits for a repair. After a lasting I/O error, the leadership ends.
void ShardLoad::retry_later(const Error& error) {
  logger_.limited(io::Level::kWarn, "coordinator",
                  fmt::format("loading is delayed: {}; will try again", error.message));
  retry_ = lane_.after(kRetryBackoff, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->read_next(nullptr);
  });
}

// For a batch that does not begin at next_. Compaction may have left a gap, or the offset is damaged: the checksum omits it,
// and the hot tail is read unchecked. If the first batch of a read is refused, read_next() looks ahead or has the segment checked.
bool ShardLoad::accepts_offset(const NextBatch& batch, const NextBatch& following, bool is_first,
                               bool has_looked_ahead) {
  if (batch.last_offset() < next_ || batch.header().base_offset() >= end_) return false;
  if (following.whole() ? following.last_offset() <= batch.last_offset() : !is_first) return false;
  looks_ahead_ = !following.whole() && !has_looked_ahead;
  return !looks_ahead_;
}

Status ShardLoad::replay(const io::FileRange& range) {
  buffer_.resize(static_cast<size_t>(range.length));
  size_t filled = 0;
  while (filled < buffer_.size()) {
    const auto got =
        range.file->read_at(range.position + static_cast<int64_t>(filled),
                            {reinterpret_cast<uint8_t*>(buffer_.data()) + filled, buffer_.size() - filled});
    if (!got) return fail(ErrorCode::kKafkaStorageError, range.file->path() + ": " + got.error().message);
    if (*got == 0) break;
    filled += *got;
  }
  const Offset before = next_;
  const bool has_looked_ahead = std::exchange(looks_ahead_, false);
  BatchWalk walk(Bytes(reinterpret_cast<const uint8_t*>(buffer_.data()), filled));
  for (NextBatch batch = walk.next(); batch.whole(); batch = walk.next()) {
    const bool is_unexpected = batch.what == BatchFound::kBatch && batch.header().base_offset() != next_;
    if (is_unexpected && !accepts_offset(batch, BatchWalk(walk).next(), next_ == before, has_looked_ahead))
      break;
    if (batch.last_offset() >= before) TRY(replay_batch(batch));
    next_ = batch.last_offset() + int64_t{1};
    if (next_ >= end_) break;
  }
  return {};
}

Status ShardLoad::replay_batch(const NextBatch& stored) {
  const bool legacy = stored.what == BatchFound::kOldMagic;  // formats 0 and 1 have no transactions
  const BatchHeader batch = stored.header();
  const ProducerId producer = !legacy && batch.is_transactional() ? batch.producer_id() : kNoProducerId;
  const RecordsOutcome read = reader_.for_each_stored(stored.bytes, [&](const RecordView& record) {
    if (!legacy && batch.is_control()) {
      replay_marker(batch, record);
    } else if (!record.key || !shard_->replay(*record.key, record.value, record.offset, producer)) {
      ++skipped_;  // a later load could not decode it either
    }
    return Visit::kNext;
  });
  if (read.fault == RecordFault::kNone) return {};
  return fail(ErrorCode::kCorruptMessage, fmt::format("the batch at offset {} cannot be read: {}",
                                                      batch.base_offset().value, to_error(read).message));
}

void ShardLoad::replay_marker(const BatchHeader& batch, const RecordView& record) {
  if (!record.key || !record.value) return;
  if (const auto marker = parse_end_transaction(*record.key, *record.value))
    shard_->replay_end_transaction(batch.producer_id(), marker->commit);
}

void ShardLoad::finish(const Status& outcome) {
  if (!done_) return;
  if (skipped_ > 0) {
    logger_.warn("coordinator", fmt::format("skipped {} records that cannot be decoded while loading {}",
                                            skipped_, partition_->identity().text()));
  }
  auto done = std::exchange(done_, {});
  if (outcome)
    done(std::move(shard_));
  else
    done(std::unexpected(outcome.error()));
}

}  // namespace moldau
