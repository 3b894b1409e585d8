#include "coordinator/group/streams/streams_heartbeat.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/quote.h"
#include "coordinator/group/streams/reconciliation.h"
#include "coordinator/group/streams/streams_membership.h"
#include "coordinator/group/streams/streams_rebalance.h"

namespace moldau::streams {
namespace {

constexpr int16_t kFirstWithMissingTags = 1;

bool has_running_member(const StreamsGroup& group) {
  bool running = false;
  group.members().for_each([&](const std::string&, const Member& member) {
    running = running || member.current->epoch != kStaticLeaveEpoch;
  });
  return running;
}

// A member may still have tasks of a topic that was replaced by a smaller one.
Status check_tasks_exist(const Tasks& owned, const CurrentAssignment& current, const TopicLayout& layout) {
  if (layout.problem) return {};
  for (const auto& [task, copy] : owned) {
    const auto range = layout.tasks.find(task.subtopology);
    const bool exists =
        range != layout.tasks.end() && task.partition >= 0 && task.partition < range->second.count;
    if (!exists && !current.assigned.contains(task) && !current.revoking.contains(task))
      return invalid_request(
          fmt::format("The topology has no task {}_{}.", task.subtopology, task.partition));
  }
  return {};
}

void note_task_offsets(GroupMemory& memory, const HeartbeatRequest& request) {
  if (!request.task_offsets && !request.task_end_offsets) return;
  const auto by_task = [](const std::vector<HeartbeatRequest::TaskOffset>& list) {
    TaskOffsets out;
    for (const auto& entry : list) out[{std::string(entry.subtopology_id), entry.partition}] = entry.offset;
    return out;
  };
  GroupMemory::Reported& reported = memory.reported[std::string(request.member_id)];
  if (request.task_offsets) reported.offsets = by_task(*request.task_offsets);
  if (request.task_end_offsets) reported.end_offsets = by_task(*request.task_end_offsets);
}

bool same_roles(const Tasks& a, const Tasks& b) {
  return std::ranges::equal(a, b, [](const auto& x, const auto& y) {
    return x.first == y.first && x.second.role == y.second.role;
  });
}

// Returns whether the member's assigned tasks change.
bool advance_member(StreamsDraft& draft, std::string_view id, const std::optional<Tasks>& owned) {
  const StreamsGroup& group = draft.group();
  const Member& member = *group.member(id);
  const std::optional<CurrentAssignment> next = reconcile(group, member, owned);
  if (!next) return false;
  const bool changed = next->assigned != member.current->assigned;
  draft.write(current_record(group.id(), id, *next));
  return changed;
}

std::optional<GroupStatus> stale_status(const StreamsGroup& group, const MemberMetadata& member) {
  if (member.topology_epoch >= group.topology()->epoch()) return std::nullopt;
  return GroupStatus{StatusCode::kStaleTopology,
                     fmt::format("The member has topology epoch {}, but the group has {}.",
                                 member.topology_epoch, group.topology()->epoch())};
}

std::optional<GroupStatus> shutdown_status(const GroupMemory& memory) {
  if (!memory.shutdown_requester) return std::nullopt;
  return GroupStatus{StatusCode::kShutdownApplication,
                     fmt::format("Member {} had a fatal error and requested the shutdown of the application.",
                                 quote(*memory.shutdown_requester))};
}

std::optional<GroupStatus> tags_status(const MemberMetadata& member, const Settings& settings) {
  for (const std::string_view key : settings.rack_tags)
    if (!member.tags.contains(key))
      return GroupStatus{StatusCode::kMissingClientTags,
                         fmt::format("The group spreads standby tasks by the tag {}, which the member lacks. "
                                     "Set it with client.tag.KEY.",
                                     quote(key))};
  return std::nullopt;
}

void add_status(HeartbeatOutcome& out, const std::optional<GroupStatus>& status) {
  if (status)
    out.response.status->push_back({static_cast<int8_t>(status->code), out.arena.keep(status->detail)});
}

}  // namespace

void note_shutdown(const StreamsGroup& group, const HeartbeatRequest& request) {
  auto& requester = group.memory().shutdown_requester;
  if (request.shutdown_application && !requester) requester = request.member_id;
}

Result<HeartbeatOutcome> plan_heartbeat(StreamsDraft& draft, StreamsCluster& cluster,
                                        const HeartbeatRequest& request, const GroupClient& client,
                                        Moment now) {
  const StreamsGroup& group = draft.group();
  GroupMemory& memory = group.memory();
  const bool was_empty = group.is_empty();
  if (memory.shutdown_requester && !has_running_member(group)) memory.shutdown_requester.reset();

  std::optional<Tasks> owned;
  if (request.active_tasks)
    owned = tasks_from(*request.active_tasks, *request.standby_tasks, *request.warmup_tasks);
  TRY(request.member_epoch == kJoinEpoch ? admit_member(draft, request, cluster.options().max_size)
                                         : check_member(group, request, owned));
  std::optional<std::string> cause = update_member(draft, request, client);
  const CachedLayout& topics = cluster.layout_of(group);
  if (!topics.layout) return std::unexpected(topics.layout.error());
  if (owned) TRY(check_tasks_exist(*owned, *group.member(request.member_id)->current, *topics.layout));

  const Settings settings = cluster.settings_of(group.id());
  note_task_offsets(memory, request);
  note_shutdown(group, request);
  if (was_empty && memory.initial_delay_ends <= now.now)
    memory.initial_delay_ends = now.now + from_ms(settings.initial_delay_ms);
  refresh_epoch(draft, topics, settings, std::move(cause));
  const std::optional<GroupStatus> delayed = refresh_target(draft, *topics.layout, settings, now);
  const bool has_new_tasks = advance_member(draft, request.member_id, owned);

  const Member& member = *group.member(request.member_id);
  HeartbeatOutcome out;
  out.response = {.member_id = request.member_id,
                  .member_epoch = member.current->epoch,
                  .heartbeat_interval_ms = settings.heartbeat_interval_ms,
                  .task_offset_interval_ms = settings.task_offset_interval_ms,
                  .acceptable_recovery_lag = settings.acceptable_recovery_lag,
                  .endpoint_information_epoch = group.endpoints_epoch()};
  // A member that reports another epoch or other tasks may have missed a response. It would keep an outdated assignment.
  if (has_new_tasks || request.member_epoch != member.current->epoch || request.member_epoch == kJoinEpoch ||
      (owned && !same_roles(*owned, member.current->assigned)))
    set_tasks(out.response, member.current->assigned, out.arena);
  if (request.endpoint_information_epoch != group.endpoints_epoch())
    out.response.partitions_by_user_endpoint = partitions_by_endpoint(group, cluster.image(), out.arena);
  add_status(out, stale_status(group, *member.metadata));
  add_status(out, delayed);
  add_status(out, topics.layout->problem);
  add_status(out, shutdown_status(memory));
  if (client.version >= kFirstWithMissingTags) add_status(out, tags_status(*member.metadata, settings));
  out.missing_topics = creation_request(*topics.layout, out.arena);
  return out;
}

}  // namespace moldau::streams
