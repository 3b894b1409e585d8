// What administrators see and remove: ListGroups, DescribeGroups, DeleteGroups.
#include <algorithm>
#include <string>

#include "coordinator/group/group_shard.h"

namespace moldau {
namespace {

constexpr int16_t kFirstThatKnowsGroupIdNotFound = 6;

std::string lower(std::string_view text) {
  std::string out(text);
  std::ranges::transform(out, out.begin(),
                         [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; });
  return out;
}

}  // namespace

Outcome<std::vector<protocol::ListGroupsResponse::ListedGroup>> GroupShard::list(
    const std::vector<std::string>& states, GroupTypes types) const {
  Outcome<std::vector<protocol::ListGroupsResponse::ListedGroup>> out;
  const auto is_wanted = [&](std::string_view state) {
    return states.empty() || std::ranges::find(states, lower(state)) != states.end();
  };
  for (const auto& [id, group] : consumers_.all()) {
    if (!types.consumer || !is_wanted(name_of(group.state()))) continue;
    out.response.push_back({.group_id = out.arena.keep(id),
                            .protocol_type = "consumer",
                            .group_state = name_of(group.state()),
                            .group_type = "consumer"});
  }
  for (const auto& [id, group] : groups_) {
    if (!types.classic || !is_wanted(name_of(group.state()))) continue;
    out.response.push_back({.group_id = out.arena.keep(id),
                            .protocol_type = out.arena.keep(group.protocol_type().value_or("")),
                            .group_state = name_of(group.state()),
                            .group_type = "classic"});
  }
  return out;
}

protocol::DescribeGroupsResponse::DescribedGroup GroupShard::describe(std::string_view group, int16_t version,
                                                                      Arena& arena) const {
  if (const ClassicGroup* found = find(group)) return found->describe(arena);
  protocol::DescribeGroupsResponse::DescribedGroup out;
  out.group_id = group;
  out.group_state = "Dead";
  if (version >= kFirstThatKnowsGroupIdNotFound) {
    out.error_code = static_cast<int16_t>(ErrorCode::kGroupIdNotFound);
    out.error_message = arena.keep("Group " + std::string(group) +
                                   (consumers_.find(group) ? " is not a classic group." : " not found."));
  }
  return out;
}

protocol::DeleteGroupsResponse::DeletableGroupResult GroupShard::remove_group(
    std::string_view group, Effects& out, const GroupClient& client) const {
  protocol::DeleteGroupsResponse::DeletableGroupResult result;
  result.group_id = group;
  const AnyGroup found = find_any(group);
  ErrorCode error = ErrorCode::kNone;
  if (!found)
    error = ErrorCode::kGroupIdNotFound;
  else if (!found.is_empty())
    error = ErrorCode::kNonEmptyGroup;
  result.error_code = static_cast<int16_t>(error);
  if (error != ErrorCode::kNone) return result;
  const size_t before = out.records.size();
  out.replay = true;
  out.atomic = false;  // they may exceed one batch; a group's own tombstone follows those of its offsets
  if (const OffsetStore::Topics* committed = offsets_.of_group(group)) {
    for (const auto& [topic, partitions] : *committed)
      for (const auto& [partition, offset] : partitions.all())
        out.records.push_back(offset_tombstone(group, topic, partition));
  }
  offsets_.each_pending(group, [&](std::string_view topic, int32_t partition) {
    if (!offsets_.find(group, topic, partition))
      out.records.push_back(offset_tombstone(group, topic, partition));
  });
  out.events.push_back(group_deleted(group, out.records.size() - before, client));
  add_group_tombstones(found, out.records);
  return result;
}

}  // namespace moldau
