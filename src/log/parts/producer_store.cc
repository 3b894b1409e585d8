#include "log/parts/producer_store.h"

#include <algorithm>

#include "log/state/producer_snapshot.h"

namespace moldau {

std::vector<AbortedTransaction> replay_batch(ProducerState& state, const ScannedBatch& batch, WallMs now_ms) {
  if (batch.frame.magic != kMagic2) return {};
  ProducerAppend append(state, {.origin = AppendOrigin::kReplication});
  (void)append.add(BatchHeader(batch.header), batch.marker);  // replication refuses nothing
  // The clock may be behind. ProducerState::limit_last_seen() lowers a time that is too late.
  const auto aborted = append.commit(std::max(now_ms, BatchHeader(batch.header).max_timestamp()));
  return {aborted.begin(), aborted.end()};
}

void ProducerStore::replay(const ScannedBatch& batch, WallMs now_ms,
                           std::vector<AbortedTransaction>* aborted) {
  for (const AbortedTransaction& txn : replay_batch(state_, batch, now_ms))
    if (aborted) aborted->push_back(txn);
}

void ProducerStore::take_snapshot(Offset at) {
  if (add_snapshot(at)) pending_.push_back({at, format_producer_snapshot(state_)});
}

void ProducerStore::mark_written(Offset at) {
  std::erase_if(pending_, [&](const PendingSnapshot& pending) { return pending.offset == at; });
}

bool ProducerStore::add_snapshot(Offset at) {
  const auto place = std::ranges::lower_bound(snapshots_, at);
  if (place != snapshots_.end() && *place == at) return false;
  snapshots_.insert(place, at);
  return true;
}

bool ProducerStore::forget_snapshot(Offset at) {
  const auto place = std::ranges::lower_bound(snapshots_, at);
  if (place == snapshots_.end() || *place != at) return false;
  snapshots_.erase(place);
  mark_written(at);
  return true;
}

io::IoResult<std::optional<Offset>> ProducerStore::restore(Offset up_to, WallMs now_ms) {
  state_.clear();
  for (size_t i = snapshots_.size(); i-- > 0;) {
    const Offset offset = snapshots_[i];
    if (offset > up_to) continue;
    const std::string path = files_.path(offset, kSnapshotSuffix);
    const auto pending = std::ranges::find(pending_, offset, &PendingSnapshot::offset);
    auto content = pending != pending_.end() ? io::IoResult<std::string>(pending->content)
                                             : files_.disk().read_whole(path, int64_t{1} << 32);
    if (!content && content.error().kind != io::IoError::Kind::kNotFound)
      return std::unexpected(std::move(content).error());
    const auto entries = parse_producer_snapshot(content ? as_bytes(*content) : Bytes());
    if (entries) {
      for (const SnapshotEntry& entry : *entries) state_.restore(entry.id, entry.state, now_ms);
      return offset;  // the periodic check expires them, by a clock that was compared with other nodes
    }
    files_.logger().warn(
        "log", path +
                   " is ignored; rebuilding the producer state from an earlier snapshot and the records: " +
                   entries.error().message);
    TRY(remove_snapshot(offset));
  }
  return std::nullopt;
}

io::IoStatus ProducerStore::write_snapshot(Offset at, std::string_view content) {
  TRY(files_.disk().replace(files_.path(at, kSnapshotSuffix), as_bytes(content)));
  add_snapshot(at);
  return {};
}

io::IoStatus ProducerStore::remove_snapshot(Offset at) {
  TRY(files_.remove(offset_file_name(at, kSnapshotSuffix)));
  forget_snapshot(at);
  return {};
}

io::IoStatus ProducerStore::remove_snapshots_above(Offset offset) {
  const size_t before = snapshots_.size();
  while (!snapshots_.empty() && snapshots_.back() > offset) TRY(remove_snapshot(snapshots_.back()));
  return snapshots_.size() == before ? io::IoStatus() : files_.sync_names();
}

}  // namespace moldau
