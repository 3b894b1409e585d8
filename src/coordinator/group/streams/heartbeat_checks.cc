#include "coordinator/group/streams/heartbeat_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/escape.h"
#include "coordinator/group/membership/member_fields.h"
#include "coordinator/group/streams/streams_member.h"
#include "coordinator/group/streams/topology.h"

namespace moldau::streams {
namespace {

Status check_not_blank(std::optional<std::string_view> text, std::string_view field) {
  if (membership::is_blank(text)) return invalid_request(fmt::format("{} can't be empty.", field));
  return {};
}

Status check_joining(const HeartbeatRequest& request) {
  if (request.rebalance_timeout_ms == -1)
    return invalid_request("A joining member must send its rebalance timeout.");
  for (const auto* tasks : {&request.active_tasks, &request.standby_tasks, &request.warmup_tasks})
    if (!*tasks || !(*tasks)->empty())
      return invalid_request("A joining member must send empty lists of tasks.");
  if (!request.topology) return invalid_request("A joining member must send its topology.");
  for (const auto& subtopology : request.topology->subtopologies)
    if (!subtopology.source_topic_regex.empty())
      return invalid_request(
          "Streams groups do not support patterns for source topics. Use group.protocol=classic.");
  return check_topology(topology_value(*request.topology));
}

Status check_task_limits(std::string_view subtopology_id, size_t tasks) {
  if (subtopology_id.size() <= kMaxSubtopologyIdBytes && tasks <= kMaxInputPartitions) return {};
  return invalid_request(
      fmt::format("A list may have at most {} tasks, with subtopology ids of at most {} bytes.",
                  kMaxInputPartitions, kMaxSubtopologyIdBytes));
}

Status check_task_list(const std::vector<HeartbeatRequest::TaskIds>& list) {
  size_t tasks = 0;
  for (const auto& ids : list) {
    tasks += std::max<size_t>(ids.partitions.size(), 1);
    TRY(check_task_limits(ids.subtopology_id, tasks));
  }
  return {};
}

Status check_task_offsets(const std::vector<HeartbeatRequest::TaskOffset>& offsets) {
  std::set<std::pair<std::string_view, int32_t>> tasks;
  for (const auto& entry : offsets) {
    TRY(check_task_limits(entry.subtopology_id, offsets.size()));
    if (!tasks.emplace(entry.subtopology_id, entry.partition).second)
      return invalid_request(
          fmt::format("Task {}_{} has two offsets.", entry.subtopology_id, entry.partition));
  }
  return {};
}

Status check_client_tags(const std::vector<HeartbeatRequest::KeyValue>& tags) {
  std::set<std::string_view> keys;
  for (const auto& tag : tags) {
    if (tags.size() > kMaxClientTags || tag.key.size() + tag.value.size() > kMaxClientTagBytes)
      return invalid_request(fmt::format("A member may have at most {} client tags of {} bytes each.",
                                         kMaxClientTags, kMaxClientTagBytes));
    if (!keys.insert(tag.key).second || escape_controls(tag.key) != tag.key)
      return invalid_request("The keys of client tags must be distinct, printable text.");
  }
  return {};
}

}  // namespace

Status check_ids(std::string_view group_id, std::string_view member_id) {
  TRY(check_not_blank(member_id, "MemberId"));
  return check_not_blank(group_id, "GroupId");
}

Status check_heartbeat(const HeartbeatRequest& request) {
  TRY(check_ids(request.group_id, request.member_id));
  TRY(check_not_blank(request.instance_id, "InstanceId"));
  TRY(check_not_blank(request.rack_id, "RackId"));
  if (request.member_epoch < kStaticLeaveEpoch)
    return invalid_request("The member epoch must be at least -2.");
  if (request.member_epoch == kStaticLeaveEpoch && !request.instance_id)
    return invalid_request("Only a static member can leave with epoch -2.");
  if (request.member_epoch != kJoinEpoch && request.topology)
    return invalid_request("Only a joining member can send a topology.");
  if (request.member_epoch == kJoinEpoch) TRY(check_joining(request));
  for (const auto* tasks : {&request.active_tasks, &request.standby_tasks, &request.warmup_tasks}) {
    if (tasks->has_value() != request.active_tasks.has_value())
      return invalid_request("A member must send all three lists of tasks, or none.");
    if (*tasks) TRY(check_task_list(**tasks));
  }
  if (request.task_offsets) TRY(check_task_offsets(*request.task_offsets));
  if (request.task_end_offsets) TRY(check_task_offsets(*request.task_end_offsets));
  return request.client_tags ? check_client_tags(*request.client_tags) : Status();
}

}  // namespace moldau::streams
