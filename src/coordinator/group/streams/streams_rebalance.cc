#include "coordinator/group/streams/streams_rebalance.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "coordinator/group/streams/sticky_assignor.h"

namespace moldau::streams {
namespace {

// Kafka compares these with its own, and rebalances if they differ.
TextMap assignment_configs(const Settings& settings) {
  TextMap out{{"num.standby.replicas", std::to_string(settings.standby_replicas)}};
  if (!settings.rack_tags.empty())
    out["rack.aware.assignment.tags"] = fmt::format("{}", fmt::join(settings.rack_tags, ","));
  return out;
}

// The setting that delays the assignment; empty if none does.
std::string_view delaying_setting(const StreamsGroup& group, const Settings& settings, Moment now) {
  if (group.assignment_epoch() <= kJoinEpoch) return {};  // a member could not wait at that epoch
  if (now.now < group.memory().initial_delay_ends) return "initial rebalance delay";
  // The age is negative if the previous coordinator's clock was ahead.
  const int64_t age_ms = ms_between(group.assigned_at(), now.wall_ms);
  return group.assigned_at() != 0 && age_ms >= 0 && age_ms < settings.assignment_interval_ms
             ? "assignment interval"
             : "";
}

AssignorMember assignor_member(const StreamsGroup& group, const Member& member, const Settings& settings) {
  AssignorMember out{member.metadata->process_id, {}, &member.current->assigned, &group.target(*member.id)};
  for (const std::string_view key : settings.rack_tags) {
    const auto tag = member.metadata->tags.find(key);
    out.zone.push_back(tag == member.metadata->tags.end() ? std::string_view()
                                                          : std::string_view(tag->second));
  }
  const auto& reported = group.memory().reported;
  if (const auto at = reported.find(*member.id); at != reported.end()) out.offsets = &at->second.offsets;
  return out;
}

}  // namespace

void refresh_epoch(StreamsDraft& draft, const CachedLayout& topics, const Settings& settings,
                   std::optional<std::string> cause) {
  const GroupMetadata& stored = draft.group().metadata();
  const std::optional<GroupStatus>& problem = topics.layout->problem;
  GroupMetadata metadata = stored;
  metadata.topics_hash = topics.topics_hash;
  metadata.validated_topology_epoch = problem ? -1 : topics.topology->epoch();
  if (!cause && metadata != stored) cause = "its topics changed";
  metadata.assignment_configs = assignment_configs(settings);
  if (!cause && metadata != stored) cause = "its configuration changed";
  if (!cause) return;
  if (problem) *cause += "; the group is not ready: " + problem->detail;
  draft.start_rebalance(std::move(metadata), std::move(*cause));
}

std::optional<GroupStatus> refresh_target(StreamsDraft& draft, const TopicLayout& layout,
                                          const Settings& settings, Moment now) {
  const StreamsGroup& group = draft.group();
  if (group.assignment_epoch() >= group.metadata().epoch) return std::nullopt;
  if (const std::string_view setting = delaying_setting(group, settings, now); !setting.empty())
    return GroupStatus{StatusCode::kAssignmentDelayed,
                       fmt::format("Assignment delayed due to the configured {}.", setting)};
  std::vector<std::string> ids;
  std::vector<AssignorMember> members;
  group.members().for_each([&](const std::string& id, const Member& member) {
    ids.push_back(id);
    members.push_back(assignor_member(group, member, settings));
  });
  const std::vector<Tasks> targets = assign_tasks(layout.tasks, members, settings.standby_replicas);
  for (size_t i = 0; i < ids.size(); ++i)
    if (targets[i] != group.target(ids[i])) draft.write(target_record(group.id(), ids[i], targets[i]));
  draft.write(assignment_epoch_record(group.id(), group.metadata().epoch, now.wall_ms));
  return std::nullopt;
}

}  // namespace moldau::streams
