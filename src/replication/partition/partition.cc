#include "replication/partition/partition.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/assert.h"

namespace moldau {
namespace {

std::string text(const std::vector<IsrMember>& isr) {
  std::string out;
  for (const IsrMember& member : isr) out += (out.empty() ? "" : ",") + std::to_string(member.id.value);
  return out;
}

}  // namespace

Partition::Partition(std::shared_ptr<PartitionHost> host, Identity identity, TopicOptions options,
                     std::unique_ptr<Log> log)
    : host_(std::move(host)),
      identity_(std::move(identity)),
      options_(std::move(options)),
      log_(std::move(log)),
      checkpointed_log_start_(log_->log_start()) {
  log_->attach(host_->files);
  if (log_->unflushed() > 0) flush_within(options_.log.flush_ms);
}

// ---- its part

void Partition::lead(Leader::Term term, Offset known_high_watermark) {
  ASSERT(has_log(), "P4");
  const Instant now = host_->lane.clock().now();
  const bool new_epoch = term.epoch != epoch_ || !leader_;
  leader_id_ = host_->self;
  epoch_ = std::max(epoch_, term.epoch);
  if (new_epoch) log_->assign_epoch(term.epoch, log_->log_end());
  if (!leader_) uncommitted_.restart(log_->log_end());
  const Offset before = leader_ ? leader_->high_watermark() : Offset(-1);
  if (leader_) {
    if (new_epoch && !must_flush_first())
      leader_->on_append(log_->log_end(), now);  // else the flush will show it
    leader_->change(std::move(term), now);
  } else {
    leader_.emplace(host_->self, *host_->brokers, leader_rules(), std::move(term), known_high_watermark,
                    log_->log_end(), now, !must_flush_first());
  }
  ++host_->news;
  if (leader_->high_watermark() != before) grown();
  if (new_epoch) tell_change();
  review_members();
  if (new_epoch && !leader_->is_durable()) flush({});
}

bool Partition::follow(LeaderEpoch epoch, BrokerId leader, Offset known_high_watermark) {
  ASSERT(has_log(), "P4");
  const bool new_epoch = epoch > epoch_;
  if (epoch < epoch_) return false;
  if (leader_)
    stop_leading();
  else
    high_watermark_ = follower_high_watermark(known_high_watermark, log_->log_start(), log_->log_end());
  if (new_epoch) uncommitted_.restart(log_->log_end());
  epoch_ = epoch;
  leader_id_ = leader;
  ack_waits_.abandon(known_leader());
  release_deletions(ErrorCode::kNotLeaderOrFollower);
  if (new_epoch) tell_change();
  return new_epoch;
}

void Partition::stop_leading() {
  if (!leader_) return;
  high_watermark_ = leader_->high_watermark();
  leader_.reset();
  review_timer_.cancel();
}

void Partition::tell_change() {
  ++host_->news;
  for (auto* listeners : {&listeners_, &log_end_listeners_})
    for (auto& listener : std::exchange(*listeners, {}))
      if (auto alive = listener.lock()) alive->on_change();
}

LogPosition Partition::position() const {
  const auto latest = log_->leader_epochs().latest();
  return {log_->log_end(), latest ? latest->epoch : kNoLeaderEpoch,
          std::min(log_->log_start(), checkpointed_log_start_), !must_flush_first()};
}

void Partition::set_options(TopicOptions options) {
  options_ = std::move(options);
  log_->update_options(options_.log);
  update_rules();
  if (log_->unflushed() > 0) flush_within(options_.log.flush_ms);
}

ErrorCode Partition::check_epoch(LeaderEpoch current_leader_epoch) const {
  if (current_leader_epoch == kNoLeaderEpoch || current_leader_epoch == epoch_) return ErrorCode::kNone;
  return current_leader_epoch < epoch_ ? ErrorCode::kFencedLeaderEpoch : ErrorCode::kUnknownLeaderEpoch;
}

ErrorCode Partition::check_leader(LeaderEpoch current_leader_epoch) const {
  if (unavailable()) return ErrorCode::kNotLeaderOrFollower;
  if (const ErrorCode error = check_epoch(current_leader_epoch); error != ErrorCode::kNone) return error;
  return leader_ ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower;
}

// ---- appending

void Partition::count(const metrics::ProduceTraffic& more) {
  traffic_.merge(more);
  host_->traffic.merge(more);
}

std::optional<ports::AppendOutcome> Partition::append(const AppendCall& call, AppendLater& later) {
  auto outcome = validate_and_append(call, later);
  count({.requests = 1, .failed = outcome && outcome->error != ErrorCode::kNone});
  return outcome;
}

std::optional<ports::AppendOutcome> Partition::validate_and_append(const AppendCall& call,
                                                                   AppendLater& later) {
  ports::AppendOutcome outcome;
  if (const ErrorCode error = check_leader(kNoLeaderEpoch); error != ErrorCode::kNone) {
    outcome.error = error;
    outcome.leader = known_leader();
    return outcome;
  }
  if (call.acks == -1 && !call.policy.admits(*leader_)) {
    const int32_t quorum = std::max<int32_t>(options_.quorum_required_acks, call.policy.copies);
    const bool by_quorum = quorum > options_.min_insync_replicas;
    outcome.error = ErrorCode::kNotEnoughReplicas;
    outcome.message =
        fmt::format("{} has {} in-sync replicas, fewer than {}={}", identity_.text(), leader_->isr().size(),
                    by_quorum ? "quorum.required.acks" : "min.insync.replicas",
                    by_quorum ? quorum : options_.min_insync_replicas);
    return outcome;
  }
  if (holds_appends()) {
    Error error = appends_held();
    outcome.error = error.code;
    outcome.message = std::move(error.message);
    return outcome;
  }
  ProduceRules rules = options_.rules;
  rules.request_version = call.produce_version;
  rules.now_ms = host_->lane.clock().wall_ms();
  auto verdict = host_->validator.validate(call.batches, rules);
  if (!verdict) {
    outcome.error = verdict.error().error.code;
    outcome.message = std::move(verdict.error().error.message);
    for (auto& record : verdict.error().record_errors)
      outcome.problems.push_back({record.batch_index, std::move(record.message)});
    if (!verdict.error().before_log) tell_log_start(outcome);
    return outcome;
  }
  Offset end{0};
  outcome = append_valid(call.batches, *verdict, end);
  if (outcome.error != ErrorCode::kNone) return outcome;
  std::optional<Ack> ack;
  if (call.acks == -1) ack = Ack{end, call.policy, std::max(call.timeout_ms, 0)};
  if (!must_flush_first()) {
    show(log_->log_end());
    return acknowledge(ack, std::move(outcome), later);
  }
  // Neither acknowledged nor shown to anybody before it is durable; that holds for a duplicate of it too.
  flush([this, ack, outcome = std::move(outcome), later = later.take()](Status flushed) mutable {
    if (!flushed) outcome.error = flushed.error().code, outcome.message = flushed.error().message;
    if (!flushed || !ack || is_decided(*ack, outcome)) return later(std::move(outcome));
    ack_waits_.add(*ack, std::move(outcome), std::move(later));
  });
  return std::nullopt;
}

ports::AppendOutcome Partition::append_valid(MutableBytes batches, ValidBatch& valid, Offset& end) {
  ports::AppendOutcome outcome;
  AppendOptions how;
  how.leader_epoch = leader_->epoch();
  how.now_ms = host_->lane.clock().wall_ms();
  // Only a batch that had to be compressed anew is elsewhere; all others go to the disk from where they arrived.
  if (valid.rebuilt)
    batches = {reinterpret_cast<uint8_t*>(valid.rebuilt->data()), valid.rebuilt->size()};
  else
    batches = batches.first(valid.size);
  stamp_timestamps(batches, valid.timestamp_type, valid.max_timestamp);
  auto appended = log_->append_as_leader(batches, how);
  if (!appended) {
    append_failed(appended.error());
    outcome.error = appended.error().code;
    outcome.message = std::move(appended.error().message);
    tell_log_start(outcome);
    return outcome;
  }
  append_succeeded();
  end = appended->last_offset + int64_t{1};
  outcome.base_offset = appended->first_offset;
  outcome.log_start = appended->log_start;
  outcome.log_append_time = appended->duplicate ? appended->duplicate_timestamp : valid.append_time;
  if (appended->rolled) flush({});
  if (!appended->duplicate) {
    uncommitted_.add(appended->bytes);
    const int64_t records = appended->last_offset - appended->first_offset + 1;
    count({.records = static_cast<uint64_t>(records), .bytes = static_cast<uint64_t>(appended->bytes)});
  }
  flush_within(options_.log.flush_ms);
  return outcome;
}

Result<Offset> Partition::append_own(MutableBytes batch) {
  if (!leader_ || resting()) return fail(ErrorCode::kNotLeaderOrFollower);
  if (!leader_->has_min_isr()) return fail(ErrorCode::kNotEnoughReplicas);
  if (holds_appends()) return std::unexpected(appends_held());
  if (batch.size() > static_cast<size_t>(options_.rules.max_message_bytes))
    return fail(ErrorCode::kMessageTooLarge);
  AppendOptions how;
  how.origin = AppendOrigin::kCoordinator;
  how.leader_epoch = leader_->epoch();
  how.now_ms = host_->lane.clock().wall_ms();
  const auto appended = log_->append_as_leader(batch, how);
  if (!appended) {
    append_failed(appended.error());
    return std::unexpected(appended.error());
  }
  append_succeeded();
  if (appended->rolled) flush({});
  flush_within(options_.log.flush_ms);
  uncommitted_.add(appended->bytes);
  const Offset end = appended->last_offset + int64_t{1};
  if (must_flush_first())
    flush({});
  else
    show(end);
  return end;
}

// A refusal names the log's start, but for these, as in Kafka.
void Partition::tell_log_start(ports::AppendOutcome& outcome) const {
  switch (outcome.error) {
    case ErrorCode::kMessageTooLarge:
    case ErrorCode::kRecordListTooLarge:
    case ErrorCode::kCorruptMessage:
    case ErrorCode::kKafkaStorageError: return;
    default: outcome.log_start = log_->log_start();
  }
}

// ---- acknowledging

std::optional<ports::AppendOutcome> Partition::acknowledge(const std::optional<Ack>& ack,
                                                           ports::AppendOutcome outcome, AppendLater& later) {
  if (!ack || is_decided(*ack, outcome)) return outcome;
  ack_waits_.add(*ack, std::move(outcome), later.take());
  return std::nullopt;
}

// The in-sync replicas have it, or nobody here will ever know; the outcome says which.
bool Partition::is_decided(const Ack& ack, ports::AppendOutcome& outcome) const {
  if (!leader_ || retired_) {
    outcome.error = ErrorCode::kNotLeaderOrFollower;
    outcome.leader = known_leader();
    return true;
  }
  const std::optional<ErrorCode> result = ack.policy.decide(*leader_, ack.end);
  outcome.error = result.value_or(ErrorCode::kNone);
  return result.has_value();
}

// ---- growing

void Partition::show(Offset end) {
  if (!leader_ || end <= leader_->log_end()) return;
  ++host_->news;
  const Instant now = leader_->has_followers() ? host_->lane.clock().now() : Instant();
  if (!host_->rests.empty())
    for (const FollowerState& follower : leader_->followers())
      if (const auto at = host_->rests.find(follower.id); at != host_->rests.end())
        leader_->on_rest(follower.id, at->second);
  const int64_t bytes = uncommitted_.at_most();
  if (leader_->on_append(end, now)) grown();
  tell_growth(log_end_listeners_, bytes);
}

void Partition::tell_growth(Listeners& listeners, int64_t bytes) {
  if (listeners.empty()) return;
  std::erase_if(listeners, [bytes](const std::weak_ptr<GrowthListener>& listener) {
    const auto alive = listener.lock();
    if (alive) alive->on_growth(bytes);
    return !alive;
  });
}

// The high watermark has risen.
void Partition::grown() {
  const int64_t bytes = uncommitted_.commit(high_watermark(), log_->log_end());
  ++host_->news;
  log_->on_high_watermark(high_watermark());
  if (leader_) ack_waits_.release(*leader_);
  tell_growth(listeners_, bytes);
}

void Partition::add_listener(std::weak_ptr<GrowthListener> listener, bool log_end) {
  Listeners& listeners = log_end ? log_end_listeners_ : listeners_;
  // Those who gave up waiting are swept out now and then, not each time.
  if (listeners.size() >= listeners_before_sweep_) {
    std::erase_if(listeners, [](const auto& l) { return l.expired(); });
    listeners_before_sweep_ = std::max<size_t>(16, 2 * listeners.size());
  }
  listeners.push_back(std::move(listener));
}

// ---- followers

void Partition::propose(const std::optional<IsrChange>& change) const {
  if (!change || !host_->propose) return;
  host_->logger.info("replication",
                     fmt::format("{}: proposing the ISR {}{}", identity_.text(), text(change->isr),
                                 change->slack ? fmt::format(" with slack {}", *change->slack) : ""));
  host_->propose(identity_.id, *change);
}

void Partition::update_rules() {
  if (!leader_ || retired_) return;
  const bool used_quorum = leader_->uses_quorum();
  leader_->set_rules(leader_rules());
  if (!used_quorum && !leader_->uses_quorum()) return;
  ++host_->news;  // resting fetches may be needed for a proposal
  if (leader_->on_append(leader_->log_end(), host_->lane.clock().now())) grown();
  review_members();
}

// After a follower's progress or the ISR has changed.
void Partition::review_members() {
  if (!leader_ || retired_) return;
  ack_waits_.release(*leader_);
  if (!leader_->uses_quorum()) return;
  const Instant now = host_->lane.clock().now();
  propose(leader_->review(now));
  if (!leader_ || review_timer_) return;
  if (const auto next = leader_->next_review(now)) {
    review_timer_ = host_->lane.at(*next, [this] {
      review_timer_.cancel();
      review_members();
    });
  }
}

void Partition::shrink_isr() {
  if (!leader_ || retired_) return;
  const Instant now = host_->lane.clock().now();
  propose(leader_->shrink(now));
  // Whom the high watermark waited for may have ceased to count, with nobody else to fetch.
  if (leader_->on_append(leader_->log_end(), now)) grown();
  review_members();
}

void Partition::on_isr_answer(uint64_t number, const IsrAnswer& answer) {
  if (!leader_ || retired_) return;
  const auto effect = leader_->on_answer(number, answer, host_->lane.clock().now());
  ++host_->news;
  if (effect.again && host_->propose) host_->propose(identity_.id, *effect.again);
  if (effect.high_watermark_rose) grown();
  review_members();
}

}  // namespace moldau
