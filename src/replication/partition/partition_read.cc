// Partition: what is read of it: records, offsets, and what administrators ask.
#include <algorithm>
#include <utility>

#include "base/planted_bug.h"
#include "replication/partition/partition.h"

namespace moldau {

// ---- records

Offset Partition::readable_end(const ports::FetchRequest& request) const {
  if (request.replica) return leader_ ? leader_->log_end() : log().log_end();
  const Offset committed = high_watermark();
  if (is_planted(PlantedBug::kReadsPastStableOffset)) return committed;
  return request.read_committed ? log().last_stable_offset(committed) : committed;
}

ErrorCode Partition::check_reader(const ports::FetchRequest& request, const ports::FetchPart& part) const {
  if (unavailable()) return ErrorCode::kNotLeaderOrFollower;
  if (const ErrorCode error = check_epoch(part.current_leader_epoch); error != ErrorCode::kNone) return error;
  // A follower may only be behind. OFFSET_OUT_OF_RANGE would make the consumer reset its position; the leader decides that.
  if (!leader_ && (!request.any_replica || part.offset > log().log_end()))
    return ErrorCode::kNotLeaderOrFollower;
  if (!request.replica || leader_->knows(request.replica->id)) return ErrorCode::kNone;
  // It may have been added by metadata that hasn't come here yet: with its epoch it can't be told to look elsewhere.
  return part.current_leader_epoch == kNoLeaderEpoch ? ErrorCode::kNotLeaderOrFollower
                                                     : ErrorCode::kUnknownLeaderEpoch;
}

Partition::Read Partition::read(const ports::FetchRequest& request, const ports::FetchPart& part,
                                const ReadLimits& limits, const std::shared_ptr<ColdRead>& answered) {
  Read read;
  ports::FetchOutcome& outcome = read.outcome;
  outcome.error = check_reader(request, part);
  if (outcome.error != ErrorCode::kNone) {
    outcome.leader = known_leader();
    return read;
  }
  if (part.max_bytes < 0) return Read{.outcome = {.error = ErrorCode::kUnknownServerError}, .cold = nullptr};
  outcome.high_watermark = high_watermark();
  outcome.last_stable_offset = log().last_stable_offset(outcome.high_watermark);
  outcome.log_start = log().log_start();
  outcome.readable_end = readable_end(request);
  if (leader_ && !request.rack.empty()) {
    outcome.preferred_replica = leader_->preferred_replica(request.rack, part.offset);
    if (outcome.preferred_replica) return read;
  }
  if (diverges(part, outcome)) return read;
  if (!paused() && !is_held_back(request))
    read_log(request, part, limits, answered, read);
  else if (part.offset < log().log_start() || part.offset > log().log_end())
    outcome = {.error = ErrorCode::kOffsetOutOfRange};  // must not count as a follower's progress
  if (request.replica && limits.first && !read.cold && outcome.error == ErrorCode::kNone)
    on_follower_fetch(request, part, outcome);
  if (request.replica && part.cleaned_offset >= Offset(0) && outcome.error == ErrorCode::kNone)
    outcome.removal_bound = compaction_.bound(log());
  outcome.settled = is_settled(request, part, outcome);
  return read;
}

// A follower that isn't in sync joins with a fetch; the high watermark, and who waits for deletions, may wait for a replica that
// will cease to count.
bool Partition::is_settled(const ports::FetchRequest& request, const ports::FetchPart& part,
                           const ports::FetchOutcome& outcome) const {
  if (outcome.error != ErrorCode::kNone || outcome.readable_end < outcome.log_start) return false;
  if (!request.replica) {
    // Which follower a consumer is sent to depends on the followers' progress.
    if (request.rack.empty() || !leader_) return true;
    const auto own = host_->brokers->standing(host_->self);
    return own && own->rack == request.rack;
  }
  if (!leader_ || part.offset != outcome.readable_end) return false;
  const auto followers = leader_->followers();
  const auto known = std::ranges::find(followers, request.replica->id, &FollowerState::id);
  const bool has_reported = known != followers.end() && known->verified && known->log_end == part.offset &&
                            known->log_start == part.log_start &&
                            known->broker_epoch == request.replica->epoch;
  return has_reported && follower_deletions_.empty() && leader_->high_watermark() == leader_->log_end() &&
         std::ranges::find(leader_->isr(), request.replica->id) != leader_->isr().end() &&
         !(leader_->uses_quorum() && leader_->is_reconfiguring(host_->lane.clock().now()));
}

// True if the answer is there: where the logs part, or that nobody knows.
bool Partition::diverges(const ports::FetchPart& part, ports::FetchOutcome& outcome) const {
  if (part.last_fetched_epoch == kNoLeaderEpoch) return false;
  if (is_planted(PlantedBug::kDivergenceSkipsEpoch) && part.last_fetched_epoch.value < epoch_.value - 1)
    return false;
  const auto end = log().end_offset_for_epoch(part.last_fetched_epoch);
  if (!end || part.offset < log().log_start()) {
    outcome = {.error = ErrorCode::kOffsetOutOfRange};
    return true;
  }
  if (end->epoch >= part.last_fetched_epoch && end->end_offset >= part.offset) return false;
  outcome.diverging = std::pair(end->epoch, end->end_offset);
  return true;
}

// A follower that isn't in sync gets nothing while those of its kind get more than they may.
bool Partition::is_held_back(const ports::FetchRequest& request) const {
  ReplicationQuota* quota = host_->leader_quota.get();
  return quota && request.replica && leader_ && quota->is_throttled(identity_.id) &&
         std::ranges::find(leader_->isr(), request.replica->id) == leader_->isr().end() &&
         quota->is_exceeded(host_->lane.clock().now());
}

void Partition::read_log(const ports::FetchRequest& request, const ports::FetchPart& part,
                         const ReadLimits& limits, const std::shared_ptr<ColdRead>& answered, Read& read) {
  ports::FetchOutcome& outcome = read.outcome;
  const ReadRequest wanted{.offset = part.offset,
                           .max_bytes = std::min<int64_t>(part.max_bytes, limits.max_bytes),
                           .min_one_message = limits.min_one_message,
                           .upper_bound = outcome.readable_end,
                           .aborted_transactions = request.read_committed,
                           .tail_cache = &host_->tail_cache,
                           .max_copied = limits.max_copied};
  auto found = log().read(wanted, answered);
  if (!found) {
    outcome = {.error = found.error().code};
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
    outcome.first_batch_bytes = found->first_batch_bytes;
  }
  for (const auto& aborted : found->aborted)
    outcome.aborted.push_back({aborted.producer_id, aborted.first_offset});
}

// By the place that it asks for, the follower tells how much it has.
void Partition::on_follower_fetch(const ports::FetchRequest& request, const ports::FetchPart& part,
                                  ports::FetchOutcome& outcome) {
  auto effect = leader_->on_fetch({request.replica->id, request.replica->epoch, part.offset, part.log_start},
                                  outcome.readable_end, host_->lane.clock().now());
  if (effect.error != ErrorCode::kNone)
    outcome = {.error = effect.error, .leader = known_leader()};
  else if (compaction_.on_fetch(log(), request.replica->id, part))
    tell_followers(0);
  propose(effect.change);
  follower_deletions_.release();
  if (effect.high_watermark_rose) grown();
  review_members();
}

// ---- offsets

std::optional<ports::OffsetAnswer> Partition::find_offset(const ports::OffsetQuery& query,
                                                          Later<ports::OffsetAnswer>& later) {
  ports::OffsetAnswer answer;
  answer.error = query.any_replica && !unavailable() ? check_epoch(query.current_leader_epoch)
                                                     : check_leader(query.current_leader_epoch);
  if (answer.error != ErrorCode::kNone) return answer;
  // Kafka's followers ask for the end of the log, clients for what they may read.
  const Offset committed = high_watermark();
  const Offset end = query.from_replica     ? (leader_ ? leader_->log_end() : log().log_end())
                     : query.read_committed ? log().last_stable_offset(committed)
                                            : committed;
  // A new leader may not know yet how much was committed: what it would tell could be less than was told before (KIP-207).
  const bool unsure = !query.from_replica && leader_->epoch_start() > committed;
  const auto at = [&](Offset offset) {
    answer.offset = offset;
    answer.epoch = log().leader_epochs().epoch_for_offset(offset).value_or(kNoLeaderEpoch);
    return answer;
  };
  switch (query.timestamp) {
    case ports::kLatest:
      if (unsure) {
        answer.error = ErrorCode::kOffsetNotAvailable;
        return answer;
      }
      answer.offset = end;
      answer.epoch = epoch_;
      return answer;
    case ports::kEarliest:
    case ports::kEarliestLocal: return at(log().log_start());
    case ports::kLatestTiered:
    case ports::kEarliestPendingUpload:
      return answer;  // nothing is tiered: -1, as Kafka without remote storage
    default: break;
  }
  auto work = log().prepare_timestamp_search(query.timestamp == ports::kMaxTimestampOffset ? kMaxTimestamp
                                                                                           : query.timestamp);
  owner_.run_work(std::move(work),
                  [end, unsure, later = later.take()](std::unique_ptr<TimestampSearch> search) mutable {
                    ports::OffsetAnswer found;
                    if (!search->found())
                      found.error = ErrorCode::kKafkaStorageError;
                    else if (const auto& record = *search->found(); record && record->offset < end) {
                      found.timestamp = record->timestamp;
                      found.offset = record->offset;
                      found.epoch = record->epoch;
                    } else if (unsure) {
                      found.error = ErrorCode::kOffsetNotAvailable;
                    }
                    later(found);
                  });
  return std::nullopt;
}

ports::EpochAnswer Partition::end_offset_for_epoch(const ports::EpochQuery& query) const {
  ports::EpochAnswer answer;
  answer.error = check_leader(query.current_leader_epoch);
  if (answer.error != ErrorCode::kNone) return answer;
  if (const auto end = log().end_offset_for_epoch(query.epoch)) {
    answer.epoch = end->epoch;
    answer.end_offset = end->end_offset;
  }
  return answer;
}

// ---- administration

std::optional<ports::DeleteAnswer> Partition::delete_records(const ports::DeleteQuery& query,
                                                             Later<ports::DeleteAnswer>& later) {
  ports::DeleteAnswer answer;
  answer.error = check_leader(kNoLeaderEpoch);
  if (answer.error != ErrorCode::kNone) return answer;
  if (!options_.log.cleanup_delete && options_.log.cleanup_compact) {
    answer.error = ErrorCode::kPolicyViolation;
    return answer;
  }
  const Offset end = leader_->high_watermark();
  const Offset to = query.offset == Offset(-1) ? end : query.offset;
  if (to < Offset(0) || to > end) {
    answer.error = ErrorCode::kOffsetOutOfRange;
    return answer;
  }
  if (const auto moved = log().advance_log_start(to, end); !moved) {
    answer.error = moved.error().code;
    return answer;
  }
  note_change();
  answer.low_watermark = leader_->low_watermark(log().log_start());
  if (answer.low_watermark >= to) return answer;
  follower_deletions_.add(to, host_->lane.clock().now() + from_ms(std::max(query.timeout_ms, 0)),
                          later.take());
  return std::nullopt;
}

Offset Partition::low_watermark() const {
  return leader_ && has_log() ? leader_->low_watermark(log().log_start()) : Offset(-1);
}

ports::ProducersAnswer Partition::describe_producers() const {
  ports::ProducersAnswer answer;
  if (!has_log() || owner_.retiring()) return {ErrorCode::kNotLeaderOrFollower, {}};
  for (const auto& [id, entry] : log().producers().entries()) {
    const ProducerBatch* last = entry.last_batch();
    answer.producers.push_back({id, entry.epoch, entry.last_sequence(),
                                last ? last->timestamp : entry.last_seen_ms, entry.coordinator_epoch,
                                entry.transaction_start});
  }
  std::ranges::sort(answer.producers, {}, &ports::ActiveProducer::id);
  return answer;
}

}  // namespace moldau
