#include "log/cleaner/batch_cleaner.h"

#include "record/batch_builder.h"
#include "record/stored_options.h"

namespace moldau {
namespace {

// A negative horizon is none: earlier releases wrote one when delete.retention.ms overflowed.
std::optional<WallMs> delete_horizon(const BatchHeader& batch) {
  return batch.has_delete_horizon() && batch.base_timestamp() >= 0 ? std::optional(batch.base_timestamp())
                                                                   : std::nullopt;
}

std::unexpected<Error> unreadable(Offset at, const std::string& why) {
  return fail(ErrorCode::kCorruptMessage,
              "the batch at offset " + std::to_string(at.value) + " can't be cleaned: " + why);
}
std::unexpected<Error> unreadable(const BatchHeader& batch, const std::string& why) {
  return unreadable(batch.base_offset(), why);
}

}  // namespace

LastOfProducers last_of_producers(const ProducerState& state) {
  LastOfProducers out;
  out.reserve(state.size());
  for (const auto& [id, entry] : state.entries()) {
    const ProducerBatch* last = entry.last_batch();
    out[id] = {last ? std::optional(last->last_offset) : std::nullopt, entry.epoch};
  }
  return out;
}

bool BatchCleaner::is_last_of_producer(const BatchHeader& batch) const {
  if (!batch.has_producer_id()) return false;
  const auto known = round_.producers->find(batch.producer_id());
  if (known == round_.producers->end()) return false;
  if (known->second.data) return batch.last_offset() == *known->second.data;
  return batch.is_control() && batch.producer_epoch() == known->second.epoch;
}

bool BatchCleaner::has_expired(const BatchHeader& batch) const {
  const auto horizon = delete_horizon(batch);
  return horizon && *horizon <= round_.now_ms;
}

BatchCleaner::Verdict BatchCleaner::judge(const BatchHeader& batch, CleanedTransactions& transactions) const {
  const bool discardable = transactions.on_batch(batch);
  const bool marker_may_go = has_expired(batch) && batch.last_offset() < round_.removal.below &&
                             *delete_horizon(batch) <= round_.removal.markers_expired_by;
  Verdict verdict;
  verdict.drop_records = discardable && (!batch.is_control() || marker_may_go);
  verdict.keep_empty = is_last_of_producer(batch) || batch.next_offset() == round_.round_end;
  verdict.gone_transaction = discardable && batch.is_control();
  return verdict;
}

std::optional<WallMs> BatchCleaner::new_delete_horizon() const {
  const WallMs horizon = wall_after(round_.now_ms, round_.delete_retention_ms);
  if (holds_removals_ || horizon == std::numeric_limits<WallMs>::max()) return std::nullopt;
  return std::max<WallMs>(horizon, 0);
}

// Whether the record has a key, and no later record of the map has the same.
bool BatchCleaner::is_current(const RecordView& record) const {
  if (!record.key) return false;
  const auto latest = round_.latest->find(*record.key);
  return !latest || record.offset >= *latest;
}

bool BatchCleaner::keeps(const BatchHeader& batch, const RecordView& record) const {
  if (batch.is_control() || record.offset >= round_.map_end) return true;
  if (!is_current(record)) return false;
  if (record.value) return true;
  return !has_expired(batch) || record.offset >= round_.removal.below;
}

// Reads every record; those that rebuild() copies are the same, and so can't fail there.
Result<BatchCleaner::Kept> BatchCleaner::count_kept(const BatchHeader& batch) {
  Kept kept;
  int64_t next_delta = 0;
  bool rising = true;
  const RecordsOutcome outcome = reader_.for_each(batch, [&](const RecordView& record) {
    rising = record.offset_delta >= next_delta && record.offset_delta <= batch.last_offset_delta();
    if (!rising) return Visit::kStop;
    next_delta = int64_t{record.offset_delta} + 1;
    if (!keeps(batch, record)) {
      kept.all = false;
      return Visit::kNext;
    }
    ++kept.records;
    if ((batch.is_control() || !record.value) && record.offset < round_.map_end && has_expired(batch))
      ++counts_.held_removals;
    kept.tombstone |= !record.value;
    return Visit::kNext;
  });
  if (!rising) return unreadable(batch, "its records' offsets don't increase within the batch");
  if (!outcome.ok()) return unreadable(batch, to_error(outcome).message);
  counts_.records_read += outcome.records;
  counts_.records_kept += kept.records;
  return kept;
}

Status BatchCleaner::rebuild(const BatchHeader& batch, std::optional<WallMs> horizon, std::string& out) {
  BatchOptions options = options_of(batch);
  options.delete_horizon = horizon;
  BatchBuilder builder(options);
  const RecordsOutcome outcome = reader_.for_each(batch, [&](const RecordView& record) {
    if (keeps(batch, record)) builder.copy(record);
    return Visit::kNext;
  });
  if (!outcome.ok()) return unreadable(batch, to_error(outcome).message);
  builder.end_at(batch.last_offset());  // so that the producer's last sequence can be told from it
  out += builder.build(compressor_);
  return {};
}

Status BatchCleaner::clean(Bytes bytes, CleanedTransactions& transactions, std::string& out) {
  const BatchHeader batch(bytes.data());
  const Verdict verdict = judge(batch, transactions);
  Kept kept;
  if (verdict.drop_records) {
    counts_.records_read += batch.record_count();
  } else {
    TRY_ASSIGN(kept, count_kept(batch));
  }
  const bool starts_epoch =
      batch.leader_epoch() > written_epoch_ && batch.last_offset() >= round_.removal.below;
  if (kept.records == 0 && !verdict.keep_empty && !starts_epoch) return {};
  written_epoch_ = batch.leader_epoch();
  if (kept.records == 0) {
    BatchOptions options = verdict.keep_empty ? options_of(batch)
                                              : BatchOptions{.base_offset = batch.base_offset(),
                                                             .leader_epoch = batch.leader_epoch()};
    options.codec = Codec::kNone;
    out += empty_batch(options, batch.last_offset(), batch.max_timestamp());
    return {};
  }
  auto horizon = delete_horizon(batch);
  if (!horizon && (kept.tombstone || verdict.gone_transaction)) horizon = new_delete_horizon();
  const bool same_horizon = batch.has_delete_horizon() ? horizon == batch.base_timestamp() : !horizon;
  if (kept.all && same_horizon) {
    out += as_text(bytes);
    return {};
  }
  return rebuild(batch, horizon, out);
}

Status BatchCleaner::clean_legacy(Bytes message, const LegacyRules& rules, std::string& out) {
  const LegacyHeader header(message.data());
  const Offset last = header.offset();
  const auto stays = [&](const RecordView& record) {
    return record.offset >= rules.floor && (record.offset >= round_.map_end || is_current(record));
  };
  const bool append_time = header.timestamp_type() == TimestampType::kLogAppendTime;
  BatchOptions options{.base_offset = last,
                       .level = {},
                       .timestamp_type = header.timestamp_type(),
                       .append_time = append_time ? header.timestamp() : -1};
  Kept kept;
  Offset next = std::max(Offset(0), last - int64_t{std::numeric_limits<int32_t>::max()});
  RecordsOutcome outcome = reader_.for_each_stored(message, [&](const RecordView& record) {
    if (record.offset < next || record.offset > last) return Visit::kStop;
    next = record.offset + 1;
    if (!stays(record)) {
      kept.all = false;
      return Visit::kNext;
    }
    if (kept.records++ == 0) options.base_offset = record.offset;
    kept.tombstone |= !record.value;
    return Visit::kNext;
  });
  if (outcome.stopped) return unreadable(last, "its records' offsets don't increase within the batch");
  if (!outcome.ok()) return unreadable(last, to_error(outcome).message);
  counts_.records_read += outcome.records;
  counts_.records_kept += kept.records;

  const bool ends_round = last + 1 == round_.round_end;
  if (kept.records == 0) {
    if (ends_round) out += empty_batch(options, last, header.timestamp());
    return {};
  }
  if (kept.all && !rules.may_grow) {
    out += as_text(message);
    return {};
  }
  options.codec = header.codec();
  if (kept.tombstone) options.delete_horizon = new_delete_horizon();
  BatchBuilder builder(options);
  outcome = reader_.for_each_stored(message, [&](const RecordView& record) {
    if (stays(record)) builder.copy(record);
    return Visit::kNext;
  });
  if (!outcome.ok()) return unreadable(last, to_error(outcome).message);
  if (ends_round) builder.end_at(last);
  out += builder.build(compressor_);
  return {};
}

}  // namespace moldau
