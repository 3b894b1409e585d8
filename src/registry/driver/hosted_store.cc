#include "registry/driver/hosted_store.h"

#include <fmt/format.h>

#include <set>
#include <utility>

#include "api/audit/audited_call.h"
#include "base/escape.h"
#include "metadata/topic_names.h"
#include "registry/driver/replies.h"
#include "security/audit/driver/audit_log.h"

namespace moldau::registry {
namespace {

constexpr size_t kMaxQueuedJobs = 4096;
constexpr size_t kMaxNamedIds = 20;
constexpr Duration kRecordRetry = std::chrono::milliseconds(500);

audit::Event audit_of(const ports::RegistryCall& call, const Outcome& outcome) {
  audit::Event event{.action = std::string(outcome.action),
                     .resource = outcome.subject.empty() ? "registry" : "subject:" + outcome.subject,
                     .result = std::string(audit::kOk)};
  if (call.client) event.actor = api::actor_of(*call.client, call.client_id);
  event.actor.forwarded = call.is_forwarded;
  if (outcome.is_denial()) {
    event.kind = audit::Kind::kDenial;
    event.result = "DENIED";
    return event;
  }
  // The response to a change names what was changed, but never has a schema's text.
  event.details = json::serialize(
      json::Object{{"request", call.method + ' ' + call.target.substr(0, audit::kMaxTextBytes)},
                   {"response", outcome.body.substr(0, audit::kMaxTextBytes)}});
  return event;
}

Outcome serve_call(const Store& store, const Permissions& permissions, const ports::RegistryCall& call) {
  return serve_api(store, permissions, {call.method, call.target, call.body});
}

}  // namespace

HostedStore::HostedStore(Parts parts, const ShardIdentity& identity)
    : p_(std::move(parts)), lane_(*p_.runtime.lanes()[identity.lane]), loaded_end_(identity.log_end) {}

// ---- requests

void HostedStore::execute(ShardOperation& operation, ports::RegistryCall call, Permissions permissions,
                          Reply reply) {
  Job job{std::make_shared<const ports::RegistryCall>(std::move(call)), std::move(permissions),
          std::move(reply)};
  const ApiRequest request{job.call->method, job.call->target, job.call->body};
  if (is_lookup(store_, request)) {
    Outcome outcome = serve_call(store_, job.permissions, *job.call);
    return finish(operation, std::move(job), std::move(outcome), {});
  }
  Queue& queue = queues_[work_of(request)];
  if (queue.size() >= kMaxQueuedJobs)
    return operation.respond<ports::RegistryReply>(
        std::move(job.reply),
        reply_of({Code::kUnavailable, "The schema registry is handling too many requests. Try again."}));
  queue.push_back(std::move(job));
  if (queue.size() == 1) start_first(operation, queue);
}

void HostedStore::start_first(ShardOperation& operation, Queue& queue) {
  const Job& first = queue.front();
  p_.runtime.pool().call(
      lane_,
      [store = store_, permissions = first.permissions, call = first.call]() mutable {
        Outcome outcome = serve_call(store, permissions, *call);
        for (const CoordinatorRecord& record : outcome.records) store.replay_next(record);
        return std::pair(std::move(outcome), std::move(store));
      },
      [this, &queue, later = operation.scheduler()](std::pair<Outcome, Store> served) {
        later([this, &queue, served = std::move(served)](ShardOperation& next) mutable {
          Job job = std::move(queue.front());
          queue.pop_front();
          finish(next, std::move(job), std::move(served.first), std::move(served.second));
          if (!queue.empty()) start_first(next, queue);
        });
      });
}

void HostedStore::finish(ShardOperation& operation, Job job, Outcome outcome, Store after) {
  if (outcome.records.empty()) {
    if (p_.audit && outcome.is_denial()) p_.audit->write_or_count(audit_of(*job.call, outcome));
    return operation.respond<ports::RegistryReply>(
        std::move(job.reply), ports::RegistryReply{outcome.status, std::move(outcome.body)});
  }
  // Followers and mirrors fetch a batch of any size, and one schema may exceed the default of max.message.bytes.
  const ErrorCode refused = operation.append({.records = std::move(outcome.records), .any_size = true});
  if (refused == ErrorCode::kNotLeaderOrFollower || refused == ErrorCode::kNotEnoughReplicas)
    return operation.respond<ports::RegistryReply>(std::move(job.reply), fail(refused));
  if (refused != ErrorCode::kNone)
    return operation.respond<ports::RegistryReply>(
        std::move(job.reply),
        reply_of({Code::kStoreError,
                  fmt::format("The change cannot be written to _schemas: {}", error_name(refused))}));
  store_ = std::move(after);
  record_at_.reset();
  report_problem();
  audit::Event event = audit_of(*job.call, outcome);
  // The shard may be gone when this runs.
  operation.when_committed([audit = std::move(event), log = p_.audit, job = std::move(job),
                            body = std::move(outcome.body)](ErrorCode error) mutable {
    if (error != ErrorCode::kNone) audit.result = error_name(ErrorCode::kRequestTimedOut);
    if (log) log->write(std::move(audit));
    if (error == ErrorCode::kNone) return job.reply(ports::RegistryReply{200, std::move(body)});
    job.reply(is_repeatable(*job.call) ? Result<ports::RegistryReply>(fail(error)) : unknown_outcome());
  });
}

// ---- the log

Status HostedStore::replay(Bytes key, std::optional<Bytes> value, Offset offset, ProducerId /*producer*/) {
  store_.replay(as_text(key), value ? std::optional(as_text(*value)) : std::nullopt, offset);
  replayed_end_ = offset + int64_t{1};
  return {};
}

// Each batch ends with the highest id. So only the loss of the log's end can free an id, and compaction never removes that end.
void HostedStore::on_loaded(ShardOperation& operation, const ImageChange& change) {
  const TopicImage* topic = change.image->topic(kSchemasTopic);
  const PartitionRegistration* partition = topic ? topic->partition(PartitionId(0)) : nullptr;
  const std::string stored_suspension = store_.suspension();
  // A partition's only replica can be elected uncleanly after a mere crash. It has synced each acknowledged record, so it has
  // lost none, unless its log is a new and empty one.
  if (partition && partition->recovery_state == LeaderRecoveryState::kRecovering &&
      (partition->replicas.size() > 1 || replayed_end_ == Offset(0)))
    suspend("its leader was elected uncleanly");
  else if (replayed_end_ < loaded_end_)
    suspend(fmt::format("its last records, from offset {} on, are missing", replayed_end_.value));
  if (!store_.has_contexts() &&
      (store_.suspension() != stored_suspension || !store_.has_recorded_highest_id()))
    on_deadline(operation);
  p_.runtime.logger().info(
      "registry", fmt::format("this broker now leads the schema registry: {} versions, highest id {}",
                              store_.version_count(), store_.highest_id()));
  warn_of_foreign_records();
  report_problem();
}

// The append fails while too few replicas are in sync.
void HostedStore::on_deadline(ShardOperation& operation) {
  const ErrorCode refused = operation.append({.records = {summary_record(store_.summary())}, .replay = true});
  record_at_ = refused == ErrorCode::kNone ? std::nullopt : std::optional(operation.now().now + kRecordRetry);
}

void HostedStore::suspend(std::string_view reason) {
  store_.replay_next(summary_record({store_.highest_id(), reason, store_.lacks_default_level()}));
}

void HostedStore::on_unloaded() {
  p_.versions = -1;
  for (auto& [work, queue] : queues_)
    for (Job& job : std::exchange(queue, {})) job.reply(fail(ErrorCode::kNotCoordinator));
  p_.on_problem("");
}

// ---- for the operator

void HostedStore::warn_of_foreign_records() const {
  std::set<int32_t> ambiguous;
  for (const Version* version : store_.versions_with_prefix("", Deleted::kIncluded)) {
    if (ambiguous.size() < kMaxNamedIds &&
        version->schema->fingerprint != store_.first_with_id(version->id)->schema->fingerprint)
      ambiguous.insert(version->id);
  }
  if (!ambiguous.empty())
    p_.runtime.logger().warn("registry", fmt::format("in _schemas, each of these ids names different "
                                                     "schemas: {}. A lookup gets the schema of the subject "
                                                     "that it names, or else of the first subject",
                                                     fmt::join(ambiguous, ", ")));
}

void HostedStore::report_problem() {
  p_.versions = static_cast<int64_t>(store_.version_count());
  std::string problem = escape_controls(problem_of(store_));
  if (problem == problem_) return;
  problem_ = problem;
  if (!problem.empty()) p_.runtime.logger().error("registry", problem);
  p_.on_problem(std::move(problem));
}

}  // namespace moldau::registry
