#include "coordinator/transaction/driver/hosted_transactions.h"

#include <fmt/format.h>

#include <utility>

#include "base/planted_bug.h"
#include "base/quote.h"
#include "base/simulation_hooks.h"
#include "metadata/peers.h"

namespace moldau {
namespace {

// A producer starts its next transaction while the markers of the last are under way. For this long after the decision, its
// request waits for the completion, which is quicker than a retry. A longer wait would hold up the other responses of a broker's
// connection.
constexpr Duration kMaxHold = std::chrono::milliseconds(50);
constexpr Duration kCompletionRetry = std::chrono::milliseconds(200);
constexpr size_t kIdsPerExpiration = 1000;
constexpr Duration kExpirationPause = std::chrono::milliseconds(1);

}  // namespace

// ---- requests

void HostedTransactions::submit(ShardOperation& operation, Request request,
                                std::optional<ProducerId> fresh_id) {
  const WallMs now_ms = operation.now().wall_ms;
  TransactionPlan plan = request.plan(shard_, {now_ms, feature_level_, fresh_id});
  if (plan.needs_producer_id) return wait_for_producer_id(std::move(request));
  const std::string& id = request.transactional_id;
  if (plan.next) {
    const bool decides = plan.next->is_ending();
    if (const ErrorCode error = store(operation, id, std::move(*plan.next)); error != ErrorCode::kNone)
      return operation.respond<TransactionResult>(std::move(request.reply), fail(storing_error(error)));
    if (plan.abort != TransactionPlan::Abort::kNone) log_abort(id, plan.abort, now_ms);
    if (decides) begin_ending(operation, id);
    update_gauges();
  } else if (plan.result.error == ErrorCode::kConcurrentTransactions) {
    if (Ending& ending = ending_.at(id); ending.holds_requests)
      return ending.held.push_back(std::move(request));
  } else if (plan.result.error != ErrorCode::kNone || !plan.result.missing.empty()) {
    // The producer may have gone on at a newer coordinator, and a refusal can end it. So the response waits for a write of the
    // unchanged state, which a replaced coordinator cannot commit.
    const TransactionMetadata* current = shard_.find(id);
    ShardWrite unchanged;
    unchanged.records.push_back(current ? transaction_record(id, *current, feature_level_, stores_last_epoch_)
                                        : transaction_tombstone(id));
    unchanged.any_size = true;
    if (const ErrorCode error = operation.append(unchanged); error != ErrorCode::kNone)
      return operation.respond<TransactionResult>(std::move(request.reply), fail(storing_error(error)));
  }
  operation.respond<TransactionResult>(std::move(request.reply), std::move(plan.result));
}

void HostedTransactions::submit_all(ShardOperation& operation, std::vector<Request> requests) {
  for (Request& request : requests) submit(operation, std::move(request));
}

ErrorCode HostedTransactions::store(ShardOperation& operation, const std::string& id,
                                    TransactionMetadata next) {
  ShardWrite write;
  write.records.push_back(transaction_record(id, next, feature_level_, stores_last_epoch_));
  write.any_size = next.is_ending();  // a transaction that was stored must be able to end
  const ErrorCode error = operation.append(write);
  if (error == ErrorCode::kNone) shard_.apply(id, std::move(next));
  return error;
}

void HostedTransactions::wait_for_producer_id(Request request) {
  const uint64_t number = ++last_wait_;
  waiting_for_id_.emplace(number, std::move(request));
  p_.producer_ids.next(p_.lane, [this, number, schedule = schedule_](Result<ProducerId> id) {
    schedule([this, number, id = std::move(id)](ShardOperation& operation) {
      Request waiting = std::move(waiting_for_id_.extract(number).mapped());
      if (!id) return operation.respond<TransactionResult>(std::move(waiting.reply), fail(id.error().code));
      submit(operation, std::move(waiting), *id);
    });
  });
}

// The logger limits each call site separately.
void HostedTransactions::log_abort(const std::string& id, TransactionPlan::Abort cause, WallMs now_ms) {
  const TransactionMetadata& metadata = *shard_.find(id);
  // The wall clock may have stepped back.
  const int64_t min_age_ms = cause == TransactionPlan::Abort::kTimedOut ? metadata.timeout_ms : 0;
  const std::string what =
      fmt::format("aborting the transaction of transactional id {} (producer {}) after {} ms", quote(id),
                  metadata.producer.id.value, std::max(ms_between(metadata.started_ms, now_ms), min_age_ms));
  if (cause == TransactionPlan::Abort::kFenced)
    return p_.logger.limited(io::Level::kInfo, "coordinator",
                             what + ": a producer has initialized the id again");
  ++p_.counts.timed_out;
  p_.logger.limited(io::Level::kInfo, "coordinator",
                    fmt::format("{}: it has exceeded transaction.timeout.ms={}", what, metadata.timeout_ms));
}

// ---- from the decision to the completion

void HostedTransactions::begin_ending(ShardOperation& operation, const std::string& id) {
  ending_.try_emplace(id);
  deadlines_.set({Timer::kHold, id}, operation.now().now + kMaxHold);
  send_markers_when_committed(operation, id);
}

void HostedTransactions::send_markers_when_committed(ShardOperation& operation, const std::string& id) {
  auto on_committed = [this, id](ErrorCode error) {
    if (error != ErrorCode::kNone)  // after NOT_COORDINATOR, nothing is scheduled any more
      return schedule_([this, id](ShardOperation& later) { send_markers_when_committed(later, id); });
    const TransactionMetadata& metadata = *shard_.find(id);
    p_.markers.deliver(marker_of(metadata, p_.identity.epoch), metadata.partitions, loaded_.watch(),
                       [this, id](bool outdated) {
                         ending_.at(id).outdated = outdated;
                         schedule_([this, id](ShardOperation& later) { complete(later, id); });
                       });
  };
  if (is_planted(PlantedBug::kMarkersBeforeCommit)) return on_committed(ErrorCode::kNone);
  operation.when_committed(std::move(on_committed));
}

void HostedTransactions::complete(ShardOperation& operation, const std::string& id) {
  const Moment now = operation.now();
  TransactionMetadata next = *shard_.plan_completion(id, {now.wall_ms, feature_level_}).next;
  std::optional<TransactionMetadata> retired;
  if (ending_.at(id).outdated) retired = shard_.plan_retirement(id, {now.wall_ms, feature_level_}).next;
  const bool committed = next.state == TransactionState::kCompleteCommit;
  if (store(operation, id, std::move(next)) != ErrorCode::kNone)
    return deadlines_.set({Timer::kCompletion, id}, now.now + kCompletionRetry);
  ++(committed ? p_.counts.committed : p_.counts.aborted);
  deadlines_.cancel({Timer::kHold, id});
  std::vector<Request> held = std::move(ending_.extract(id).mapped().held);
  if (retired && store(operation, id, std::move(*retired)) == ErrorCode::kNone) {
    p_.logger.limited(io::Level::kWarn, "coordinator",
                      fmt::format("a partition knows a later epoch of transactional id {} than {}. Aborting "
                                  "what its producer has left open; "
                                  "the next producer gets a new producer id",
                                  quote(id), p_.identity.name));
    begin_ending(operation, id);
  }
  update_gauges();
  submit_all(operation, std::move(held));
}

// ---- life cycle and deadlines

void HostedTransactions::on_loaded(ShardOperation& operation, const ImageChange& change) {
  schedule_ = operation.scheduler();
  on_image(operation, change);
  for (const auto& [id, metadata] : shard_.ids()) {
    if (!metadata.is_ending()) continue;
    if (is_planted(PlantedBug::kLoadSkipsMarkers))
      shard_.apply(id, *shard_.plan_completion(id, {}).next);
    else
      begin_ending(operation, id);
  }
  if (!shard_.ids().empty()) {
    p_.logger.info(
        "coordinator",
        fmt::format("loaded {} transactional ids from {}: {} transactions are open, {} are ending",
                    shard_.ids().size(), p_.identity.name, shard_.open_transactions(), ending_.size()));
  }
  deadlines_.set({Timer::kTimeouts, {}}, operation.now().now + p_.intervals.timeout_check);
  deadlines_.set({Timer::kExpiration, {}}, operation.now().now + p_.intervals.expiration_check);
  update_gauges();
}

void HostedTransactions::on_image(ShardOperation& /*operation*/, const ImageChange& change) {
  feature_level_ = change.image->feature_level(kTransactionFeature);
  stores_last_epoch_ = all_brokers_run_moldau(*change.image);
}

void HostedTransactions::on_deadline(ShardOperation& operation) {
  const auto due = deadlines_.take_due(operation.now().now);
  if (!due) return;
  switch (due->first) {
    case Timer::kTimeouts: return abort_timed_out(operation);
    case Timer::kExpiration: return expire_ids(operation);
    case Timer::kCompletion: return complete(operation, due->second);
    case Timer::kHold: {
      Ending& ending = ending_.at(due->second);
      ending.holds_requests = false;
      return submit_all(operation, std::exchange(ending.held, {}));
    }
  }
}

// An abort that cannot be stored is tried again at the next check.
void HostedTransactions::abort_timed_out(ShardOperation& operation) {
  deadlines_.set({Timer::kTimeouts, {}}, operation.now().now + p_.intervals.timeout_check);
  shard_.check_deadlines(operation.now().wall_ms, operation.now().now);
  for (const std::string& id : shard_.timed_out(operation.now().wall_ms)) {
    submit(operation, {id,
                       [id](const TransactionShard& shard, const TransactionPlanInput& input) {
                         return shard.plan_timeout(id, input);
                       },
                       [](const Result<TransactionResult>& /*result*/) {}});
  }
}

void HostedTransactions::expire_ids(ShardOperation& operation) {
  const Moment now = operation.now();
  auto expired =
      shard_.expired(expire_from_, internal_limit("transactional ids per expiry", kIdsPerExpiration),
                     now.expiry_ms(), p_.intervals.id_expiration_ms);
  const size_t before = shard_.ids().size();
  (void)operation.append({.records = std::move(expired.tombstones), .atomic = false, .replay = true});
  expired_ += before - shard_.ids().size();
  update_gauges();
  expire_from_ = expired.next.value_or("");
  deadlines_.set({Timer::kExpiration, {}},
                 now.now + (expired.next ? kExpirationPause : p_.intervals.expiration_check));
  if (expired.next || expired_ == 0) return;
  p_.logger.info(
      "coordinator",
      fmt::format("removed {} transactional ids from {}: unused for transactional.id.expiration.ms={}",
                  std::exchange(expired_, 0), p_.identity.name, p_.intervals.id_expiration_ms));
}

void HostedTransactions::on_unloaded() {
  loaded_.end();
  set_gauges({});
  for (auto& [id, ending] : std::exchange(ending_, {}))
    for (Request& request : ending.held) request.reply(fail(ErrorCode::kNotCoordinator));
  for (auto& [number, request] : std::exchange(waiting_for_id_, {}))
    request.reply(fail(ErrorCode::kNotCoordinator));
}

void HostedTransactions::set_gauges(const metrics::TransactionCounts& now) {
  p_.counts.transactional_ids += now.transactional_ids - gauges_.transactional_ids;
  p_.counts.open += now.open - gauges_.open;
  p_.counts.ending += now.ending - gauges_.ending;
  gauges_ = now;
}

void HostedTransactions::update_gauges() {
  set_gauges({.transactional_ids = std::ssize(shard_.ids()),
              .open = static_cast<int64_t>(shard_.open_transactions()),
              .ending = std::ssize(ending_)});
}

}  // namespace moldau
