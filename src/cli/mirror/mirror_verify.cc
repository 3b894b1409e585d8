#include <fmt/format.h>

#include <algorithm>

#include "cli/mirror/log_comparison.h"
#include "cli/mirror/mirror_checks.h"
#include "cli/mirror/mirror_session.h"
#include "client/topics.h"
#include "operations/mirror/group_facts.h"

namespace moldau::cli {
namespace {

struct VerifiedPartition {
  TopicPartitionName name;
  OffsetRange theirs, ours;
  bool is_compacted = false, is_final = false;
  // The source's start and end once more, from after `ours`. They show whether the source has changed between the two looks.
  std::optional<int64_t> their_later_start = {}, their_later_end = {};

  // The offsets that both logs cover.
  LogFetcher::Read read_from(BrokerId leader) const {
    const int64_t to =
        is_compacted ? std::min({theirs.stable, ours.stable, ours.end}) : std::min(theirs.end, ours.end);
    return {name, leader, std::max(theirs.start, ours.start), to, is_compacted};
  }
};

std::vector<VerifiedPartition> partitions_in_both(const MirrorStatus& status, ClusterFacts& theirs,
                                                  ClusterFacts& ours) {
  std::vector<VerifiedPartition> partitions;
  status.for_each_partition(
      [&](const mirror::DescribedTopic& topic, const mirror::DescribedPartition& partition) {
        const TopicPartitionName name{std::string(topic.name), partition.partition_index};
        if (!theirs.ranges.contains(name) || !ours.ranges.contains(name)) return;
        OffsetRange copied = ours.ranges[name];
        if (partition.stop_offset >= 0) copied.end = partition.stop_offset;
        const std::string& policy = ours.configs[name.topic]["cleanup.policy"];
        const bool is_compacted =
            (policy.empty() ? theirs.configs[name.topic]["cleanup.policy"] : policy).contains("compact");
        partitions.push_back({name, theirs.ranges[name], copied, is_compacted, has_stopped(topic)});
      });
  return partitions;
}

void read_later_offsets(Cluster& source, std::vector<VerifiedPartition>& partitions, int64_t timestamp,
                        std::optional<int64_t> VerifiedPartition::*which) {
  std::vector<OffsetQuery> queries;
  queries.reserve(partitions.size());
  for (const VerifiedPartition& partition : partitions)
    queries.push_back({partition.name.topic, partition.name.partition, timestamp});
  if (queries.empty()) return;
  if (const auto found = find_offsets(source, queries))
    for (size_t i = 0; i < partitions.size(); ++i) partitions[i].*which = (*found)[i].known();
}

LogFetcher fetcher_for(Cluster& cluster, ClusterFacts& facts, std::span<const VerifiedPartition> partitions) {
  std::vector<LogFetcher::Read> reads;
  reads.reserve(partitions.size());
  for (const VerifiedPartition& partition : partitions)
    reads.push_back(partition.read_from(facts.leaders[partition.name]));
  return {cluster, std::move(reads)};
}

bool may_have_grown(LogFetcher& fetcher, size_t index) {
  const LogFetcher::Read& read = fetcher.read(index);
  const OffsetQuery query{read.name.topic, read.name.partition, kLatest};
  const auto found = find_offsets(fetcher.cluster(), {&query, 1});
  return !found || found->front().known() != read.to;
}

std::optional<MirrorDifference> verify_partition(const VerifiedPartition& partition,
                                                 const ComparedLogs& logs) {
  const OffsetRange &theirs = partition.theirs, &ours = partition.ours;
  const bool is_compacted = partition.is_compacted;
  const std::string subject = fmt::format("{}-{}", partition.name.topic, partition.name.partition);
  if (ours.start > theirs.start && partition.their_later_start.value_or(ours.start) < ours.start)
    return MirrorDifference{
        subject, fmt::format("offsets {} to {} are only in the source", theirs.start, ours.start - 1)};
  const auto compared = is_compacted ? compare_last_values(logs) : compare_all_records(logs);
  if (!compared) return MirrorDifference{subject, compared.error().message, true};
  if (const std::optional<std::string>& difference = *compared) {
    const bool may_be_newer =
        is_compacted && (may_have_grown(logs.source, logs.index) || may_have_grown(logs.local, logs.index));
    return MirrorDifference{subject,
                            *difference + (may_be_newer ? ", but a later record may have replaced it" : ""),
                            may_be_newer};
  }
  if (ours.end > theirs.end && partition.their_later_end == theirs.end)
    return MirrorDifference{subject, fmt::format("offset {} is only in the copy", theirs.end)};
  if (ours.end < theirs.end || (is_compacted && ours.stable < theirs.stable))
    return MirrorDifference{subject,
                            fmt::format("equal below offset {}; the source ends at {}",
                                        is_compacted ? ours.stable : ours.end, theirs.end),
                            !partition.is_final};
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
  if (const Status sees = check_sees_all_groups(source, status); !sees)
    differences.push_back({"groups", sees.error().message});
  std::vector<VerifiedPartition> partitions = partitions_in_both(status, theirs, ours);
  read_later_offsets(source, partitions, kEarliest, &VerifiedPartition::their_later_start);
  read_later_offsets(source, partitions, kLatest, &VerifiedPartition::their_later_end);
  LogFetcher their_logs = fetcher_for(source, theirs, partitions);
  LogFetcher our_logs = fetcher_for(session.cluster, ours, partitions);
  for (size_t i = 0; i < partitions.size(); ++i)
    if (auto difference = verify_partition(partitions[i], {their_logs, our_logs, i}))
      differences.push_back(*std::move(difference));
  std::ranges::stable_sort(differences, {}, &MirrorDifference::may_pass);
  const auto result_of = [](const MirrorDifference& difference) {
    return difference.may_pass ? "incomplete" : "different";
  };
  Table table{"differences", {"subject", "result", "detail"}, {}};
  for (const MirrorDifference& difference : differences)
    table.rows.push_back({difference.subject, result_of(difference), difference.text});
  Description description{
      {{"result", differences.empty() ? "equal" : result_of(differences.front())},
       {"partitions", std::ssize(partitions)},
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
