// moldau mirror recover --recopy: deletes copies, so that they follow the source again.
#include <fmt/format.h>

#include <algorithm>

#include "cli/mirror/mirror_ending.h"
#include "cli/mirror/mirror_session.h"
#include "cli/mirror/mirror_views.h"
#include "client/topics.h"
#include "operations/admin/topic_changes.h"
#include "operations/mirror/cluster_facts.h"

namespace moldau::cli {
namespace {

Status check_all_partitions_online(Cluster& cluster, const std::string& name) {
  TRY_ASSIGN(const TopicInfo topic, existing_topic(cluster, name));
  std::vector<OffsetQuery> queries;
  queries.reserve(topic.partitions.size());
  for (const PartitionInfo& partition : topic.partitions) queries.push_back({name, partition.index, kLatest});
  TRY_ASSIGN(const auto ends, find_offsets(cluster, queries));
  for (const auto& end : ends)
    if (!end.known()) return fail(end.error);
  return {};
}

// One broker of the source may have old metadata, so the mirror must have missed the topic for a while too.
bool is_deleted_in_source(Cluster& source, const std::string& name, const mirror::DescribedTopic& topic) {
  if (std::ranges::none_of(topic.partitions,
                           [](const auto& p) { return p.failure == mirror::kSourceDeleted; }))
    return false;
  const auto found = named_topics(source, std::span(&name, 1));
  return found && found->size() == 1 && found->front().error == ErrorCode::kUnknownTopicOrPartition;
}

// Returns the topics that will be copied again. The source has deleted the others.
Result<std::vector<std::string>> check_recopy(Cluster& source, const MirrorStatus& status) {
  const mirror::NameFilter filter = status.settings.topics();
  std::vector<std::string> returning;
  for (const auto& [name, topic] : status.topics) {
    if (topic.state != mirror::state_name(mirror::State::kMirroring) || !status.settings.adds_topics() ||
        !filter.matches(name))
      return fail(
          ErrorCode::kPolicyViolation,
          fmt::format("topic {0} would not be copied again: it is paused, stopped or outside of the filter. "
                      "`moldau topic delete {0}` drops it",
                      name));
    if (std::ranges::any_of(topic.partitions, [](const auto& p) {
          return p.failure == mirror::kLostStop || p.leader_epoch < 0;
        }))
      return fail(
          ErrorCode::kPolicyViolation,
          fmt::format("topic {} may have records that were written here; see `moldau mirror describe`",
                      name));
    if (is_deleted_in_source(source, name, topic)) continue;
    if (const Status found = check_all_partitions_online(source, name); !found)
      return fail(found.error().code,
                  fmt::format("cannot read all of topic {} in the source ({}), so this may be its only copy",
                              name, error_name(found.error().code)));
    returning.push_back(name);
  }
  return returning;
}

Status delete_copies(Cluster& cluster, const MirrorStatus& status) {
  std::vector<std::pair<std::string, Uuid>> copies;
  copies.reserve(status.topics.size());
  for (const auto& [name, topic] : status.topics) copies.emplace_back(name, topic.topic_id);
  TRY_ASSIGN(const auto outcomes, delete_topics(cluster, copies));
  for (const TopicOutcome& result : outcomes)
    if (result.error_code != 0)
      return std::unexpected(answer_error(result.name, result.error_code, result.error_message));
  return {};
}

}  // namespace

Status recopy_topics(Session& session, const MirrorEnding& options) {
  if (options.scope.topics.empty()) return invalid_request("--recopy needs the names of the topics");
  TRY(confirm_mirror_change(session, options.yes,
                            "This deletes the copies here, also the records that the source no longer has."));
  TRY_ASSIGN(const MirrorStatus before, mirror_status(session.cluster, options.scope));
  MirrorScope returning{options.scope.name, {}};
  TRY(with_mirror_source(session, before, options.source, [&](Cluster& source) -> Status {
    TRY_ASSIGN(returning.topics, check_recopy(source, before));
    return {};
  }));
  TRY(delete_copies(session.cluster, before));
  const auto awaited = [&](const MirrorStatus& now) -> std::string {
    for (const auto& [name, topic] : before.topics)
      if (now.topics.contains(name) && now.topics.at(name).topic_id == topic.topic_id)
        return "the deletion of topic " + name;
    return {};
  };
  TRY_ASSIGN(const MirrorStatus after,
             await_mirror(session.cluster, returning, session.cluster.timeout(), awaited));
  print_mirror(session, after, false);
  for (const auto& [name, topic] : before.topics)
    if (!after.topics.contains(name))
      session.conclude(fmt::format("Deleted topic {}, as the source has.", name));
  if (!returning.topics.empty())
    session.conclude(fmt::format("Mirror {} copies {} again from the beginning.", returning.name,
                                 names_phrase("topic", returning.topics)));
  return {};
}

}  // namespace moldau::cli
