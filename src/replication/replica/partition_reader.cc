#include "replication/replica/partition_reader.h"

#include <algorithm>
#include <utility>

#include "base/planted_bug.h"
#include "replication/replica/mirror_rules.h"
#include "replication/replica/partition_tier.h"

namespace moldau {
namespace {

// Nobody may truncate then: the repair may need a follower's batches, and a consumer would read records twice.
bool may_hide_epoch(const Log& log, LeaderEpoch asked, const EpochEndOffset& found) {
  return found.epoch < asked && log.damage().stale_producer_state() &&
         log.damage().contains(found.end_offset - 1);
}

}  // namespace

// ---- records

Offset PartitionReader::readable_end(const ports::FetchRequest& request) const {
  if (request.replica) return role_.leader() ? role_.leader()->log_end() : log().log_end();
  const Offset committed = role_.high_watermark();
  if (is_planted(PlantedBug::kReadsPastStableOffset)) return committed;
  return request.read_committed ? log().last_stable_offset(committed) : committed;
}

ErrorCode PartitionReader::check_reader(const ports::FetchRequest& request,
                                        const ports::FetchPart& part) const {
  if (owner_.unavailable() || owner_.repairing()) return ErrorCode::kNotLeaderOrFollower;
  if (const ErrorCode error = role_.check_epoch(part.current_leader_epoch); error != ErrorCode::kNone)
    return error;
  // A follower may only be behind. OFFSET_OUT_OF_RANGE would make the consumer reset its position; the leader decides that.
  if (!role_.leader() && (!request.any_replica || part.offset > log().log_end()))
    return ErrorCode::kNotLeaderOrFollower;
  // Committed records stay right, but later ones may be elsewhere.
  if (role_.is_cut_off() && !request.replica && part.offset >= readable_end(request))
    return ErrorCode::kNotLeaderOrFollower;
  if (!request.replica && part.offset > log().log_end() && role_.may_be_replaced())
    return ErrorCode::kNotLeaderOrFollower;
  if (!request.replica || role_.leader()->knows(request.replica->id)) return ErrorCode::kNone;
  // It may have been added by metadata that hasn't come here yet: with its epoch it can't be told to look elsewhere.
  return part.current_leader_epoch == kNoLeaderEpoch ? ErrorCode::kNotLeaderOrFollower
                                                     : ErrorCode::kUnknownLeaderEpoch;
}

PartitionReader::Read PartitionReader::read(const ports::FetchRequest& request, const ports::FetchPart& part,
                                            const ReadLimits& limits,
                                            const std::shared_ptr<ColdRead>& answered) {
  if (request.repair != ports::RepairFetch::kNone) return read_for_repair(request, part, limits, answered);
  Read read;
  ports::FetchOutcome& outcome = read.outcome;
  outcome.error = check_reader(request, part);
  if (outcome.error != ErrorCode::kNone) {
    outcome.leader = role_.known_leader();
    return read;
  }
  if (part.max_bytes < 0) return Read{.outcome = {.error = ErrorCode::kUnknownServerError}, .cold = nullptr};
  outcome.high_watermark = role_.high_watermark();
  outcome.last_stable_offset = log().last_stable_offset(outcome.high_watermark);
  outcome.log_start = log().log_start();
  outcome.readable_end = readable_end(request);
  if (role_.leader() && !request.rack.empty()) {
    outcome.preferred_replica = role_.leader()->preferred_replica(request.rack, part.offset);
    if (outcome.preferred_replica) return read;
  }
  if (request.replica && role_.leader() &&
      !role_.accepts_records())  // no progress counts while the leader is accused
    return {.outcome = {.error = ErrorCode::kNotLeaderOrFollower}};
  if (!request.replica && part.offset > log().log_end() && is_unfinished_copy(owner_))
    return {.outcome = {.error = ErrorCode::kOffsetNotAvailable}};
  if (diverges(part, outcome)) {
    if (request.replica) role_.on_diverging_fetch(request, part);
    if (request.replica && !role_.accepts_records()) outcome = {.error = ErrorCode::kNotLeaderOrFollower};
    return read;
  }
  if (log().is_remote(part.offset)) {  // neither settled nor a follower's progress
    if (request.replica) outcome.error = ErrorCode::kOffsetMovedToTieredStorage;
    read.not_here = !request.replica;
    return read;
  }
  if (!owner_.paused() && !is_held_back(request))
    read_log(request, part, limits, answered, read);
  else if (part.offset < log().log_start() || part.offset > log().log_end())
    outcome = {.error = ErrorCode::kOffsetOutOfRange};  // must not count as a follower's progress
  if (request.replica && limits.first && !read.cold && outcome.error == ErrorCode::kNone)
    role_.on_follower_fetch(request, part, outcome);
  if (request.replica && part.cleaned_offset >= Offset(0) && outcome.error == ErrorCode::kNone)
    outcome.removal_bound = role_.compaction().bound(log());
  outcome.settled = is_settled(request, part, outcome);
  return read;
}

// The other replica compares leader epochs, so it may read uncommitted records. CORRUPT_MESSAGE and OFFSET_OUT_OF_RANGE tell it
// that this replica has no copy; other errors that it may have one.
PartitionReader::Read PartitionReader::read_for_repair(const ports::FetchRequest& request,
                                                       const ports::FetchPart& part, const ReadLimits& limits,
                                                       const std::shared_ptr<ColdRead>& answered) {
  if (owner_.unavailable() || owner_.paused()) return {.outcome = {.error = ErrorCode::kReplicaNotAvailable}};
  if (part.max_bytes < 0) return {.outcome = {.error = ErrorCode::kInvalidRequest}};
  if (part.offset < log().local_start() || part.offset >= log().log_end())
    return {.outcome = {.error = ErrorCode::kOffsetOutOfRange, .intact_from = log().local_start()}};
  Read read{.outcome = {.high_watermark = role_.high_watermark(),
                        .last_stable_offset = log().last_stable_offset(role_.high_watermark()),
                        .log_start = log().log_start(),
                        .readable_end = log().log_end()}};
  // Damage may hide which transactions were aborted. The batches are still of use, perhaps to repair that very damage.
  ports::FetchRequest wanted{.read_committed = request.read_committed};
  if (const auto& stale = log().damage().stale_producer_state();
      stale && part.offset >= stale->transactions && part.offset < stale->end) {
    wanted.read_committed = false;
    read.outcome.last_stable_offset = std::min(read.outcome.last_stable_offset, stale->transactions);
  }
  if (log().damage().contains(part.offset))
    read.outcome = {.error = ErrorCode::kCorruptMessage,
                    .intact_from = log().damage().next_from(part.offset)->end};
  else if (request.repair == ports::RepairFetch::kCheck)
    log().damage().suspect(part.offset);
  else if (request.repair == ports::RepairFetch::kUpload)
    owner_.on_upload_request(part.offset);
  else
    read_log(wanted, part, limits, answered, read);
  return read;
}

// A follower that isn't in sync joins with a fetch; the high watermark, and who waits for deletions, may wait for a replica that
// will cease to count.
bool PartitionReader::is_settled(const ports::FetchRequest& request, const ports::FetchPart& part,
                                 const ports::FetchOutcome& outcome) const {
  if (outcome.error != ErrorCode::kNone || outcome.readable_end < outcome.log_start) return false;
  if (!request.replica) {
    if (role_.is_cut_off()) return false;  // at the end, it is sent away
    if (owner_.paused()) return false;     // the log was not read
    // Which follower a consumer is sent to depends on the followers' progress.
    if (request.rack.empty() || !role_.leader()) return true;
    const auto own = host_.brokers->standing(host_.self);
    return own && own->rack == request.rack;
  }
  if (!role_.leader() || part.offset != outcome.readable_end) return false;
  const auto followers = role_.leader()->followers();
  const auto known = std::ranges::find(followers, request.replica->id, &FollowerState::id);
  const bool has_reported = known != followers.end() && known->verified && known->log_end == part.offset &&
                            known->log_start == part.log_start &&
                            known->broker_epoch == request.replica->epoch;
  return has_reported && !role_.awaits_deletions() &&
         role_.leader()->high_watermark() == role_.leader()->log_end() &&
         lists(role_.leader()->isr(), request.replica->id) &&
         !(role_.leader()->uses_quorum() && role_.leader()->is_reconfiguring(host_.lane.clock().now()));
}

// True if the answer is there: where the logs part, or that nobody knows.
bool PartitionReader::diverges(const ports::FetchPart& part, ports::FetchOutcome& outcome) const {
  if (part.last_fetched_epoch == kNoLeaderEpoch) return false;
  if (const auto copied = end_of_source_epoch(owner_, part.last_fetched_epoch)) {
    if (part.offset > *copied) outcome.diverging = std::pair(part.last_fetched_epoch, *copied);
    return part.offset > *copied;
  }
  if (is_planted(PlantedBug::kDivergenceSkipsEpoch) &&
      part.last_fetched_epoch.value < role_.epoch().value - 1)
    return false;
  const auto end = log().end_offset_for_epoch(part.last_fetched_epoch);
  if (!end || part.offset < log().log_start()) {
    outcome = {.error = ErrorCode::kOffsetOutOfRange};
    return true;
  }
  if (end->epoch >= part.last_fetched_epoch && end->end_offset >= part.offset) return false;
  if (may_hide_epoch(log(), part.last_fetched_epoch, *end))
    outcome = {.error = ErrorCode::kKafkaStorageError};
  else
    outcome.diverging = std::pair(end->epoch, end->end_offset);
  return true;
}

// A follower that isn't in sync gets nothing while those of its kind get more than they may.
bool PartitionReader::is_held_back(const ports::FetchRequest& request) const {
  ReplicationQuota* quota = host_.leader_quota.get();
  return quota && request.replica && role_.leader() && quota->is_throttled(owner_.identity().id) &&
         !lists(role_.leader()->isr(), request.replica->id) && quota->is_exceeded(host_.lane.clock().now());
}

void PartitionReader::read_log(const ports::FetchRequest& request, const ports::FetchPart& part,
                               const ReadLimits& limits, const std::shared_ptr<ColdRead>& answered,
                               Read& read) {
  ports::FetchOutcome& outcome = read.outcome;
  const bool skips_lost_head =
      !request.replica && part.offset < owner_.lost_head_end() && part.offset >= log().log_start();
  const ReadRequest wanted{.offset = skips_lost_head ? owner_.lost_head_end() : part.offset,
                           .max_bytes = std::min<int64_t>(part.max_bytes, limits.max_bytes),
                           .min_one_message = limits.min_one_message,
                           .upper_bound = outcome.readable_end,
                           .aborted_transactions = request.read_committed,
                           .tail_cache = &host_.tail_cache,
                           .max_copied = limits.max_copied};
  auto found = log().read(wanted, answered);
  if (!found) {
    // Clients retry KAFKA_STORAGE_ERROR and look for a new leader. Some would give up or skip records after CORRUPT_MESSAGE.
    const ErrorCode error = found.error().code;
    outcome = {.error = error == ErrorCode::kCorruptMessage ? ErrorCode::kKafkaStorageError : error};
    return;
  }
  if (found->cold) {
    read.cold = std::move(found->cold);
    return;
  }
  outcome.more = log().bytes_after(found->segment_base, found->position) > found->range.length;
  // An incomplete batch alone is of no use to any client that is left (KIP-74): it gets nothing instead.
  if (!found->first_entry_incomplete) {
    outcome.records = std::move(found->range);
    outcome.copy = std::move(found->copy);
  }
  outcome.first_batch_bytes = found->first_batch_bytes;
  for (const auto& aborted : found->aborted)
    outcome.aborted.push_back({aborted.producer_id, aborted.first_offset});
}

// ---- offsets

std::optional<ports::OffsetAnswer> PartitionReader::find_offset(const ports::OffsetQuery& query,
                                                                Later<ports::OffsetAnswer>& later) {
  if (owner_.paused()) {
    owner_.when_resumed([this, query, done = later.take()]() mutable {
      LaterCallback<ports::OffsetAnswer> resumed(std::move(done));
      if (const auto found = find_offset(query, resumed)) resumed.take()(*found);
    });
    return std::nullopt;
  }
  ports::OffsetAnswer answer;
  answer.error = query.any_replica && !owner_.unavailable() ? role_.check_epoch(query.current_leader_epoch)
                                                            : role_.check_leader(query.current_leader_epoch);
  if (answer.error != ErrorCode::kNone) return answer;
  // Kafka's followers ask for the end of the log, clients for what they may read.
  const Offset committed = role_.high_watermark();
  const Offset end = query.from_replica     ? (role_.leader() ? role_.leader()->log_end() : log().log_end())
                     : query.read_committed ? log().last_stable_offset(committed)
                                            : committed;
  // A new leader may not know yet how much was committed: what it would tell could be less than was told before (KIP-207).
  // So could the end that a replaced leader knows.
  const bool unsure =
      !query.from_replica && (role_.leader()->epoch_start() > committed || role_.may_be_replaced());
  const auto at = [&](Offset offset) {
    answer.offset = offset;
    answer.epoch = log().leader_epochs().epoch_for_offset(offset).value_or(kNoLeaderEpoch);
    return answer;
  };
  switch (query.timestamp) {
    case ports::kLatest:
      if (unsure) return ports::OffsetAnswer{.error = ErrorCode::kOffsetNotAvailable};
      answer.offset = end;
      answer.epoch = role_.epoch();
      return answer;
    case ports::kEarliest: return at(log().log_start());
    case ports::kEarliestLocal: return at(log().local_start());
    case ports::kLatestTiered:
    case ports::kEarliestPendingUpload: return tiered_offset(owner_, query.timestamp);
    default: break;
  }
  // A search of the local segments alone could miss the record.
  if (log().is_remote(log().log_start()) && !host_.remote_logs)
    return ports::OffsetAnswer{.error = ErrorCode::kReplicaNotAvailable};
  search_by_time(query, [end, unsure, done = later.take()](ports::OffsetAnswer found) mutable {
    if (found.error == ErrorCode::kNone && (found.offset < Offset(0) || found.offset >= end))
      found = {.error = unsure ? ErrorCode::kOffsetNotAvailable : ErrorCode::kNone};
    done(found);
  });
  return std::nullopt;
}

ports::RemoteRange PartitionReader::remote_range() const {
  return {owner_.identity().id, owner_.epoch_starts(), log().log_start(), log().local_start()};
}

// Both tiers are searched as they are now, so local retention cannot hide a record between the two searches.
void PartitionReader::search_by_time(const ports::OffsetQuery& query, ports::RemoteLogs::SearchDone done) {
  const bool largest = query.timestamp == ports::kMaxTimestampOffset;
  std::optional<ports::RemoteLogs::Search> remote;
  if (log().is_remote(log().log_start())) {
    remote = ports::RemoteLogs::Search{remote_range(), query.timestamp, largest};
    if (query.timeout_ms > 0) remote->timeout = from_ms(query.timeout_ms);
  }
  auto on_local = [this, remote = std::move(remote),
                   done = std::move(done)](std::unique_ptr<TimestampSearch> search) mutable {
    if (const auto segment = search->suspect()) log().damage().suspect(*segment);
    ports::OffsetAnswer local;
    if (!search->found())
      local.error = ErrorCode::kKafkaStorageError;
    else if (const auto& record = *search->found())
      local = {ErrorCode::kNone, record->timestamp, record->offset, record->epoch};
    if (!remote || (remote->largest && local.error != ErrorCode::kNone)) return done(local);
    if (remote->largest) remote->timestamp = std::max<WallMs>(local.timestamp, 0);
    host_.remote_logs->search(
        host_.lane, std::move(*remote), [local, done = std::move(done)](ports::OffsetAnswer found) mutable {
          done(found.error != ErrorCode::kNone || found.offset >= Offset(0) ? found : local);
        });
  };
  owner_.run_work(log().prepare_timestamp_search(largest ? kMaxTimestamp : query.timestamp),
                  std::move(on_local));
}

ports::EpochAnswer PartitionReader::end_offset_for_epoch(const ports::EpochQuery& query) const {
  ports::EpochAnswer answer;
  answer.error =
      owner_.repairing() ? ErrorCode::kNotLeaderOrFollower : role_.check_leader(query.current_leader_epoch);
  if (answer.error != ErrorCode::kNone) return answer;
  if (const auto copied = end_of_source_epoch(owner_, query.epoch))
    return {ErrorCode::kNone, query.epoch, *copied};
  if (const auto end = log().end_offset_for_epoch(query.epoch)) {
    if (may_hide_epoch(log(), query.epoch, *end)) return {.error = ErrorCode::kKafkaStorageError};
    answer.epoch = end->epoch;
    answer.end_offset = end->end_offset;
  }
  return answer;
}

ports::ProducersAnswer PartitionReader::describe_producers() const {
  ports::ProducersAnswer answer;
  if (!owner_.has_log() || owner_.retiring()) return {ErrorCode::kNotLeaderOrFollower, {}};
  for (const auto& [id, entry] : log().producers().entries()) {
    if (id == kSealProducer) continue;
    const ProducerBatch* last = entry.last_batch();
    answer.producers.push_back({id, entry.epoch, entry.last_sequence(),
                                last ? last->timestamp : entry.last_seen_ms, entry.coordinator_epoch,
                                entry.transaction_start});
  }
  std::ranges::sort(answer.producers, {}, &ports::ActiveProducer::id);
  return answer;
}

}  // namespace moldau
