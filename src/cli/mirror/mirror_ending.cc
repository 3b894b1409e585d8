#include "cli/mirror/mirror_ending.h"

#include <fmt/format.h>

#include <utility>

#include "cli/mirror/mirror_session.h"
#include "cli/mirror/mirror_views.h"
#include "cli/mirror/source_watch.h"
#include "client/topics.h"
#include "operations/admin/configs.h"
#include "operations/mirror/group_facts.h"

namespace moldau::cli {
namespace {

using mirror::DescribedPartition;
using mirror::DescribedTopic;
using mirror::State;

Result<MirrorStatus> stop_and_wait(Session& session, const MirrorEnding& options) {
  TRY(alter_mirror(session.cluster, options.scope, "stop"));
  return await_mirror(
      session.cluster, options.scope, from_seconds(options.max_wait_s), [](const MirrorStatus& status) {
        std::string missing;
        status.for_each_partition([&](const DescribedTopic& topic, const DescribedPartition& partition) {
          if (!has_stopped(topic) && (missing.empty() || partition.stop_offset < 0))
            missing = fmt::format("{}-{} to stop, which needs a leader and min.insync.replicas", topic.name,
                                  partition.partition_index);
        });
        return missing;
      });
}

void warn_of_local_groups(Session& session, const MirrorStatus& status) {
  for (const std::string& group : status.local_groups)
    session.warn(fmt::format(
        "group {} keeps the offsets that it has in this cluster, because it has members or commits here",
        group));
}

// The policy is empty while the source's is not known for sure. A wrong guess would delete records, so the operator must choose.
void warn_of_empty_policies(Session& session, const MirrorStatus& stopped) {
  std::vector<client::ConfigResource> topics;
  topics.reserve(stopped.topics.size());
  for (const auto& [name, topic] : stopped.topics) topics.push_back({ConfigKind::kTopic, name});
  const auto described =
      describe_configs(session.cluster, topics, {std::vector<std::string_view>{"cleanup.policy"}});
  if (!described) return session.warn("cannot check cleanup.policy: " + described.error().message);
  for (size_t i = 0; i < topics.size(); ++i) {
    const auto& [error, entries] = (*described)[i];
    if (error)
      session.warn("cannot check cleanup.policy: " + error->message);
    else if (!entries.empty() && entries.front().value == "")
      session.warn(
          fmt::format("topic {0} has an empty cleanup.policy, so it keeps all records. Check its retention, "
                      "then run `moldau config alter topic {0} --set cleanup.policy=POLICY`",
                      topics[i].name));
  }
}

class Promotion {
 public:
  Promotion(Session& session, Cluster& source, const MirrorEnding& options)
      : session_(session), source_(source), options_(options) {}

  Status run() {
    TRY_ASSIGN(const MirrorStatus ready,
               await_mirror(session_.cluster, options_.scope, from_seconds(options_.max_wait_s),
                            [this](const MirrorStatus& status) { return awaited(status); }));
    warn_of_local_groups(session_, ready);
    for (const std::string& group : only_here_)
      session_.warn(fmt::format(
          "group {} has offsets here that the source does not have; it will continue from them", group));
    TRY(finish_share_groups(session_.cluster, source_, seen_));
    TRY_ASSIGN(MirrorStatus stopped, stop_and_wait(session_, options_));
    // The source may have deleted the topics that moved earlier. A repeated command checks them all.
    for (const auto& [name, topic] : ready.topics)
      if (has_stopped(topic) && !seen_.ranges.empty() && stopped.topics.erase(name) > 0)
        stopped.stopped_topics.insert(name);
    if (seen_.ranges.empty() && options_.scope.topics.empty()) TRY(set_kept_aside(source_, stopped));
    TRY(check_promotable(stopped));
    return check_afterwards(stopped);
  }

 private:
  static Status check_promotable(const MirrorStatus& status) {
    Status allowed;
    status.for_each_partition([&](const DescribedTopic& topic, const DescribedPartition& partition) {
      if (!partition.failure.empty())
        allowed = fail(
            ErrorCode::kPolicyViolation,
            fmt::format(
                "{0}-{1} has failed: {2}. Keep its records with `moldau mirror stop {3} {0}`, or follow the "
                "source with `moldau mirror recover {3} {0} --recopy`",
                topic.name, partition.partition_index, partition.failure, status.name));
      else if (topic.state == mirror::state_name(State::kPaused))
        allowed =
            fail(ErrorCode::kPolicyViolation, fmt::format("topic {} is paused. Resume it first", topic.name));
    });
    return allowed;
  }

  std::string awaited_records(const MirrorStatus& status, const ClusterFacts& local) const {
    for (const auto& [name, theirs] : seen_.ranges) {
      const OffsetRange& ours = local.ranges.at(name);
      const DescribedPartition& partition =
          status.topics.at(name.topic).partitions[static_cast<size_t>(name.partition)];
      const std::string text = fmt::format("{}-{}", name.topic, name.partition);
      if (!partition.is_connected) return fmt::format("{} to reach the source. {}", text, partition.problem);
      if (ours.end != theirs.end)
        return fmt::format("{} to end at offset {}; it ends at {}", text, theirs.end, ours.end);
      if (std::min(ours.stable, theirs.stable) < theirs.end)
        return fmt::format("the transaction from offset {} of {} to end",
                           std::min(ours.stable, theirs.stable), text);
      if (ours.start < theirs.start) return fmt::format("{} to start at offset {}", text, theirs.start);
      if (ours.start > theirs.start)  // a new leader of the source may still delete these records
        return fmt::format(
            "{0} to start at offset {1} in the source: the copy lacks offsets {2} to {3}. Delete them in the "
            "source, or run `moldau mirror recover {4} {5} --recopy`",
            text, ours.start, theirs.start, ours.start - 1, status.name, name.topic);
    }
    return {};
  }

  Result<std::string> awaited(MirrorStatus status) {
    status.set_stopped_aside();
    TRY(check_promotable(status));
    // An earlier run has begun the stop, so nothing more will be copied.
    if (status.settings.get(mirror::kMirrorState) == mirror::state_name(State::kStopped) &&
        std::ranges::all_of(status.topics, [](const auto& entry) {
          return entry.second.state == mirror::state_name(State::kStopping);
        }))
      return "";
    auto theirs = read_source_facts(source_, session_.cluster, status);
    if (!theirs) return "the source: " + theirs.error().message;
    seen_ = *std::move(theirs);
    if (std::string active = watch_.awaited_quiet(seen_); !active.empty()) return active;
    if (const Status visible = check_no_hidden_records(source_, seen_); !visible)
      return "the source: " + visible.error().message;
    if (const std::string backlog = find_share_backlog(source_, seen_); !backlog.empty())
      return backlog +
             ". The state of share groups is not copied; `moldau mirror start --exclude-groups` skips this "
             "check";
    if (std::string members = watch_.awaited_members(status, seen_); !members.empty()) return members;
    const auto ours = read_cluster_facts(session_.cluster, status);
    if (!ours) return ours.error().message;
    const auto differences = compare_facts(status, options_.scope.topics.empty(), seen_, *ours);
    only_here_ = groups_only_here(seen_, *ours);
    if (differences.empty()) return awaited_records(status, *ours);
    std::string first = differences.front().subject + ": " + differences.front().text;
    if (!differences.front().may_pass) return fail(ErrorCode::kPolicyViolation, first);
    return first;
  }

  static Result<ClusterFacts> read_again(Cluster& cluster,
                                         const std::function<Result<ClusterFacts>()>& read) {
    for (Retry retry(cluster);;) {
      auto facts = read();
      if (facts) return facts;
      if (!retry.again(facts.error()))
        return fail(facts.error().code,
                    "the topics are writable, but the last check has failed: " + facts.error().message);
    }
  }

  Status check_afterwards(const MirrorStatus& stopped) {
    const auto read_source = [&] { return read_source_facts(source_, session_.cluster, stopped); };
    const auto read_ours = [&] { return read_cluster_facts(session_.cluster, stopped); };
    TRY_ASSIGN(ClusterFacts after, read_again(source_, read_source));
    TRY_ASSIGN(const ClusterFacts ours, read_again(session_.cluster, read_ours));
    for (const MirrorDifference& difference :
         compare_facts(stopped, options_.scope.topics.empty(), after, ours))
      session_.failed({ErrorCode::kPolicyViolation, difference.subject + ": " + difference.text});
    Table table{"partitions", {"topic", "partition", "stop_offset", "source_end"}, {}};
    for (const auto& [name, range] : after.ranges) {
      const auto& partitions = stopped.topics.at(name.topic).partitions;
      const int64_t stop = name.partition < std::ssize(partitions)
                               ? partitions[static_cast<size_t>(name.partition)].stop_offset
                               : 0;
      table.rows.push_back({name.topic, name.partition, stop, range.end});
      if (stop != range.end)
        session_.failed({ErrorCode::kPolicyViolation,
                         fmt::format("{}-{} stopped at offset {}, but the source now ends at {}", name.topic,
                                     name.partition, stop, range.end)});
    }
    for (auto& [group, offsets] : after.groups) {
      std::erase_if(offsets, [&](const auto& entry) { return !seen_.ranges.contains(entry.first); });
      if (offsets != seen_.groups[group])
        session_.failed(
            {ErrorCode::kPolicyViolation,
             fmt::format("group {} has committed in the source meanwhile, so it may read records twice",
                         group)});
    }
    print(session_.out, session_.format, table);
    if (session_.exit_code == kDone)
      session_.conclude(fmt::format("Promoted {}. Clients can now write here.",
                                    count_phrase(std::ssize(stopped.topics), "topic")));
    return {};
  }

  Session& session_;
  Cluster& source_;
  const MirrorEnding& options_;
  ClusterFacts seen_;  // of the source
  std::vector<std::string> only_here_;
  SourceWatch watch_{source_};
};

bool has_stopped_earlier(const DescribedTopic& topic) {
  return has_stopped(topic) ||
         std::ranges::any_of(topic.partitions, [](const auto& p) { return p.failure == mirror::kLostStop; });
}

// Only a leader that has opened its log can report a lost stop.
bool may_hide_lost_stop(const DescribedTopic& topic) {
  return !has_stopped_earlier(topic) && std::ranges::all_of(topic.partitions, [](const auto& p) {
    return p.leader_epoch < 0 || p.high_watermark < 0;
  });
}

// In a topic that an earlier command has stopped, groups may have read local records. Only an offset beyond the end is wrong.
void drop_local_progress(Session& session, const MirrorStatus& status, ClusterFacts& facts,
                         bool (*applies)(const DescribedTopic&)) {
  std::vector<OffsetQuery> queries;
  for (const auto& [name, range] : facts.ranges)
    if (applies(status.topics.at(name.topic))) queries.push_back({name.topic, name.partition, kLatest});
  if (queries.empty() || facts.groups.empty()) return;
  std::set<BrokerId> unresponsive;
  const auto found = find_offsets_quickly(session.cluster, queries, unresponsive);
  std::map<TopicPartitionName, int64_t> ends;
  for (size_t i = 0; i < queries.size(); ++i)
    ends[{queries[i].topic, queries[i].partition}] =
        found ? (*found)[i].known().value_or(INT64_MAX) : INT64_MAX;
  if (std::ranges::any_of(ends, [](const auto& entry) { return entry.second == INT64_MAX; }))
    session.warn("cannot check the groups of some partitions that stopped earlier: their ends are unknown");
  for (auto& [group, offsets] : facts.groups)
    std::erase_if(offsets, [&](const auto& entry) {
      return ends.contains(entry.first) && entry.second <= ends.at(entry.first);
    });
}

// An unclean election here can take records away after their offsets were copied. Those groups would skip new records.
void rewind_groups(Session& session, const ClusterFacts& before, const MirrorStatus& stopped) {
  for (const auto& [group, offsets] : before.groups) {
    std::map<TopicPartitionName, int64_t> lowered;
    for (const auto& [name, offset] : offsets) {
      const auto topic = stopped.topics.find(name.topic);
      if (topic == stopped.topics.end() || name.partition >= std::ssize(topic->second.partitions)) continue;
      if (const int64_t stop = topic->second.partitions[static_cast<size_t>(name.partition)].stop_offset;
          offset > stop)
        lowered[name] = stop;
    }
    if (lowered.empty()) continue;
    session.warn(fmt::format("rewinding group {} to the stop offsets", group));
    if (const Status rewound = commit_offsets(session.cluster, group, lowered); !rewound)
      session.failed(rewound.error());
  }
}

}  // namespace

Status promote_mirror(Session& session, const MirrorEnding& options) {
  TRY_ASSIGN(const MirrorStatus status, mirror_status(session.cluster, options.scope));
  TRY(status.check_has_topics());
  return with_mirror_source(session, status, options.source, [&](Cluster& source) -> Status {
    TRY(check_sees_all_groups(source, status));
    return Promotion(session, source, options).run();
  });
}

Status stop_mirror(Session& session, const MirrorEnding& options) {
  TRY(mirror_status(session.cluster, options.scope));
  TRY(confirm_mirror_change(session, options.yes,
                            "This ends the copy for good, without the records that have not arrived yet."));
  TRY_ASSIGN(MirrorStatus before, mirror_status(session.cluster, options.scope));
  warn_of_local_groups(session, before);
  auto groups = read_group_facts(session.cluster, before);
  if (groups) drop_local_progress(session, before, *groups, has_stopped_earlier);
  TRY_ASSIGN(const MirrorStatus stopped, stop_and_wait(session, options));
  if (groups) drop_local_progress(session, before, *groups, may_hide_lost_stop);
  before.set_stopped_aside();
  groups ? rewind_groups(session, *groups, stopped)
         : session.warn("cannot check the groups: " + groups.error().message);
  warn_of_empty_policies(session, stopped);
  for (const std::string& problem : before.problems)
    session.warn("the last poll of topics and groups: " + problem);
  Table table{"partitions",
              {"topic", "partition", "stop_offset", "last_known_lag", "contact_age_ms",
               "aborted_transactions", "note"},
              {}};
  stopped.for_each_partition([&](const DescribedTopic& topic, const DescribedPartition& partition) {
    auto& earlier = before.topics[std::string(topic.name)].partitions;
    earlier.resize(topic.partitions.size());
    const DescribedPartition& last = earlier[static_cast<size_t>(partition.partition_index)];
    table.rows.push_back({topic.name, partition.partition_index, known_count(partition.stop_offset),
                          known_count(last.lag), known_count(last.contact_age_ms), partition.aborted,
                          last.failure.empty() ? last.problem : last.failure});
  });
  print(session.out, session.format, table);
  session.warn("the topics are writable. Whatever the source has from the stop offsets on is missing here");
  return {};
}

}  // namespace moldau::cli
