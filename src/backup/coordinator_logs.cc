#include "backup/coordinator_logs.h"

#include <fmt/format.h>

#include "base/endian.h"
#include "protocol/codec.h"
#include "protocol/coordinator/offset_commit.h"
#include "protocol/coordinator/transaction_log.h"
#include "record/batch_walk.h"
#include "record/control_record.h"

namespace moldau::backup {
namespace {

constexpr int8_t kPrepareCommitState = 2, kCompleteCommitState = 4;

// The type in front of a key, or the version in front of a value; -1: there is none.
int16_t number_in_front(const std::optional<Bytes>& bytes) {
  return bytes && bytes->size() >= sizeof(int16_t) ? load_be<int16_t>(bytes->data()) : int16_t{-1};
}

template <class Message>
Status decode_behind_number(Bytes bytes, int16_t version, Message& message) {
  protocol::Decoder in(bytes.subspan(std::min(bytes.size(), sizeof(int16_t))));
  return protocol::decode(in, version, message);
}

Status replay_records(const BatchHeader& batch, RecordReader& reader, const auto& replay) {
  Status status;
  const RecordsOutcome outcome = reader.for_each(batch, [&](const RecordView& record) {
    status = replay(record);
    return status ? Visit::kNext : Visit::kStop;
  });
  if (status && outcome.ok()) return {};
  return fail(ErrorCode::kCorruptMessage,
              fmt::format("the batch at offset {} cannot be read{}", batch.base_offset().value,
                          status ? "" : ": " + status.error().message));
}

}  // namespace

// As a coordinator does, it skips what it cannot read.
Status GroupLog::replay_to(Offset end, RecordReader& reader) {
  Status status;
  size_t done = 0;
  BatchWalk walk(as_bytes(unread_), CrcCheck::kTrust);
  for (NextBatch next = walk.next(); next.what == BatchFound::kBatch && next.header().base_offset() < end;
       next = walk.next()) {
    const BatchHeader batch = next.header();
    if (Status replayed =
            replay_records(batch, reader, [&](const RecordView& record) { return replay(batch, record); });
        !replayed)
      status = std::move(replayed);
    done = walk.position();
  }
  unread_ = unread_.substr(done);
  unread_.shrink_to_fit();
  return status;
}

Status GroupLog::replay(const BatchHeader& batch, const RecordView& record) {
  if (batch.is_control()) {
    if (const auto marker =
            parse_end_transaction(record.key.value_or(Bytes()), record.value.value_or(Bytes())))
      end_transaction(batch.producer_id(), marker->commit);
    return {};
  }
  // Both types of offset commits have the same fields.
  if (const int16_t type = number_in_front(record.key); type != 0 && type != 1) return {};
  protocol::OffsetCommitKey key;
  TRY(decode_behind_number(*record.key, 0, key));
  Key name(key.group, key.topic, key.partition);
  if (!record.value) {
    positions_.erase(name);
    for (auto& [producer, positions] : pending_) positions.erase(name);
    return {};
  }
  protocol::OffsetCommitValue value;
  TRY(decode_behind_number(*record.value, number_in_front(record.value), value));
  (batch.is_transactional() ? pending_[batch.producer_id()] : positions_)[std::move(name)] = {
      value.offset, std::string(value.metadata), value.topic_id, record.offset};
  return {};
}

void GroupLog::end_transaction(ProducerId producer, bool commit) {
  auto ended = pending_.extract(producer);
  if (!ended || !commit) return;
  for (auto& [key, position] : ended.mapped())
    if (const auto known = positions_.find(key);
        known == positions_.end() || known->second.record < position.record)
      positions_[key] = std::move(position);
}

Status CommitLog::add(Bytes batches, RecordReader& reader) {
  Status status;
  BatchWalk walk(batches, CrcCheck::kTrust);
  for (NextBatch next = walk.next(); next.what == BatchFound::kBatch; next = walk.next()) {
    if (next.header().is_control()) continue;
    if (Status replayed =
            replay_records(next.header(), reader, [&](const RecordView& record) { return replay(record); });
        !replayed) {
      ++steps_;  // it may have been a commit
      status = std::move(replayed);
    }
  }
  return status;
}

Status CommitLog::replay(const RecordView& record) {
  if (number_in_front(record.key) != 0) return {};
  protocol::TransactionLogKey key;
  TRY(decode_behind_number(*record.key, 0, key));
  protocol::TransactionLogValue value;
  if (record.value) TRY(decode_behind_number(*record.value, number_in_front(record.value), value));
  if (value.transaction_status == kPrepareCommitState || value.transaction_status == kCompleteCommitState)
    ++steps_;
  if (value.transaction_status == kPrepareCommitState)
    committing_.emplace(key.transactional_id);
  else if (const auto at = committing_.find(key.transactional_id); at != committing_.end())
    committing_.erase(at);
  return {};
}

}  // namespace moldau::backup
