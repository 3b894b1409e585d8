#include "cli/mirror/source_watch.h"

#include <fmt/format.h>

#include <utility>

#include "cli/mirror/mirror_session.h"
#include "operations/mirror/group_facts.h"

namespace moldau::cli {
namespace {

constexpr Duration kQuietSource = std::chrono::seconds(1);

std::string first_change(const ClusterFacts& before, const ClusterFacts& after) {
  for (const auto& [name, range] : after.ranges)
    if (const auto earlier = before.ranges.find(name);
        earlier == before.ranges.end() || earlier->second.end != range.end)
      return fmt::format("the producers of {}-{} to stop in the source", name.topic, name.partition);
  for (const auto& [group, offsets] : after.groups)
    if (const auto earlier = before.groups.find(group);
        earlier == before.groups.end() || earlier->second != offsets)
      return fmt::format("group {} to stop committing in the source", group);
  return {};
}

}  // namespace

std::string SourceWatch::awaited_quiet(const ClusterFacts& facts) {
  std::string change = last_ ? first_change(*last_, facts) : last_change_;
  last_ = facts;
  if (!change.empty()) {
    last_change_ = std::move(change);
    quiet_since_ = source_.wire().now();
  }
  return source_.wire().now() - quiet_since_ < kQuietSource ? last_change_ : "";
}

std::string SourceWatch::awaited_members(const MirrorStatus& status, const ClusterFacts& facts) {
  const auto found = find_consuming_group(source_, status, facts);
  if (!found) return "the source: " + found.error().message;
  const std::string before = std::exchange(consuming_, *found);
  if (!found->empty()) return fmt::format("the members of group {} to leave the source", *found);
  return before.empty() ? "" : fmt::format("the last commits of group {} in the source", before);
}

}  // namespace moldau::cli
