#include "coordinator/group/driver/share_state_changes.h"

#include <fmt/format.h>

#include <utility>

namespace moldau {
namespace {

constexpr size_t kMaxQueuedShareChanges = 32;  // for one group
// After that the client has given up, and does not expect the change any more.
constexpr Duration kMaxShareChangeWait = std::chrono::seconds(30);
constexpr Duration kShareChangeTimeout = std::chrono::seconds(60);

ports::ShareStatePort::Done without_state(ports::ShareStatePort::StateDone done) {
  return [done = std::move(done)](const Status& status) mutable {
    done(status ? Result<ShareState>() : std::unexpected(status.error()));
  };
}

// __consumer_offsets may have lost the record of an earlier initialization. A new one would skip the waiting jobs.
void initialize_unless_started(ports::ShareStatePort& port, io::Lane& lane, const SharePartitionKey& key,
                               const ShareState& initial, ports::ShareStatePort::StateDone done) {
  port.read_summary(
      lane, key, [&port, &lane, key, initial, done = std::move(done)](Result<ShareState> found) mutable {
        if (!found || found->start_offset >= Offset(0)) return done(std::move(found));
        port.initialize(lane, key, initial.state_epoch, initial.start_offset, without_state(std::move(done)));
      });
}

}  // namespace

void ShareStateChanges::submit(ShardOperation& operation, const std::string& group, Begin begin,
                               Reply reply) {
  if (!schedule_) schedule_ = operation.scheduler();
  const auto [queue, is_idle] = queues_.try_emplace(group);
  if (queue->second.size() >= kMaxQueuedShareChanges)
    return operation.respond<share_group::ChangeResult>(
        std::move(reply),
        fail(ErrorCode::kCoordinatorNotAvailable, "Too many changes of the group's offsets are waiting."));
  queue->second.push_back({std::move(begin), std::move(reply), operation.now().now});
  if (is_idle) start_next(operation, queue);
}

bool ShareStateChanges::resume_due(ShardOperation& operation) {
  const std::optional<std::string> group = p_.planner.take_due(operation.now().now);
  if (group && !queues_.contains(*group))
    submit(
        operation, *group,
        [id = *group](share_group::StatePlanner& planner, Instant now) { return planner.resume(id, now); },
        [](const auto& /*result*/) {});
  return group.has_value();
}

void ShareStateChanges::on_unloaded() {
  for (auto& [group, jobs] : std::exchange(queues_, {}))
    for (Job& job : jobs) job.reply(fail(ErrorCode::kNotCoordinator));
}

void ShareStateChanges::start_next(ShardOperation& operation, Queue queue) {
  for (std::list<Job>& jobs = queue->second; !jobs.empty(); jobs.pop_front()) {
    Job& job = jobs.front();
    const Status begun = begin(operation, job);
    if (!begun || job.change.partitions.empty()) {
      Result<share_group::ChangeResult> result;
      if (!begun) result = std::unexpected(begun.error());
      operation.respond(std::move(job.reply), std::move(result));
      continue;
    }
    auto proceed = [this, queue, schedule = schedule_](ErrorCode error) {
      schedule([this, queue, error](ShardOperation& later) {
        if (error == ErrorCode::kNone) return send(queue);
        Job& failed = queue->second.front();
        for (const TopicPartition& id : failed.change.partitions) failed.result.failed.emplace(id, error);
        finish(later, queue);
      });
    };
    // If only the state's deletion survived a power loss, the group would assign partitions that no leader can load.
    if (job.change.kind == share_group::StateChange::Kind::kDelete)
      return operation.when_durable(std::move(proceed));
    return operation.when_committed(std::move(proceed));
  }
  queues_.erase(queue);
}

Status ShareStateChanges::begin(ShardOperation& operation, Job& job) const {
  if (operation.now().now > job.submitted + kMaxShareChangeWait)
    return fail(ErrorCode::kCoordinatorNotAvailable, "A share coordinator of the group does not respond.");
  TRY_ASSIGN(share_group::PlannedChange planned, job.begin(p_.planner, operation.now().now));
  job.change = std::move(planned.change);
  return p_.perform(operation, std::move(planned.effects));
}

void ShareStateChanges::send(Queue queue) {
  Job& job = queue->second.front();
  std::vector<ShareStateCalls::Target> targets;
  targets.reserve(job.change.partitions.size());
  for (const TopicPartition& id : job.change.partitions) targets.push_back({queue->first, id});
  const auto call = [this, &change = job.change](size_t i, SharePartitionKey key,
                                                 ports::ShareStatePort::StateDone done) {
    if (change.kind == share_group::StateChange::Kind::kInitialize)
      return initialize_unless_started(
          p_.port, p_.lane, key, {.state_epoch = change.state_epoch, .start_offset = change.start_offsets[i]},
          std::move(done));
    auto changed = without_state(std::move(done));
    if (change.kind == share_group::StateChange::Kind::kDelete)
      p_.port.remove(p_.lane, std::move(key), std::move(changed));
    else
      p_.port.initialize(p_.lane, std::move(key), change.state_epoch, change.start_offsets[i],
                         std::move(changed));
  };
  job.calls = std::make_unique<ShareStateCalls>(
      p_.lane, std::move(targets), call, kShareChangeTimeout, [this, queue, &job](const auto& results) {
        for (size_t i = 0; i < results.size(); ++i)
          if (results[i].error != ErrorCode::kNone)
            job.result.failed.emplace(job.change.partitions[i], results[i].error);
        for (const auto& kept : results)
          job.result.fencing_epoch = std::max(job.result.fencing_epoch, kept.state_epoch);
        read_fencing_epochs(queue);
      });
}

// An earlier group with the same id may have left state behind. The next attempt has to exceed its epoch.
void ShareStateChanges::read_fencing_epochs(Queue queue) {
  Job& job = queue->second.front();
  std::vector<ShareStateCalls::Target> fenced;
  for (const auto& [id, error] : job.result.failed)
    if (error == ErrorCode::kFencedStateEpoch) fenced.push_back({queue->first, id});
  job.calls = std::make_unique<ShareStateCalls>(
      p_.lane, std::move(fenced), ShareStateCalls::read_summaries(p_.lane, p_.port), kShareChangeTimeout,
      [this, queue, &highest = job.result.fencing_epoch](const auto& summaries) {
        for (const auto& summary : summaries) highest = std::max(highest, summary.state_epoch);
        schedule_([this, queue](ShardOperation& later) { finish(later, queue); });
      });
}

void ShareStateChanges::finish(ShardOperation& operation, Queue queue) {
  Job& job = queue->second.front();
  if (const auto& failed = job.result.failed; !failed.empty())
    p_.logger.limited(
        io::Level::kWarn, "coordinator",
        fmt::format("failed to {} the state of {} partitions of share group \"{}\": {}",
                    job.change.kind == share_group::StateChange::Kind::kDelete ? "delete" : "initialize",
                    failed.size(), queue->first.substr(0, 255), error_name(failed.begin()->second)));
  const Status stored =
      p_.perform(operation, p_.planner.finish(queue->first, job.change, job.result, operation.now().now));
  Result<share_group::ChangeResult> result = std::move(job.result);
  if (!stored) result = std::unexpected(stored.error());
  operation.respond(std::move(job.reply), std::move(result));
  queue->second.pop_front();
  start_next(operation, queue);
}

}  // namespace moldau
