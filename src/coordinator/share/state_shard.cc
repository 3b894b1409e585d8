#include "coordinator/share/state_shard.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/assert.h"
#include "base/planted_bug.h"
#include "coordinator/share/state_batches.h"

namespace moldau::share_state {
namespace {

// It wraps around, as in Java.
int32_t next_snapshot_epoch(const StateShard::Entry& entry) {
  return static_cast<int32_t>(int64_t{entry.snapshot_epoch} + 1);
}

// In Kafka's order. `stored` is null if the share partition is not initialized.
Status check_state_request(ShareStateAction action, const SharePartitionKey& key, const ShareState& given,
                           const ShareState* stored) {
  const bool from_leader = action == ShareStateAction::kRead || action == ShareStateAction::kWrite;
  const bool has_state_epoch = action == ShareStateAction::kInitialize || action == ShareStateAction::kWrite;
  if (std::ssize(key.group) > std::numeric_limits<int16_t>::max())
    return invalid_request("The group id is too long.");
  if (key.partition.partition.value < 0) return invalid_request("The partition index is negative.");
  if (from_leader && given.leader_epoch.value < 0) return invalid_request("The leader epoch is negative.");
  if (has_state_epoch && given.state_epoch < 0) return invalid_request("The state epoch is negative.");
  if (!stored) return from_leader ? invalid_request("The share partition is not initialized.") : Status();
  if (from_leader && given.leader_epoch < stored->leader_epoch)
    return fail(ErrorCode::kFencedLeaderEpoch, "A later leader has read the state of the share partition.");
  if (has_state_epoch && given.state_epoch < stored->state_epoch &&
      !is_planted(PlantedBug::kAcceptsStaleShareEpoch))
    return fail(ErrorCode::kFencedStateEpoch,
                "The share partition was initialized with a later state epoch.");
  // Epochs start again when a group is deleted. A leader of the former group would skip records of the new one.
  if (action == ShareStateAction::kWrite && given.state_epoch > stored->state_epoch)
    return fail(ErrorCode::kFencedStateEpoch, "The share partition was deleted and initialized again.");
  return {};
}

Status check_state_batches(const ShareState& stored, const ShareState& given) {
  for (const StateBatch& batch : given.batches)
    if (batch.state < DeliveryState::kAvailable || batch.state > DeliveryState::kArchived)
      return invalid_request("A state batch has an unknown delivery state.");
  // The count is checked first: combining costs more.
  if (2 * (stored.batches.size() + given.batches.size()) <= kMaxStateBatches) return {};
  const Offset start = std::max(stored.start_offset, given.start_offset);
  if (given.batches.size() <= kMaxStateBatches &&
      combine_batches(stored.batches, given.batches, start).size() <= kMaxStateBatches)
    return {};
  return invalid_request("A share partition can have at most " + std::to_string(kMaxStateBatches) +
                         " state batches.");
}

StatePlan plan_initialization(const SharePartitionKey& key, const StateShard::Entry* entry,
                              const ShareState& given, WallMs now_ms) {
  // The delayed copy of a retried request would discard confirmed acknowledgements.
  if (entry && given.state_epoch == entry->state.state_epoch &&
      (given.start_offset == kUninitializedStartOffset ||
       (entry->updated && given.start_offset == entry->initial_start)))
    return {};
  // Kafka stores leader epoch 0 here, and so stops fencing former leaders once the earlier records are deleted.
  const ShareState state{given.state_epoch,
                         std::max(given.leader_epoch, entry ? entry->state.leader_epoch : LeaderEpoch(0)),
                         given.start_offset, given.start_offset == kUninitializedStartOffset ? -1 : 0};
  return {encode_state_record(
      {StateRecord::Type::kSnapshot, key, entry ? next_snapshot_epoch(*entry) : 0, state, now_ms, now_ms})};
}

ShareState state_summary(const StateShard::Entry* entry) {
  if (!entry) return {.leader_epoch = LeaderEpoch(0)};
  const ShareState& state = entry->state;
  return {state.state_epoch, state.leader_epoch, state.start_offset, state.delivery_complete_count};
}

}  // namespace

Status StateShard::replay(Bytes key, std::optional<Bytes> value, Offset offset) {
  if (offset < end_) return fail(ErrorCode::kCorruptMessage, "the record's offset does not ascend");
  TRY_ASSIGN(StateRecord record, decode_state_record(key, value));
  end_ = offset + int64_t{1};
  const auto [at, is_new] = entries_.try_emplace(std::move(record.key));
  Entry& entry = at->second;
  ShareState& state = entry.state;
  state.leader_epoch = std::max(state.leader_epoch, record.state.leader_epoch);
  state.delivery_complete_count = record.state.delivery_complete_count;
  if (record.type == StateRecord::Type::kUpdate && !is_new) {
    if (record.state.start_offset != kUninitializedStartOffset)
      state.start_offset = record.state.start_offset;
    state.batches = combine_batches(state.batches, record.state.batches, state.start_offset);
    ++entry.updates;
    entry.updated = true;
    return {};
  }
  if (!is_new) snapshots_.erase(entry.snapshot_offset);
  if (record.type == StateRecord::Type::kTombstone) {
    entries_.erase(at);
    return {};
  }
  // An update whose snapshot is deleted counts as a snapshot, as in Kafka. A real one follows, unless the log was damaged.
  if (is_new || record.state.state_epoch != state.state_epoch) {
    entry.initial_start = record.state.start_offset;
    entry.updated = false;
  } else if (updates_per_snapshot_ == 0) {
    entry.updated = true;
  }
  state.state_epoch = record.state.state_epoch;
  state.start_offset = record.state.start_offset;
  state.batches = combine_batches({}, record.state.batches, state.start_offset);
  entry.snapshot_epoch = record.snapshot_epoch;
  entry.updates = 0;
  entry.created_ms = record.created_ms;
  entry.snapshot_offset = offset;
  snapshots_.emplace_hint(snapshots_.end(), offset, &at->first);
  ASSERT(snapshots_.size() == entries_.size(), "PrefixIsRedundant");
  return {};
}

Result<StatePlan> StateShard::plan(ShareStateAction action, const SharePartitionKey& key,
                                   const ShareState& given, const Context& context) const {
  const auto at = entries_.find(key);
  const Entry* entry = at == entries_.end() ? nullptr : &at->second;
  TRY(check_state_request(action, key, given, entry ? &entry->state : nullptr));
  if (!context.partition_exists)
    return fail(ErrorCode::kUnknownTopicOrPartition, "The partition does not exist.");
  if (action == ShareStateAction::kInitialize) return plan_initialization(key, entry, given, context.now_ms);
  if (action == ShareStateAction::kReadSummary) return StatePlan{.result = state_summary(entry)};
  if (action == ShareStateAction::kDelete)
    return entry ? StatePlan{encode_state_record({.key = key})} : StatePlan{};
  ASSERT(entry && given.leader_epoch >= entry->state.leader_epoch, "StaleChangesNothing");
  if (action == ShareStateAction::kWrite) {
    TRY(check_state_batches(entry->state, given));
    return StatePlan{change_record(key, *entry, given, entry->state.leader_epoch, context.now_ms)};
  }
  StatePlan read{.result = entry->state};
  if (given.leader_epoch > entry->state.leader_epoch)
    read.record = change_record(key, *entry, state_summary(entry), given.leader_epoch, context.now_ms);
  return read;
}

CoordinatorRecord StateShard::change_record(const SharePartitionKey& key, const Entry& entry,
                                            const ShareState& given, LeaderEpoch leader_epoch,
                                            WallMs now_ms) const {
  const ShareState& stored = entry.state;
  ShareState next{stored.state_epoch, leader_epoch};
  // StartOnlyRises: writes may overtake each other. The count belongs to its start offset.
  std::tie(next.start_offset, next.delivery_complete_count) =
      std::max(std::pair(stored.start_offset, stored.delivery_complete_count),
               std::pair(given.start_offset, given.delivery_complete_count));
  if (entry.updates < updates_per_snapshot_) {
    next.batches = combine_batches({}, given.batches, next.start_offset);
    return encode_state_record({StateRecord::Type::kUpdate, key, entry.snapshot_epoch, std::move(next)});
  }
  next.batches = combine_batches(stored.batches, given.batches, next.start_offset);
  return encode_state_record(
      {StateRecord::Type::kSnapshot, key, next_snapshot_epoch(entry), std::move(next), now_ms, now_ms});
}

std::vector<CoordinatorRecord> StateShard::plan_cold_snapshots(Offset before, size_t max_records,
                                                               WallMs now_ms) const {
  std::vector<CoordinatorRecord> records;
  for (const auto& [offset, key] : snapshots_) {
    if (offset >= before || records.size() == max_records) break;
    const Entry& entry = entries_.at(*key);
    records.push_back(encode_state_record({StateRecord::Type::kSnapshot, *key, next_snapshot_epoch(entry),
                                           entry.state, entry.created_ms, now_ms}));
  }
  return records;
}

std::vector<CoordinatorRecord> StateShard::plan_deleted_topics(
    const std::function<bool(const Uuid&)>& is_deleted) const {
  std::vector<CoordinatorRecord> tombstones;
  for (const auto& [key, entry] : entries_)
    if (is_deleted(key.partition.topic_id)) tombstones.push_back(encode_state_record({.key = key}));
  return tombstones;
}

}  // namespace moldau::share_state
