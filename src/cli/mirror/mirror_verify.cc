#include <fmt/format.h>

#include <algorithm>

#include "cli/mirror/group_facts.h"
#include "cli/mirror/log_comparison.h"
#include "cli/mirror/mirror_checks.h"
#include "client/topics.h"

namespace moldau::cli {
namespace {

Result<bool> has_grown_beyond(Cluster& cluster, const ComparedLogs& logs) {
  const OffsetQuery query{logs.name.topic, logs.name.partition, kLatest};
  TRY_ASSIGN(const auto found, find_offsets(cluster, {&query, 1}));
  return found.front().known() != logs.to;
}

bool source_still_starts_before(const ComparedLogs& logs, int64_t offset) {
  const OffsetQuery query{logs.name.topic, logs.name.partition, kEarliest};
  const auto found = find_offsets(logs.source, {&query, 1});
  return found && found->front().known().value_or(offset) < offset;
}

std::optional<MirrorDifference> verify_partition(ComparedLogs logs, OffsetRange theirs, OffsetRange ours,
                                                 bool is_compacted, bool is_final) {
  const std::string subject = fmt::format("{}-{}", logs.name.topic, logs.name.partition);
  if (ours.start > theirs.start && source_still_starts_before(logs, ours.start))
    return MirrorDifference{
        subject, fmt::format("offsets {} to {} are only in the source", theirs.start, ours.start - 1)};
  logs.from = std::max(theirs.start, ours.start);
  logs.to = is_compacted ? std::min({theirs.stable, ours.stable, ours.end}) : std::min(theirs.end, ours.end);
  const auto compared = is_compacted ? compare_last_values(logs) : compare_all_records(logs);
  if (!compared) return MirrorDifference{subject, compared.error().message, true};
  if (const std::optional<std::string>& difference = *compared) {
    const bool may_be_newer = is_compacted && (has_grown_beyond(logs.source, logs) != false ||
                                               has_grown_beyond(logs.local, logs) != false);
    return MirrorDifference{subject,
                            *difference + (may_be_newer ? ", but a later record may have replaced it" : ""),
                            may_be_newer};
  }
  logs.to = theirs.end;
  if (ours.end > theirs.end && has_grown_beyond(logs.source, logs) == false)
    return MirrorDifference{subject, fmt::format("offset {} is only in the copy", theirs.end)};
  if (ours.end < theirs.end || (is_compacted && ours.stable < theirs.stable))
    return MirrorDifference{subject,
                            fmt::format("equal below offset {}; the source ends at {}",
                                        is_compacted ? ours.stable : ours.end, theirs.end),
                            !is_final};
  if (ours.start != theirs.start)
    return MirrorDifference{
        subject, fmt::format("the source starts at offset {}, and the copy at {}", theirs.start, ours.start),
        true};
  return std::nullopt;
}

Status verify_against(Session& session, Cluster& source, MirrorStatus status, bool whole) {
  TRY_ASSIGN(const auto kept, whole ? set_kept_aside(source, status) : std::vector<std::string>());
  TRY_ASSIGN(ClusterFacts theirs, read_source_facts(source, session.cluster, status));
  source.wire().pause(std::chrono::milliseconds(300));  // a running copy passes these ends meanwhile
  TRY_ASSIGN(ClusterFacts ours, read_cluster_facts(session.cluster, status));
  std::vector<MirrorDifference> differences = compare_facts(status, whole, theirs, ours);
  int64_t partitions = 0;
  status.for_each_partition(
      [&](const mirror::DescribedTopic& topic, const mirror::DescribedPartition& partition) {
        const TopicPartitionName name{std::string(topic.name), partition.partition_index};
        if (!theirs.ranges.contains(name) || !ours.ranges.contains(name)) return;
        ++partitions;
        OffsetRange copied = ours.ranges[name];
        if (partition.stop_offset >= 0) copied.end = partition.stop_offset;
        const std::string& policy = ours.configs[name.topic]["cleanup.policy"];
        const bool is_compacted =
            (policy.empty() ? theirs.configs[name.topic]["cleanup.policy"] : policy).contains("compact");
        if (auto difference =
                verify_partition({source, session.cluster, name, theirs.leaders[name], ours.leaders[name]},
                                 theirs.ranges[name], copied, is_compacted, has_stopped(topic)))
          differences.push_back(*std::move(difference));
      });
  std::ranges::stable_sort(differences, {}, &MirrorDifference::may_pass);
  const auto result_of = [](const MirrorDifference& difference) {
    return difference.may_pass ? "incomplete" : "different";
  };
  Table table{"differences", {"subject", "result", "detail"}, {}};
  for (const MirrorDifference& difference : differences)
    table.rows.push_back({difference.subject, result_of(difference), difference.text});
  Description description{
      {{"result", differences.empty() ? "equal" : result_of(differences.front())},
       {"partitions", partitions},
       {"groups", std::ssize(theirs.groups)},
       {"kept_topics", kept},
       {"groups_only_here", groups_only_here(theirs, ours)},
       {"local_groups", std::vector(status.local_groups.begin(), status.local_groups.end())}},
      {}};
  if (!differences.empty() || session.format == Format::kJson) description.tables.push_back(std::move(table));
  print(session.out, session.format, description);
  if (!differences.empty()) session.exit_code = kRefused;
  return {};
}

}  // namespace

Status verify_mirror(Session& session, const MirrorScope& scope, const std::string& source_path) {
  TRY_ASSIGN(const MirrorStatus status, mirror_status(session.cluster, scope));
  TRY(status.check_has_topics());
  return with_mirror_source(session, status, source_path, [&](Cluster& source) {
    return verify_against(session, source, status, scope.topics.empty());
  });
}

}  // namespace moldau::cli
