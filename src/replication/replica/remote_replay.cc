#include "replication/replica/remote_replay.h"

#include <utility>

#include "log/state/producer_snapshot.h"
#include "record/batch_walk.h"

namespace moldau {

std::string bytes_of_remote(const ports::RemoteRecords& records) {
  const io::FileRange& range = records.records;
  const auto length = static_cast<size_t>(range.length);
  if (!range.file) return std::string(as_text(Bytes(records.copy).first(length)));
  std::vector<uint8_t> bytes(length);
  bytes.resize(range.file->read_at(range.position, bytes).value_or(0));
  return std::string(as_text(bytes));
}

bool RemoteReplay::is_covered(Offset from) const {
  return tier_.covered_end(range_.partition, range_.epochs, from) >= end_;
}

void RemoteReplay::start() {
  if (!is_covered(end_))
    return done_(fail(ErrorCode::kReplicaNotAvailable, "the metadata of remote segments is not loaded yet"));
  for (const OffsetAndEpoch& first : range_.epochs) epochs_.assign(first.epoch, first.offset);
  // Remote retention may have passed this replica's log start offset.
  for (Offset covered = end_; next_ < covered;) {
    const Offset middle = next_ + (covered - next_) / 2;
    if (is_covered(middle))
      covered = middle;
    else
      next_ = middle + 1;
  }
  find_snapshot(1);
}

// Looks further and further back for a segment that ends in this epoch history.
void RemoteReplay::find_snapshot(int64_t distance) {
  if (distance > end_ - next_) {
    if (next_ == range_.log_start) return read();
    // The catalog may have lost the earlier segments, and with them an open transaction.
    return done_(fail(ErrorCode::kCorruptMessage, "remote segments are missing"));
  }
  const Offset offset = end_ - distance;
  const LeaderEpoch epoch = epochs_.epoch_for_offset(offset).value_or(kNoLeaderEpoch);
  // In a gap from compaction, the uploader may have had another epoch.
  if (tier_.covered_end(range_.partition, {{offset, epoch}}, offset) == offset)
    return find_snapshot(4 * distance);
  tier_.restart_state(lane_, range_.partition, epoch, offset,
                      [self = shared_from_this(), distance](const Result<ports::RestartState>& state) {
                        if (!state && state.error().code != ErrorCode::kCorruptMessage)
                          return self->done_(std::unexpected(state.error()));
                        state && self->restore(*state) ? self->read() : self->find_snapshot(4 * distance);
                      });
}

bool RemoteReplay::restore(const ports::RestartState& state) {
  const auto entries = parse_producer_snapshot(as_bytes(state.producer_snapshot));
  if (!entries || state.next > end_ || state.epochs.empty() ||
      state.epochs.back().epoch != epochs_.epoch_for_offset(state.next - 1))
    return false;
  for (const SnapshotEntry& entry : *entries)
    producers_.restore(entry.id, entry.state, lane_.clock().wall_ms());
  next_ = state.next;
  return true;
}

void RemoteReplay::read() {
  constexpr int64_t kReplayBytes = 1 << 20;
  if (next_ >= end_) return done_(format_producer_snapshot(producers_));
  if (!is_wanted_() || !is_covered(next_))
    return done_(fail(ErrorCode::kReplicaNotAvailable, "the log has changed"));
  tier_.read(
      lane_,
      {.range = range_,
       .offset = next_,
       .upper_bound = end_,
       .max_bytes = kReplayBytes,
       .min_one_message = true,
       .stops_at_skipped = true},
      [self = shared_from_this()](ports::RemoteRecords records) { self->on_read(std::move(records)); },
      [self = shared_from_this()] { self->read(); });
}

void RemoteReplay::on_read(ports::RemoteRecords records) {
  using State = ports::RemoteRecords::State;
  if (records.state == State::kPending) return;
  if (records.state == State::kDamaged)
    return done_(fail(ErrorCode::kCorruptMessage, "a remote segment is damaged"));
  if (records.records.length == 0)
    return done_(format_producer_snapshot(producers_));  // no whole batch is left
  pool_.call(
      lane_, [records = std::move(records)] { return bytes_of_remote(records); },
      [self = shared_from_this()](const std::string& bytes) { self->replay(as_bytes(bytes)); });
}

void RemoteReplay::replay(Bytes batches) {
  const Offset before = next_;
  const WallMs now_ms = lane_.clock().wall_ms();
  BatchWalk walk(batches);
  for (NextBatch batch = walk.next(); batch.whole(); batch = walk.next()) {
    next_ = batch.last_offset() + 1;
    if (batch.magic != kMagic2) continue;
    ProducerAppend append(producers_, {.origin = AppendOrigin::kReplication});
    (void)append.add(batch.header());  // replication refuses nothing
    (void)append.commit(now_ms);
  }
  if (next_ <= before) return done_(fail(ErrorCode::kKafkaStorageError, "cannot read the cached records"));
  producers_.on_high_watermark(next_);
  read();
}

}  // namespace moldau
