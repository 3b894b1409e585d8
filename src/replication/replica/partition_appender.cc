#include "replication/replica/partition_appender.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/simulation_hooks.h"
#include "record/control_record.h"
#include "replication/replica/mirror_rules.h"
#include "replication/replica/partition_mirror.h"

namespace moldau {
namespace {

// Batches that are written together go into one segment. These bounds keep it close to segment.bytes and segment.ms. Its indexes
// may exceed segment.index.bytes by the entries of one write, as on a follower.
constexpr int64_t kMinWritesPerSegment = 16;
constexpr int64_t kMaxTimestampSpreadMs = 1000;
constexpr Duration kMaxWaitForProducerState = std::chrono::seconds(10);

// Within one append, the log checks the sequence numbers only of producers that it knew before.
bool is_new_producer(const Log& log, ProducerId producer) {
  if (producer.value < 0) return false;
  const ProducerEntry* known = log.producers().find(producer);
  return !known || known->epoch == kNoProducerEpoch;
}

ports::AppendOutcome with_details_of(ProduceRefusal& refusal, ports::AppendOutcome outcome) {
  if (refusal.before_log) outcome.log_start = Offset(-1);
  for (auto& record : refusal.record_errors)
    outcome.problems.push_back({record.batch_index, std::move(record.message)});
  return outcome;
}

}  // namespace

BundledAppend::BundledAppend(io::Lane& lane, ports::AppendRequest request, ports::AppendDone callback)
    : from(&lane),
      frame(std::move(request.frame)),
      partition(request.parts.front().partition),
      call{frame.span().subspan(request.parts.front().position, request.parts.front().size),
           request.acks,
           request.produce_version,
           request.timeout_ms,
           {request.copies}},
      done(std::move(callback)) {}

std::move_only_function<void(ports::AppendOutcome)> BundledAppend::take() {
  return [lane = from, callback = std::move(done)](ports::AppendOutcome result) mutable {
    lane->run([callback = std::move(callback), result = std::move(result)]() mutable {
      complete(std::move(callback), std::move(result));
    });
  };
}

void BundledAppend::complete(ports::AppendDone done, ports::AppendOutcome outcome) {
  std::vector<ports::AppendOutcome> outcomes;
  outcomes.push_back(std::move(outcome));
  done(std::move(outcomes));
}

void PartitionAppender::count(const metrics::ProduceTraffic& more) {
  traffic_.merge(more);
  host_.traffic.merge(more);
}

std::optional<ports::AppendOutcome> PartitionAppender::append(const AppendCall& call, AppendLater& later) {
  auto outcome = append_or_queue(call, later);
  note_request(call, outcome ? outcome->error : ErrorCode::kNone);
  return outcome;
}

std::optional<ports::AppendOutcome> PartitionAppender::append_or_queue(const AppendCall& call,
                                                                       AppendLater& later) {
  if (auto refusal = refuse_append(call)) return refusal;
  if (!appends_.empty() || owner_.paused()) return queue_append({.call = call}, later);
  std::shared_ptr<SchemaCheck> schemas = new_schema_check(call);
  auto verdict = host_.validator.validate_if_cheap(call.batches, rules_for(call), schemas.get());
  if (!verdict) return queue_append({.call = call, .schemas = std::move(schemas), .costly = true}, later);
  if (schemas) conclude(schemas->pass(), *verdict);
  auto written = write(call, *verdict, OpenFiles::kInPool);
  if (!written) return queue_append({.call = call, .verdict = std::move(verdict)}, later);
  return acknowledge(call, std::move(*written), later);
}

bool PartitionAppender::append_together(std::span<BundledAppend> appends) {
  if (!appends_.empty() || owner_.paused() || owner_.options().rules.compression || owner_.options().schemas)
    return false;
  std::array<uint8_t, kMaxWriteBytes> joined;
  const size_t room =
      std::min(joined.size(), static_cast<size_t>(owner_.options().log.segment_bytes / kMinWritesPerSegment));
  size_t offered = 0;
  for (const BundledAppend& append : appends) offered += append.call.batches.size();
  if (offered > room) return false;
  size_t size = 0;
  ProduceRules rules = rules_for(appends.front().call);
  WallMs first_timestamp = -1;
  for (const BundledAppend& append : appends) {
    if (refuse_append(append.call) || log().damage().stale_producer_state() || is_seal_due(owner_))
      return false;
    rules.request_version = append.call.produce_version;
    const auto verdict = host_.validator.validate_if_cheap(append.call.batches, rules);
    if (!verdict || !*verdict) return false;
    const ValidBatch& valid = **verdict;
    if (size == 0) first_timestamp = valid.max_timestamp;
    const auto [earlier, later] = std::minmax(first_timestamp, valid.max_timestamp);
    if (valid.rebuilt || is_new_producer(log(), valid.producer_id) ||
        ms_between(earlier, later) > kMaxTimestampSpreadMs)
      return false;
    const MutableBytes batch = MutableBytes(joined).subspan(size, valid.size);
    std::ranges::copy(append.call.batches.first(valid.size), batch.begin());
    stamp_timestamps(batch, valid.timestamp_type, valid.max_timestamp);
    size += valid.size;
  }
  stale_in_ = kNoLeaderEpoch;
  const auto appended =
      log().append_as_leader(MutableBytes(joined).first(size), {.origin = AppendOrigin::kClient,
                                                                .leader_epoch = role_.leader()->epoch(),
                                                                .now_ms = rules.now_ms,
                                                                .open_files = OpenFiles::kInPool});
  owner_.note_append(appended);
  if (!appended || appended->needs_open || appended->duplicate) return false;
  count({.records = static_cast<uint64_t>(appended->last_offset - appended->first_offset + 1),
         .bytes = size,
         .requests = appends.size()});
  const uint8_t* next = joined.data();
  for (BundledAppend& append : appends) {
    const BatchHeader batch(next);
    note_appended({next, batch.size()});
    next += batch.size();
    const bool has_append_time = batch.timestamp_type() == TimestampType::kLogAppendTime;
    append.outcome = acknowledge(append.call,
                                 {.outcome = {.base_offset = batch.base_offset(),
                                              .log_append_time = has_append_time ? batch.max_timestamp() : -1,
                                              .log_start = appended->log_start},
                                  .end = batch.next_offset()},
                                 append);
    if (append.outcome && append.outcome->error != ErrorCode::kNone) count({.failed = 1});
  }
  return true;
}

std::optional<ports::AppendOutcome> PartitionAppender::refuse_append(const AppendCall& call) const {
  if (const ErrorCode error = role_.check_leader(kNoLeaderEpoch); error != ErrorCode::kNone)
    return ports::AppendOutcome{.error = error, .leader = role_.known_leader()};
  if (role_.is_cut_off()) return ports::AppendOutcome{.error = ErrorCode::kNotLeaderOrFollower};
  if (owner_.options().mirror) {
    if (call.origin != AppendOrigin::kClient && !owner_.has_log())
      return ports::AppendOutcome{.error = ErrorCode::kNotLeaderOrFollower};
    if (auto refusal = mirror_refusal(owner_); refusal && call.origin == AppendOrigin::kClient)
      return ports::AppendOutcome{.error = refusal->code, .message = std::move(refusal->message)};
  }
  if (call.acks == -1 && !call.policy.admits(*role_.leader())) {
    const int32_t quorum = std::max<int32_t>(owner_.options().quorum_required_acks, call.policy.copies);
    const bool by_quorum = quorum > role_.leader()->min_insync_replicas();
    return ports::AppendOutcome{
        .error = ErrorCode::kNotEnoughReplicas,
        .message = fmt::format("{} has {} in-sync replicas, fewer than {}={}", owner_.name(),
                               role_.leader()->isr().size(),
                               by_quorum ? "quorum.required.acks" : "min.insync.replicas",
                               by_quorum ? quorum : role_.leader()->min_insync_replicas())};
  }
  if (checkpoint_.holds_appends()) return failed_append(checkpoint_.appends_held());
  if (call.origin == AppendOrigin::kClient && !owner_.claim_space(io::SpaceUse::kNewData))
    return failed_append({ErrorCode::kKafkaStorageError,
                          fmt::format("{}: the disk of broker {} is full; writes resume when space is freed",
                                      owner_.name(), host_.self.value)});
  return std::nullopt;
}

ProduceRules PartitionAppender::rules_for(const AppendCall& call) const {
  ProduceRules rules = owner_.options().rules;
  rules.request_version = call.produce_version;
  const io::Clock& clock = host_.lane.clock();
  rules.own_ms = clock.wall_ms();
  rules.now_ms = host_.compared_clock.stamp_ms(clock.now(), *rules.own_ms);
  return rules;
}

// As in Kafka, a refusal has the log start offset, except for these errors.
ports::AppendOutcome PartitionAppender::failed_append(Error error) const {
  const bool has_log_start =
      error.code != ErrorCode::kMessageTooLarge && error.code != ErrorCode::kRecordListTooLarge &&
      error.code != ErrorCode::kCorruptMessage && error.code != ErrorCode::kKafkaStorageError;
  return {.error = error.code,
          .message = std::move(error.message),
          .log_start = has_log_start ? log().log_start() : Offset(-1)};
}

// ---- schemas

std::shared_ptr<SchemaCheck> PartitionAppender::new_schema_check(const AppendCall& call) const {
  const auto& rules = owner_.options().schemas;
  return rules && host_.check_schemas && call.origin == AppendOrigin::kClient ? host_.check_schemas(rules)
                                                                              : nullptr;
}

void PartitionAppender::conclude(const SchemaCheck::Pass& pass, ProduceVerdict& verdict) {
  if (pass.invalid == 0 && pass.unchecked == 0) return;
  const bool refuses = owner_.options().schemas && owner_.options().schemas->refuses;
  count({.invalid_records = static_cast<uint64_t>(pass.invalid),
         .unchecked_records = refuses ? 0 : static_cast<uint64_t>(pass.unchecked)});
  const std::string why =
      pass.invalid > 0
          ? fmt::format("{}: {} a record that fails schema validation: {}", owner_.name(),
                        refuses ? "refused" : "accepted", pass.first_fault)
          : fmt::format("{}: a record cannot be validated, because the schema registry does not respond",
                        owner_.name());
  host_.logger.limited(io::Level::kWarn, "schemas", why);
  // Every client retries this code.
  if (verdict && refuses && pass.unchecked > 0)
    verdict = std::unexpected(ProduceRefusal{{ErrorCode::kNotEnoughReplicas, why}});
}

// ---- the queue

std::optional<ports::AppendOutcome> PartitionAppender::queue_append(QueuedAppend append, AppendLater& later) {
  if (!appends_.has_room_for(append.call)) {
    const std::string why = owner_.name() + ": too many records are waiting for compression or for the disk";
    host_.logger.limited(io::Level::kWarn, "replication", why);
    return ports::AppendOutcome{.error = ErrorCode::kRequestTimedOut, .message = why};
  }
  const bool first = appends_.empty();
  append.done = later.take();
  appends_.push(std::move(append));
  if (first) drain_appends();
  return std::nullopt;
}

// False: the append now waits for the registry or the pool.
bool PartitionAppender::finish_verdict(QueuedAppend& next) {
  if (!next.verdict && !next.costly) {
    if (!next.schemas) next.schemas = new_schema_check(next.call);
    next.verdict = host_.validator.validate_if_cheap(next.batch, rules_for(next.call), next.schemas.get());
  }
  if (next.schemas && next.schemas->pass().lacks_schemas) {
    next.schemas->load(host_.lane, appends_.wait([this](QueuedAppend& append) {
      append.verdict.reset();
      append.costly = false;
      drain_appends();
    }));
    return false;
  }
  if (!next.verdict) {
    host_.validator.validate_in_pool(next.batch, rules_for(next.call), next.schemas,
                                     appends_.wait([this](QueuedAppend& append, ProduceVerdict verdict) {
                                       append.verdict = std::move(verdict);
                                       drain_appends();
                                     }));
    return false;
  }
  if (next.schemas) conclude(std::exchange(next.schemas, nullptr)->pass(), *next.verdict);
  return true;
}

void PartitionAppender::drain_appends() {
  while (QueuedAppend* next = appends_.ready()) {
    if (owner_.paused()) return owner_.when_open(appends_.wait([this](QueuedAppend&) { drain_appends(); }));
    if (auto refusal = refuse_append(next->call)) {
      finish_queued({.outcome = std::move(*refusal)});
      continue;
    }
    if (!finish_verdict(*next)) return;
    // If the file cache has closed the files again, a second attempt in the pool could end the same way.
    auto written = write(next->call, *next->verdict, next->opened ? OpenFiles::kOnLane : OpenFiles::kInPool);
    if (written) {
      finish_queued(std::move(*written));
      continue;
    }
    return owner_.open_files(appends_.wait([this](QueuedAppend& append, const Status& opened) {
      append.opened = true;
      if (!opened) {
        owner_.append_failed(opened.error());
        finish_queued({.outcome = failed_append(opened.error())});
      }
      drain_appends();
    }));
  }
}

void PartitionAppender::finish_queued(Written written) {
  const std::shared_ptr<QueuedAppend> append = appends_.pop();
  LaterCallback<ports::AppendOutcome> later(std::move(append->done));
  auto outcome = acknowledge(append->call, std::move(written), later);
  if (!outcome) return;
  if (outcome->error != ErrorCode::kNone) note_refusal(append->call, outcome->error);
  later.take()(std::move(*outcome));
}

// ---- writing

// Damage has hidden batches from the producer state, so their retries would be appended again. Another replica or the store usually
// ends that within a second. The wait is bounded, because all copies may be damaged.
bool PartitionAppender::awaits_producer_state() {
  const LogDamage& damage = log().damage();
  if (!damage.stale_producer_state() || damage.stale_producer_state()->end != kBeyondAnyOffset) {
    stale_in_ = kNoLeaderEpoch;
    return false;
  }
  if (!role_.leader()->has_followers() && !damage.lacks_first_snapshot()) return false;
  const Instant now = host_.lane.clock().now();
  if (std::exchange(stale_in_, role_.epoch()) != role_.epoch()) stale_since_ = now;
  return now - stale_since_ < kMaxWaitForProducerState;
}

// Empty: the pool is opening files, and nothing was written.
std::optional<PartitionAppender::Written> PartitionAppender::write(const AppendCall& call,
                                                                   ProduceVerdict& verdict,
                                                                   OpenFiles open_files) {
  if (!verdict)
    return Written{.outcome = with_details_of(verdict.error(), failed_append(verdict.error().error))};
  if (call.origin == AppendOrigin::kClient && verdict->producer_id.value >= 0 && awaits_producer_state())
    return Written{.outcome = failed_append(
                       {ErrorCode::kNotEnoughReplicas,
                        owner_.name() + " is damaged, and cannot recognize retries until it is repaired"})};
  if (may_overtake(call)) {
    reached<"batch of an unknown producer held back">();
    // Every client retries this code. OUT_OF_ORDER_SEQUENCE_NUMBER would be fatal to some whose state has only expired.
    return Written{.outcome = failed_append(
                       {ErrorCode::kNotEnoughReplicas,
                        owner_.name() + " has no state for this producer, and an earlier batch may be "
                                        "missing; retry from the oldest unacknowledged batch"})};
  }
  ValidBatch& valid = *verdict;
  MutableBytes batches = call.batches;
  // Only a recompressed batch is elsewhere; all others are written from where they are.
  if (valid.rebuilt)
    batches = {reinterpret_cast<uint8_t*>(valid.rebuilt->data()), valid.rebuilt->size()};
  else
    batches = batches.first(valid.size);
  stamp_timestamps(batches, valid.timestamp_type, valid.max_timestamp);
  const AppendOptions how{.origin = call.origin,
                          .leader_epoch = role_.leader()->epoch(),
                          .now_ms = host_.stamp_ms(),
                          .guard = call.guard,
                          .transaction_version = call.transaction_version,
                          .open_files = open_files,
                          .may_skip_sequences = may_return_from_namesake(batches)};
  Result<AppendResult> appended =
      is_seal_due(owner_) ? append_due_seal(owner_, role_, batches, how) : AppendResult{};
  if (appended && !appended->needs_open) {
    appended = log().append_as_leader(batches, how);
    owner_.note_append(appended);
  }
  if (!appended && appended.error().code == ErrorCode::kOutOfOrderSequenceNumber) {
    // On that code librdkafka bumps its epoch, and then duplicates the unacknowledged batches of all its partitions.
    if (const auto batch = SequencedBatch::of(batches); batch && may_follow_missing(*batch))
      appended = fail(ErrorCode::kNotEnoughReplicas,
                      owner_.name() + " lacks an earlier batch; retry that one first");
  }
  if (!appended)
    return Written{.outcome = failed_append(missing_markers_.review(
                       std::move(appended).error(), BatchHeader(batches.data()), owner_, role_))};
  if (appended->needs_open) return std::nullopt;
  if (!appended->duplicate) {
    note_appended(batches);
    const int64_t records = appended->last_offset - appended->first_offset + 1;
    count({.records = static_cast<uint64_t>(records), .bytes = static_cast<uint64_t>(appended->bytes)});
  }
  return Written{
      .outcome = {.base_offset = appended->first_offset,
                  .log_append_time = appended->duplicate ? appended->duplicate_timestamp : valid.append_time,
                  .log_start = appended->log_start},
      .end = appended->last_offset + int64_t{1}};
}

// This leader has refused an earlier batch, or a former leader may have refused or lost one. The latter counts once, because the
// producer then retries from its oldest batch.
bool PartitionAppender::may_follow_missing(const SequencedBatch& batch) const {
  if (retriable_refusals_.follows_refused(batch)) return true;
  const ProducerEntry* known = log().producers().find(batch.producer.id);
  const ProducerBatch* last = known ? known->last_batch() : nullptr;
  return last && last->last_offset < epoch_start_ && !refusals_.has_refused(batch.producer);
}

// While this topic was deleted, the producer may have written to another one with its name. As for an unknown producer, the batch must
// have been refused once, so that it is the oldest.
bool PartitionAppender::may_return_from_namesake(Bytes batches) const {
  if (undeleted_in_ == kNoLeaderEpoch) return false;
  const auto batch = SequencedBatch::of(batches);
  const ProducerEntry* known = batch ? log().producers().find(batch->producer.id) : nullptr;
  const ProducerBatch* last = known ? known->last_batch() : nullptr;
  return last && log().leader_epochs().epoch_for_offset(last->last_offset) < undeleted_in_ &&
         !may_follow_missing(*batch);
}

void PartitionAppender::note_appended(Bytes batch) {
  const auto sequenced = SequencedBatch::of(batch);
  if (!sequenced) return;
  refusals_.on_appended(*sequenced);
  retriable_refusals_.on_appended(*sequenced);
}

// The log itself checks known producers, and that a transaction of version 2 starts with sequence number 0.
bool PartitionAppender::may_overtake(const AppendCall& call) const {
  const auto batch = SequencedBatch::of(call.batches);
  if (!batch || !(is_new_producer(log(), batch->producer.id) || is_seal_due(owner_))) return false;
  if (call.guard != kNoVerificationGuard && call.produce_version >= kFirstProduceWithImplicitAdd)
    return false;
  return !refusals_.admits(*batch, host_.lane.clock().now(),
                           from_ms(owner_.options().log.producer_id_expiration_ms));
}

void PartitionAppender::note_request(const AppendCall& call, ErrorCode error) {
  count({.requests = 1});
  if (error != ErrorCode::kNone) note_refusal(call, error);
}

void PartitionAppender::note_refusal(const AppendCall& call, ErrorCode error) {
  count({.failed = 1});
  const auto batch = SequencedBatch::of(call.batches);
  if (!batch) return;
  const Instant now = host_.lane.clock().now();
  if (role_.leader()) refusals_.on_refused(*batch, now);
  if (error == ErrorCode::kKafkaStorageError || error == ErrorCode::kNotEnoughReplicas ||
      error == ErrorCode::kNotLeaderOrFollower || error == ErrorCode::kRequestTimedOut)
    retriable_refusals_.on_refused(*batch, now);
}

void PartitionAppender::expire_producers() {
  retriable_refusals_.remove_expired(host_.lane.clock().now(), ProducerRefusals::kRetryWait);
  refusals_.remove_expired(host_.lane.clock().now(), from_ms(owner_.options().log.producer_id_expiration_ms));
  if (!owner_.has_log()) return;
  if (host_.expiry_ms() != 0) log().producers().limit_last_seen(host_.stamp_ms());
  log().producers().remove_expired(host_.expiry_ms(), owner_.options().log.producer_id_expiration_ms);
}

Result<Offset> PartitionAppender::append_own(MutableBytes batch, VerificationGuard guard,
                                             int16_t transaction_version) {
  ASSERT(host_.lane.inside());
  if (!role_.accepts_records() || !owner_.available()) return fail(ErrorCode::kNotLeaderOrFollower);
  if (!role_.leader()->has_min_isr()) return fail(ErrorCode::kNotEnoughReplicas);
  if (checkpoint_.holds_appends()) return std::unexpected(checkpoint_.appends_held());
  // Retention, or a fetch from before this broker became the leader, has started it.
  if (log().pending_open()) return fail(ErrorCode::kNotEnoughReplicas, "a segment is being opened");
  const auto appended = log().append_as_leader(batch, {.origin = AppendOrigin::kCoordinator,
                                                       .leader_epoch = role_.leader()->epoch(),
                                                       .now_ms = host_.stamp_ms(),
                                                       .guard = guard,
                                                       .transaction_version = transaction_version});
  owner_.note_append(appended);
  if (!appended)
    return std::unexpected(
        missing_markers_.review(appended.error(), BatchHeader(batch.data()), owner_, role_));
  const Offset end = appended->last_offset + int64_t{1};
  role_.show_when_durable();
  return end;
}

// Also below the min ISR: once there is one, the producer could add to a transaction that has ended long ago.
void PartitionAppender::on_undeleted(LeaderEpoch first, std::span<const TransactionMarker> markers) {
  undeleted_in_ = std::max(undeleted_in_, first);
  for (const TransactionMarker& marker : markers) {
    if (!role_.accepts_records() || !owner_.available() || checkpoint_.holds_appends() ||
        log().pending_open())
      return;
    const ProducerEntry* entry = log().producers().find(marker.producer.id);
    if (!entry || !entry->in_transaction() ||
        log().leader_epochs().epoch_for_offset(entry->transaction_start) >= first)
      continue;
    std::string batch = build_marker_batch(marker, host_.stamp_ms());
    const auto appended = log().append_as_leader({reinterpret_cast<uint8_t*>(batch.data()), batch.size()},
                                                 {.origin = AppendOrigin::kCoordinator,
                                                  .leader_epoch = role_.leader()->epoch(),
                                                  .now_ms = host_.stamp_ms()});
    owner_.note_append(appended);
    if (appended) role_.show_when_durable();
  }
}

std::string build_marker_batch(const TransactionMarker& marker, WallMs now_ms) {
  return build_end_transaction(
      {.timestamp = now_ms, .producer_id = marker.producer.id, .producer_epoch = marker.producer.epoch},
      {marker.commit, marker.coordinator_epoch});
}

std::optional<ports::AppendOutcome> PartitionAppender::append_marker(const TransactionMarker& marker,
                                                                     int32_t timeout_ms, AppendLater& later) {
  const WallMs now_ms = host_.stamp_ms();
  std::string batch = build_marker_batch(marker, now_ms);
  const AppendCall call{.batches = {reinterpret_cast<uint8_t*>(batch.data()), batch.size()},
                        .acks = -1,
                        .produce_version = 0,
                        .timeout_ms = timeout_ms,
                        .origin = AppendOrigin::kCoordinator,
                        .transaction_version = marker.transaction_version};
  if (auto refusal = refuse_append(call)) return refusal;
  // The transaction has no records here, and its marker would take an offset of the source.
  if (is_unfinished_copy(owner_)) return ports::AppendOutcome{};
  // A marker is neither compressed nor subject to the topic's limits.
  ProduceVerdict verdict = ValidBatch{
      .size = batch.size(), .timestamp_type = owner_.options().rules.timestamp_type, .max_timestamp = now_ms};
  if (appends_.empty() && !owner_.paused()) {
    if (auto written = write(call, verdict, OpenFiles::kInPool))
      return acknowledge(call, std::move(*written), later);
  }
  return queue_append({.call = call, .verdict = std::move(verdict)}, later);
}

// ---- acknowledging

std::optional<ports::AppendOutcome> PartitionAppender::acknowledge(const AppendCall& call, Written written,
                                                                   AppendLater& later) {
  ports::AppendOutcome& outcome = written.outcome;
  if (outcome.error != ErrorCode::kNone) return std::move(outcome);
  std::optional<Ack> ack;
  if (call.acks == -1) ack = Ack{written.end, call.policy, std::max(call.timeout_ms, 0)};
  if (!owner_.must_flush_first()) {
    role_.show(log().log_end());
    if (!ack || is_decided(*ack, outcome)) return std::move(outcome);
    role_.ack_waits().add(*ack, std::move(outcome), later.take());
    return std::nullopt;
  }
  // The batch is neither acknowledged nor committed before it is durable. That holds for a duplicate of it too.
  role_.show_to_followers();
  owner_.sync([this, ack, outcome = std::move(outcome), done = later.take()](const Status& flushed) mutable {
    if (!flushed) outcome.error = flushed.error().code, outcome.message = flushed.error().message;
    if (!flushed || !ack || is_decided(*ack, outcome)) return done(std::move(outcome));
    role_.ack_waits().add(*ack, std::move(outcome), std::move(done));
  });
  return std::nullopt;
}

// True if the in-sync replicas have the batch, or this broker can no longer find out; the outcome says which.
bool PartitionAppender::is_decided(const Ack& ack, ports::AppendOutcome& outcome) const {
  if (!role_.leader() || owner_.retiring()) {
    outcome.error = ErrorCode::kNotLeaderOrFollower;
    outcome.leader = role_.known_leader();
    return true;
  }
  const std::optional<ErrorCode> result = ack.policy.decide(*role_.leader(), ack.end);
  outcome.error = result.value_or(ErrorCode::kNone);
  return result.has_value();
}

}  // namespace moldau
