#include "coordinator/share/driver/hosted_states.h"

#include <algorithm>
#include <utility>

#include "base/simulation_hooks.h"
#include "metadata/backup/cleanup_pause.h"
#include "metadata/deleted_topics.h"
#include "metadata/topic_names.h"

namespace moldau::share_state {
namespace {

constexpr size_t kColdSnapshotsPerTask = 200;
constexpr Duration kColdSnapshotPause = std::chrono::milliseconds(1);
constexpr Duration kStateRemovalRetry = std::chrono::seconds(5);

// Lately, and over another replica. An only replica has synced each first position.
bool was_elected_uncleanly(const ClusterImage& image, PartitionId index) {
  const TopicImage* topic = image.topic(kShareGroupStateTopic);
  const PartitionRegistration* p = topic ? image.partition({topic->id, index}) : nullptr;
  return p && p->replicas.size() > 1 && p->recovery_state != LeaderRecoveryState::kRecovered;
}

}  // namespace

void HostedStates::execute(ShardOperation& operation, ShareStateAction action, const SharePartitionKey& key,
                           const ShareState& given, ShardReply<ShareState> reply) {
  if (const ErrorCode error = restart_if_position_lost(operation, key); error != ErrorCode::kNone)
    return operation.respond<ShareState>(std::move(reply), fail(storing_error(error)));
  const PartitionRegistration* partition = image_->partition(key.partition);
  // With an older leader epoch, the leader would conclude that its log has lost the records before the new start offset.
  std::optional<ShareState> reset;
  if (action == ShareStateAction::kInitialize && partition && given.start_offset > Offset(0))
    reset = ShareState{given.state_epoch, partition->leader_epoch, given.start_offset};
  auto plan =
      shard_.plan(action, key, reset ? *reset : given, {operation.now().wall_ms, partition != nullptr});
  if (!plan) {
    const ErrorCode error = plan.error().code;
    if (error == ErrorCode::kFencedLeaderEpoch || error == ErrorCode::kFencedStateEpoch) ++counts_.fenced;
    return operation.respond<ShareState>(std::move(reply), std::unexpected(std::move(plan).error()));
  }
  // If a power loss took an initialization, no leader could read the state again. If it took the first position or a deletion, the
  // group would skip jobs. A retry plans no such change, so it waits until the first attempt is durable.
  const auto stored = shard_.entries().find(key);
  if (action == ShareStateAction::kInitialize || (action == ShareStateAction::kDelete && plan->record) ||
      (action == ShareStateAction::kWrite && stored->second.state.start_offset < Offset(0)))
    unsynced_[key] = ++sync_requests_;
  if (plan->record) {
    const ErrorCode error = store(operation, {std::move(*plan->record)});
    if (error != ErrorCode::kNone)
      return operation.respond<ShareState>(std::move(reply), fail(storing_error(error)));
    ++counts_.writes;
    after_change(operation);
  }
  if (!unsynced_.contains(key))
    return operation.respond<ShareState>(std::move(reply), std::move(plan->result));
  operation.when_durable([this, key, number = unsynced_[key], schedule = operation.scheduler(),
                          reply = std::move(reply),
                          result = std::move(plan->result)](ErrorCode error) mutable {
    if (error != ErrorCode::kNone) return reply(fail(error));
    schedule([this, key, number](ShardOperation& /*later*/) {
      if (const auto at = unsynced_.find(key); at != unsynced_.end() && at->second == number)
        unsynced_.erase(at);
    });
    reply(std::move(result));
  });
}

// A snapshot that exceeded a lowered max.message.bytes would block its share partition for good.
ErrorCode HostedStates::store(ShardOperation& operation, std::vector<CoordinatorRecord> records) {
  return operation.append({.records = std::move(records), .atomic = false, .replay = true, .any_size = true});
}

Status HostedStates::replay(Bytes key, std::optional<Bytes> value, Offset offset, ProducerId /*producer*/) {
  if (!log_start_) log_start_ = offset;
  return shard_.replay(key, value, offset);
}

void HostedStates::after_change(ShardOperation& operation) {
  const int64_t partitions = std::ssize(shard_.entries());
  counts_.partitions += partitions - std::exchange(counted_partitions_, partitions);
  if (!cold_at_ && !shard_.is_minimal()) {
    cold_at_ = operation.now().now + options_.cold_interval;
    cold_before_ = shard_.end();
  }
  if (!prune_at_ && !pruning_ && log_start_ && *log_start_ < shard_.first_needed())
    prune_at_ = operation.now().now + options_.prune_interval;
}

// The image has this leader's election, and so every topic that an earlier leader knew. A missing topic is deleted.
void HostedStates::on_loaded(ShardOperation& operation, const ImageChange& change) {
  image_ = change.image;
  if (was_elected_uncleanly(*image_, partition_))
    for (const auto& [key, entry] : shard_.entries())
      if (entry.state.start_offset < Offset(0)) maybe_lost_positions_.insert(key);
  restart_lost_positions(operation);
  remove_deleted_topics(operation);
}

void HostedStates::restart_lost_positions(ShardOperation& operation) {
  while (!maybe_lost_positions_.empty())
    if (restart_if_position_lost(operation, SharePartitionKey(*maybe_lost_positions_.begin())) !=
        ErrorCode::kNone)
      return;
}

// The leader would choose the first position again, and `latest` would skip the waiting jobs.
ErrorCode HostedStates::restart_if_position_lost(ShardOperation& operation, const SharePartitionKey& key) {
  if (!maybe_lost_positions_.contains(key)) return ErrorCode::kNone;
  ErrorCode error = ErrorCode::kNone;
  if (const auto at = shard_.entries().find(key); at != shard_.entries().end()) {
    const ShareState first{at->second.state.state_epoch, at->second.state.leader_epoch, Offset(0), 0};
    if (auto plan = shard_.plan(ShareStateAction::kWrite, key, first, {operation.now().wall_ms}))
      error = store(operation, {std::move(*plan->record)});
    operation.when_durable([](ErrorCode /*error*/) {});
    unsynced_[key] = ++sync_requests_;
  }
  if (error == ErrorCode::kNone) maybe_lost_positions_.erase(key);
  return error;
}

void HostedStates::on_image(ShardOperation& operation, const ImageChange& change) {
  image_ = change.image;
  restart_lost_positions(operation);  // the ISR may have been too small
  const auto is_deletion = [](const auto& topic) { return topic.second.kind == TopicChange::Kind::kDeleted; };
  const bool resumes = pauses_cleanup(*change.delta->before) && !pauses_cleanup(*image_);
  if (resumes || changes_deletion_notes(*change.delta) ||
      std::ranges::any_of(change.delta->topics, is_deletion))
    remove_deleted_topics(operation);
}

void HostedStates::on_unloaded() {
  counts_.partitions -= std::exchange(counted_partitions_, 0);
}

std::optional<Instant> HostedStates::next_deadline() const {
  std::optional<Instant> next;
  for (const auto& deadline : {removal_at_, cold_at_, prune_at_})
    if (deadline && (!next || *deadline < *next)) next = deadline;
  return next;
}

void HostedStates::on_deadline(ShardOperation& operation) {
  const auto due = next_deadline();
  if (due == removal_at_) return remove_deleted_topics(operation);
  if (due == cold_at_) return write_cold_snapshots(operation);
  prune(operation);
}

void HostedStates::remove_deleted_topics(ShardOperation& operation) {
  removal_at_.reset();
  auto tombstones = shard_.plan_deleted_topics([this](const Uuid& id) {
    return !image_->topic(id) && !find_kept_topic(*image_, id) && !pauses_cleanup(*image_);
  });
  if (store(operation, std::move(tombstones)) != ErrorCode::kNone)
    removal_at_ = operation.now().now + kStateRemovalRetry;
  after_change(operation);
}

void HostedStates::write_cold_snapshots(ShardOperation& operation) {
  cold_at_.reset();
  const Moment now = operation.now();
  const size_t max_records = internal_limit("cold snapshots per task", kColdSnapshotsPerTask);
  const ErrorCode error =
      store(operation, shard_.plan_cold_snapshots(cold_before_, max_records, now.wall_ms));
  if (error == ErrorCode::kNone && shard_.first_needed() < cold_before_)
    cold_at_ = now.now + kColdSnapshotPause;
  after_change(operation);
}

void HostedStates::prune(ShardOperation& operation) {
  prune_at_.reset();
  pruning_ = true;
  const Offset start = shard_.first_needed();
  operation.delete_before(start, [this, start, schedule = operation.scheduler()](ErrorCode error) {
    schedule([this, start, error](ShardOperation& later) {
      pruning_ = false;
      if (error == ErrorCode::kNone) {
        log_start_ = start;
        ++counts_.prunes;
      }
      after_change(later);
    });
  });
}

}  // namespace moldau::share_state
