// moldau mirror wait: lets consumers move before the producers.
#include <fmt/format.h>

#include <algorithm>

#include "cli/mirror/mirror_ending.h"
#include "cli/mirror/mirror_session.h"
#include "cli/mirror/source_watch.h"
#include "operations/mirror/group_facts.h"

namespace moldau::cli {
namespace {

class GroupWait {
 public:
  GroupWait(Cluster& local, Cluster& source, std::set<std::string> groups)
      : local_(local), source_(source), groups_(std::move(groups)) {}

  Result<std::string> awaited(const MirrorStatus& status) {
    auto theirs = read_cluster_facts(source_, status, groups_);
    if (!theirs) return "the source: " + theirs.error().message;
    const auto is_other = [&](const auto& entry) { return !groups_.contains(entry.first); };
    std::erase_if(theirs->groups, is_other);
    std::erase_if(theirs->occupied_groups, is_other);
    // The producers may go on, so only the offsets have to be quiet.
    std::string active = watch_.awaited_quiet({.groups = theirs->groups});
    if (std::string members = watch_.awaited_members(status, *theirs); !members.empty()) return members;
    if (!active.empty()) return active;
    auto ours = read_group_facts(local_, status);
    if (!ours) return ours.error().message;
    ours_ = *std::move(ours);
    for (const std::string& group : groups_) {
      if (!theirs->groups.contains(group))
        return fail(
            ErrorCode::kGroupIdNotFound,
            fmt::format(
                "the source shows no offsets of group {} in the mirrored topics. Check its name, and that "
                "the mirror's user may describe it",
                group));
      if (const auto difference = compare_group_facts(group, status, *theirs, ours_))
        return difference->subject + ": " + difference->text;
    }
    return "";
  }

  Table offsets() const {
    Table table{"offsets", {"group", "topic", "partition", "offset"}, {}};
    for (const std::string& group : groups_)
      for (const auto& [name, offset] : ours_.groups.at(group))
        table.rows.push_back({group, name.topic, name.partition, offset});
    return table;
  }

 private:
  Cluster& local_;
  Cluster& source_;
  const std::set<std::string> groups_;
  SourceWatch watch_{source_};
  ClusterFacts ours_;
};

}  // namespace

Status wait_for_groups(Session& session, const MirrorEnding& options,
                       const std::vector<std::string>& groups) {
  TRY_ASSIGN(const MirrorStatus status, mirror_status(session.cluster, options.scope));
  TRY(status.check_has_topics());
  for (const std::string& group : groups)
    if (!status.settings.groups().matches(group))
      return fail(
          ErrorCode::kPolicyViolation,
          fmt::format(
              "mirror {} does not copy group {}; see --groups and --exclude-groups of `moldau mirror start`",
              status.name, group));
  return with_mirror_source(session, status, options.source, [&](Cluster& source) -> Status {
    GroupWait wait(session.cluster, source, {groups.begin(), groups.end()});
    TRY(await_mirror(session.cluster, options.scope, from_seconds(options.max_wait_s),
                     [&](const MirrorStatus& now) { return wait.awaited(now); }));
    print(session.out, session.format, wait.offsets());
    session.conclude(fmt::format("The consumers of {} can now start here.", names_phrase("group", groups)));
    return {};
  });
}

}  // namespace moldau::cli
