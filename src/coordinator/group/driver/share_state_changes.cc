#include "coordinator/group/driver/share_state_changes.h"

#include <fmt/format.h>

#include <limits>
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

// Of the partitions of one topic.
struct FoundStates {
  ErrorCode error = ErrorCode::kNone;
  bool has_started = false;
};

std::map<Uuid, FoundStates> found_by_topic(const share_group::StateChange& change,
                                           const std::vector<ShareStateCalls::Summary>& found) {
  std::map<Uuid, FoundStates> topics;
  for (size_t i = 0; i < found.size(); ++i) {
    FoundStates& topic = topics[change.partitions[i].topic_id];
    if (found[i].error != ErrorCode::kNone) topic.error = found[i].error;
    topic.has_started |= found[i].start_offset >= Offset(0);
  }
  return topics;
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
    return send_when_stored(operation, queue);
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

void ShareStateChanges::send_when_stored(ShardOperation& operation, Queue queue) {
  const bool deletes = queue->second.front().change.kind == share_group::StateChange::Kind::kDelete;
  auto proceed = [this, queue, deletes, schedule = schedule_](ErrorCode error) {
    schedule([this, queue, deletes, error](ShardOperation& later) {
      if (error != ErrorCode::kNone) return abandon(later, queue, error);
      deletes ? remove(queue) : read_summaries(queue);
    });
  };
  // If only the state's deletion survived a power loss, the group would assign partitions that no leader can load.
  if (deletes) return operation.when_durable(std::move(proceed));
  operation.when_committed(std::move(proceed));
}

void ShareStateChanges::remove(Queue queue) {
  send(queue, [this](size_t /*index*/, SharePartitionKey key, ports::ShareStatePort::StateDone done) {
    p_.port.remove(p_.lane, std::move(key), without_state(std::move(done)));
  });
}

// State can exist that the group does not know of: __consumer_offsets has lost its tail, or an earlier group had the same id.
void ShareStateChanges::read_summaries(Queue queue) {
  call_each(queue, ShareStateCalls::read_summaries(p_.lane, p_.port), [this, queue](Summaries found) {
    share_group::StateChange& change = queue->second.front().change;
    if (p_.planner.is_too_late(queue->first, change))
      return schedule_(
          [this, queue](ShardOperation& later) { abandon(later, queue, ErrorCode::kNonEmptyGroup); });
    const int32_t highest = std::ranges::max(found, {}, &ShareStateCalls::Summary::state_epoch).state_epoch;
    if (highest < change.state_epoch || highest == std::numeric_limits<int32_t>::max())
      return initialize(queue, std::move(found));
    schedule_([this, queue, &change, highest](ShardOperation& later) {
      const Status stored = p_.perform(later, p_.planner.exceed_epoch(queue->first, change, highest));
      stored ? send_when_stored(later, queue) : abandon(later, queue, stored.error().code);
    });
  });
}

// Only a reset replaces a position. If a topic has one, its partitions without state were added while the group was reading it.
void ShareStateChanges::initialize(Queue queue, Summaries found) {
  const share_group::StateChange& change = queue->second.front().change;
  auto topics = found_by_topic(change, found);
  send(queue, [this, &change, found = std::move(found), topics = std::move(topics)](
                  size_t i, SharePartitionKey key, ports::ShareStatePort::StateDone done) {
    const bool resets = std::ranges::binary_search(change.named, key.partition);
    const FoundStates& topic = topics.at(key.partition.topic_id);
    const ErrorCode error = resets ? found[i].error : topic.error;
    if (error != ErrorCode::kNone || (!resets && found[i].start_offset >= Offset(0)))
      return p_.lane.post([error, done = std::move(done)]() mutable {
        done(error == ErrorCode::kNone ? Result<ShareState>() : fail(error));
      });
    const bool was_added = !resets && topic.has_started && found[i].state_epoch <= 0;
    p_.port.initialize(p_.lane, std::move(key), change.state_epoch,
                       was_added ? Offset(0) : change.start_offsets[i], without_state(std::move(done)));
  });
}

void ShareStateChanges::send(Queue queue, ShareStateCalls::Call call) {
  call_each(queue, std::move(call), [this, queue](const Summaries& results) {
    Job& job = queue->second.front();
    for (size_t i = 0; i < results.size(); ++i)
      if (results[i].error != ErrorCode::kNone)
        job.result.failed.emplace(job.change.partitions[i], results[i].error);
    schedule_([this, queue](ShardOperation& later) { finish(later, queue); });
  });
}

void ShareStateChanges::call_each(Queue queue, ShareStateCalls::Call call, ShareStateCalls::Done done) const {
  Job& job = queue->second.front();
  std::vector<ShareStateCalls::Target> targets;
  targets.reserve(job.change.partitions.size());
  for (const TopicPartition& id : job.change.partitions) targets.push_back({queue->first, id});
  job.calls = std::make_unique<ShareStateCalls>(p_.lane, std::move(targets), std::move(call),
                                                kShareChangeTimeout, std::move(done));
}

void ShareStateChanges::abandon(ShardOperation& operation, Queue queue, ErrorCode error) {
  Job& job = queue->second.front();
  for (const TopicPartition& id : job.change.partitions) job.result.failed.emplace(id, error);
  finish(operation, queue);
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
