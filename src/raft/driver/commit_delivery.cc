#include "raft/driver/commit_delivery.h"

#include "base/assert.h"
#include "raft/driver/batch_contents.h"
#include "raft/driver/control_batches.h"
#include "raft/driver/raft_directory.h"

namespace moldau {

struct CommitDelivery::Loading {
  OffsetAndEpoch id;
  std::unique_ptr<SnapshotReader> reader;
  WallMs last_timestamp = -1;  // from the header
  bool has_footer = false;
};

template <class Call>
bool CommitDelivery::notify(const Call& call) {
  for (RaftListener* listener : listeners_) {
    if (const Status status = call(*listener); !status) {
      core_.fault(status.error());
      return false;
    }
  }
  return true;
}

void CommitDelivery::notify_log_changed() {
  for (RaftListener* listener : listeners_) listener->on_log_changed();
}

void CommitDelivery::notify_diverged() {
  for (RaftListener* listener : listeners_) listener->on_diverged(log_.end().offset);
}

// ---- a snapshot

void CommitDelivery::load_snapshot() {
  if (log_.snapshots().back().id.offset < delivered_) return;  // it repairs records that the listeners have
  delivered_ = log_.snapshots().back().id.offset;
  state_ = State::kSnapshotDue;
  deliver();
}

// Each step is a task of the log's owner, so that no other snapshot is installed in the middle of a load.
void CommitDelivery::open_snapshot() {
  state_ = State::kLoadingSnapshot;
  const OffsetAndEpoch id = log_.snapshots().back().id;
  log_.owner().call([&files = core_.runtime.files(), directory = log_.directory(),
                     id] { return SnapshotReader::open(files, directory, id); },
                    [this, id](Result<std::unique_ptr<SnapshotReader>> reader) {
                      if (!reader) return retry(reader.error(), State::kSnapshotDue);
                      if (!notify([&](RaftListener& l) { return l.on_snapshot_begin(id); })) return;
                      load_chunk(std::make_shared<Loading>(Loading{id, std::move(*reader)}));
                    });
}

void CommitDelivery::load_chunk(const std::shared_ptr<Loading>& loading) {
  log_.owner().call([loading] { return loading->reader->next(); },
                    [this, loading](const Result<Buffer>& chunk) { on_chunk(loading, chunk); });
}

void CommitDelivery::on_chunk(const std::shared_ptr<Loading>& loading, const Result<Buffer>& chunk) {
  if (!chunk) return core_.fault(chunk.error());
  const std::string name = "snapshot " + snapshot_name(loading->id);
  if (chunk->empty()) {
    if (!loading->has_footer)
      return core_.fault({ErrorCode::kKafkaStorageError, name + " is truncated: it has no footer"});
    if (!notify([&](RaftListener& l) { return l.on_snapshot_end(loading->last_timestamp); })) return;
    state_ = State::kIdle;
    return deliver();
  }
  BatchVisitor visitor;
  visitor.data = [&](const BatchHeader&, std::span<const Bytes> records) -> Status {
    for (RaftListener* listener : listeners_) TRY(listener->on_snapshot_batch(records));
    return {};
  };
  visitor.control = [&](const BatchHeader&, const RecordView& record) -> Status {
    if (const auto at = snapshot_timestamp(record)) loading->last_timestamp = *at;
    loading->has_footer = is_snapshot_footer(record);
    return {};
  };
  if (const auto visited = visit_batches(*chunk, visitor); !visited)
    return core_.fault(
        {visited.error().code, name + ": " + visited.error().message, visited.error().shortage});
  load_chunk(loading);
}

void CommitDelivery::retry(const Error& error, State from) {
  state_ = from;
  if (retry_due_ && lacks_descriptors(error)) return;
  retry_due_ = true;
  core_.retry_or_fault(error, [this] {
    retry_due_ = false;
    deliver();
  });
}

// ---- batches

void CommitDelivery::deliver() {
  if (!log_.available() || core_.ended()) return;
  if (state_ == State::kSnapshotDue) return open_snapshot();
  if (state_ != State::kIdle || !core_.quorum.high_watermark()) return;  // a new leader doesn't know it yet
  while (delivered_ < log_.committed()) {
    const std::optional<Buffer> batch = log_.take_appended(delivered_);
    if (!batch) return read_log();
    if (!deliver_bytes(*batch)) return;
  }
  if (notify([](RaftListener& l) { return l.on_commits_delivered(); })) announce_leader();
}

void CommitDelivery::read_log() {
  state_ = State::kReading;
  log_.read_intact({.from = delivered_, .max_bytes = core_.options.read_chunk_bytes, .end = log_.committed()},
                   [this](const Result<RaftLog::Intact>& read) {
                     state_ = State::kIdle;
                     if (read && deliver_bytes(read->batches)) return deliver();
                     if (read || core_.ended()) return;
                     if (log_.log().fenced()) return core_.fault(read.error());
                     // After damage, delivery continues when the log has been reopened.
                     if (read.error().code != ErrorCode::kCorruptMessage) retry(read.error(), State::kIdle);
                   });
}

bool CommitDelivery::deliver_bytes(Bytes batches) {
  if (core_.ended()) return false;
  BatchVisitor visitor;
  visitor.data = [this](const BatchHeader& batch, std::span<const Bytes> records) {
    return deliver_batch(batch, records);
  };
  visitor.control = [this](const BatchHeader& batch, const RecordView&) { return deliver_batch(batch, {}); };
  const auto visited = visit_batches(batches, visitor);
  if (!visited) core_.fault(visited.error());
  return visited.has_value();
}

Status CommitDelivery::deliver_batch(const BatchHeader& batch, std::span<const Bytes> records) {
  if (batch.next_offset() <= delivered_ || batch.base_offset() >= log_.committed()) return {};
  const CommittedBatch committed{batch.base_offset(),
                                 batch.last_offset(),
                                 batch.leader_epoch(),
                                 batch.max_timestamp(),
                                 static_cast<int64_t>(batch.size()),
                                 records};
  for (RaftListener* listener : listeners_) TRY(listener->on_commit(committed));
  delivered_ = batch.next_offset();
  return {};
}

// ---- the leader

void CommitDelivery::set_heard_leader(LeaderAndEpoch leader) {
  if (leader == heard_) return;
  heard_ = std::move(leader);
  announce_leader();
}

// Another node's leadership is announced at once; this node's only after all records of earlier epochs are delivered.
void CommitDelivery::announce_leader() {
  const LeaderAndEpoch now = heard_.leader != kNoBroker ? heard_ : core_.leader();
  const bool own = now.leader == core_.options.node_id;
  if (own && (delivered_ <= epoch_start_ || !core_.leads_in(now.epoch) || log_.end().epoch != now.epoch)) {
    if (announced_.leader != kNoBroker && announced_ != now) announce({kNoBroker, now.epoch, {}});
    return;
  }
  if (now.leader == kNoBroker && announced_.leader == kNoBroker) return;
  if (now != announced_) announce(now);
}

void CommitDelivery::announce(const LeaderAndEpoch& leader) {
  announced_ = leader;
  for (RaftListener* listener : listeners_) {
    listener->on_leader_change(leader);
    if (announced_ != leader) return;  // a listener has resigned, and all were notified of that
  }
}

}  // namespace moldau
