#include "cli/group_reset.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <charconv>

#include <ostream>
#include "cli/offsets_file.h"
#include "cli/times.h"
#include "client/share_offsets.h"
#include "operations/admin/offset_reset.h"

namespace moldau::cli {
namespace {

struct ResetOptions {
  std::string group;
  std::vector<std::string> topics;
  bool all_topics = false, execute = false, share = false, yes = false, exports = false;
  bool to_earliest = false, to_latest = false, to_current = false;
  int64_t to_offset = -1, shift_by = 0;
  std::string to_datetime, by_duration, from_file;
};

// The time to go to, if it is a time.
Result<std::optional<WallMs>> wanted_time(const Session& session, const ResetOptions& options) {
  if (!options.to_datetime.empty()) {
    if (const auto time = parse_time(options.to_datetime)) return std::optional(*time);
    return fail(ErrorCode::kInvalidRequest,
                fmt::format("--to-datetime {}: must be like 2026-11-30T12:00:00.000 (UTC, unless a zone such "
                            "as +01:00 follows)",
                            options.to_datetime));
  }
  if (options.by_duration.empty()) return std::optional<WallMs>{};
  for (const auto parse : {parse_short_duration_ms, parse_duration_ms})
    if (const auto duration = parse(options.by_duration)) return std::optional(session.wall_ms() - *duration);
  return fail(
      ErrorCode::kInvalidRequest,
      fmt::format("--by-duration {}: must be like PT1H30M or P2D, or like 1h30m or 2d", options.by_duration));
}

ResetTarget target_of(const ResetOptions& options, std::optional<WallMs> time) {
  if (time) return {ResetTo::kTime, *time};
  if (options.to_earliest) return {ResetTo::kLogStart};
  if (options.to_latest) return {ResetTo::kLogEnd};
  if (options.to_offset >= 0) return {ResetTo::kOffset, options.to_offset};
  return {ResetTo::kShift, options.shift_by};  // 0 with --to-current
}

Result<std::vector<TopicPartitionName>> chosen_partitions(Cluster& cluster, const ResetOptions& options,
                                                          const GroupInfo& group, const GroupOffsets& offsets,
                                                          ResetTarget target) {
  if (options.all_topics) return partitions_to_reset(cluster, group, offsets, target);
  std::vector<TopicPartitionName> names;
  TRY_ASSIGN(const auto partitions, named_partitions(cluster, options.topics));
  for (const auto& [name, info] : partitions) names.push_back(name);
  return names;
}

Status check(const ResetOptions& options) {
  const int ways = options.to_earliest + options.to_latest + options.to_current + (options.to_offset >= 0) +
                   (options.shift_by != 0) + !options.to_datetime.empty() + !options.by_duration.empty() +
                   !options.from_file.empty();
  if (ways != 1)
    return fail(
        ErrorCode::kInvalidRequest,
        "give one of --to-earliest, --to-latest, --to-current, --to-offset, --shift-by, --to-datetime, "
        "--by-duration, --from-file");
  if (options.all_topics == !options.topics.empty() && (options.all_topics || options.from_file.empty()))
    return fail(ErrorCode::kInvalidRequest, "give either --topic or --all-topics");
  return {};
}

// Every group that a coordinator has described has a state.
bool exists(const GroupInfo& group) {
  return !group.state.empty();
}

// The creation of a group also reaches a script's log, because a mistyped id leaves the intended group as it was.
void conclude_reset(Session& session, const GroupInfo& group, bool executed, size_t changed) {
  const std::string partitions = count_phrase(static_cast<int64_t>(changed), "partition");
  if (!executed) {
    if (!exists(group) && changed > 0)
      session.warn(fmt::format("group {} does not exist, so --execute would create it", group.name));
    session.warn("dry run: nothing was changed; add --execute to commit these offsets");
  } else if (changed == 0) {
    session.conclude("Nothing was changed.");
  } else if (exists(group)) {
    session.conclude(fmt::format("Reset group {} in {}.", group.name, partitions));
  } else if (session.is_read_by_person()) {
    session.conclude(
        fmt::format("Group {} did not exist and was created, with offsets in {}.", group.name, partitions));
  } else {
    session.warn(fmt::format("group {} did not exist and was created", group.name));
  }
}

// A group that isn't there is made by the commit, as with Kafka's tool.
Result<GroupInfo> inactive_group(Cluster& cluster, const ResetOptions& options) {
  const std::string& name = options.group;
  auto group = describe_group(cluster, name);
  if (!group) {
    if (group.error().code == ErrorCode::kGroupIdNotFound)
      return GroupInfo{name, options.share ? "share" : "classic"};
    return std::unexpected(group.error());
  }
  if (options.share && !group->is_share())
    return invalid_request(fmt::format("--share: group {} is a {} group", name, group->type));
  if (!group->is_active() || (options.exports && !options.execute)) return group;
  return fail(ErrorCode::kNonEmptyGroup, fmt::format("group {} is {} with {} members; stop them first", name,
                                                     group->state, group->members.size()));
}

Result<std::vector<PlannedOffset>> plan_from_file(Session& session, const ResetOptions& options,
                                                  const GroupOffsets& offsets) {
  TRY_ASSIGN(const std::string bytes,
             session.read_file(options.from_file == "-" ? "/dev/stdin" : options.from_file));
  auto wanted = parse_offsets_file(bytes, options.group);
  if (!wanted) return invalid_request(fmt::format("{}: {}", options.from_file, wanted.error().message));
  TRY_ASSIGN(const auto only, named_partitions(session.cluster, options.topics));
  std::vector<TopicPartitionName> names;
  for (const auto& entry : *wanted)
    if (only.empty() || only.contains(entry.first)) names.push_back(entry.first);
  TRY(offsets.check_known(names));
  const ResetTarget start{ResetTo::kLogStart};
  TRY_ASSIGN(const auto found, find_offsets(session.cluster, reset_queries(names, start)));
  TRY_ASSIGN(auto plans, plan_reset(names, start, offsets.committed, found));
  for (PlannedOffset& plan : plans) {
    const int64_t given = wanted->at(plan.name);
    plan.after = std::max(plan.after, std::min(given, plan.end));
    if (plan.after != given)
      session.warn(fmt::format("{}-{}: offset {} is outside the log, so it becomes {}", plan.name.topic,
                               plan.name.partition, given, plan.after));
  }
  return plans;
}

Result<std::vector<PlannedOffset>> plan_to_target(Cluster& cluster, const ResetOptions& options,
                                                  const GroupInfo& group, const GroupOffsets& offsets,
                                                  ResetTarget target) {
  TRY_ASSIGN(const auto names, chosen_partitions(cluster, options, group, offsets, target));
  TRY(offsets.check_known(names));
  TRY_ASSIGN(const auto found, find_offsets(cluster, reset_queries(names, target)));
  return plan_reset(names, target, offsets.committed, found);
}

Status reset(Session& session, const ResetOptions& options) {
  TRY(check(options));
  TRY_ASSIGN(const auto time, wanted_time(session, options));
  TRY_ASSIGN(const GroupInfo group, inactive_group(session.cluster, options));
  if (options.all_topics && !exists(group))
    session.warn(fmt::format("group {} does not exist, so --all-topics selects nothing", group.name));
  TRY_ASSIGN(const GroupOffsets offsets, group_offsets(session.cluster, group));
  const ResetTarget target = target_of(options, time);
  TRY_ASSIGN(const auto plans, options.from_file.empty()
                                   ? plan_to_target(session.cluster, options, group, offsets, target)
                                   : plan_from_file(session, options, offsets));
  TRY(session.allow(losses_by_reset(plans, target), options.yes || !options.execute));
  std::map<TopicPartitionName, int64_t> wanted;
  Table table{"offsets", {"topic", "partition", "before", "after"}, {}};
  for (const PlannedOffset& plan : plans) {
    // Any reset makes a share group forget the records that it has accepted above its start offset.
    const bool keeps_state =
        group.is_share() && options.to_current && plan.before && *plan.before <= plan.after;
    if (!keeps_state) wanted[plan.name] = plan.after;
    table.rows.push_back(
        {plan.name.topic, plan.name.partition, Cell(plan.before), keeps_state ? *plan.before : plan.after});
  }
  const auto store = group.is_share() ? alter_share_offsets : commit_offsets;
  if (options.execute && !wanted.empty()) TRY(store(session.cluster, options.group, wanted));
  if (options.exports) {
    for (const PlannedOffset& plan : plans)
      session.out << fmt::format("{},{},{}\n", plan.name.topic, plan.name.partition, plan.after);
    return {};
  }
  print(session.out, session.format, table);
  conclude_reset(session, group, options.execute, wanted.size());
  return {};
}

}  // namespace

Result<std::map<TopicPartitionName, PartitionInfo>> named_partitions(Cluster& cluster,
                                                                     const std::vector<std::string>& texts) {
  std::map<TopicPartitionName, PartitionInfo> out;
  for (const std::string& text : texts) {
    const size_t colon = text.find(':');
    TRY_ASSIGN(const TopicInfo topic, existing_topic(cluster, text.substr(0, colon)));
    if (colon == text.npos) {
      for (const PartitionInfo& partition : topic.partitions) out[{topic.name, partition.index}] = partition;
      continue;
    }
    const char* p = text.data() + colon;
    const char* const end = text.data() + text.size();
    while (p != end) {
      int32_t index = -1;
      const auto number = std::from_chars(++p, end, index);
      p = number.ptr;
      if (number.ec != std::errc() || (p != end && *p != ','))
        return fail(ErrorCode::kInvalidRequest,
                    fmt::format("{}: must be a topic, or partitions as in orders:0,1", text));
      const PartitionInfo* partition = topic.partition(index);
      if (!partition)
        return fail(ErrorCode::kUnknownTopicOrPartition,
                    fmt::format("topic {} has no partition {}, only 0 to {}", topic.name, index,
                                topic.partitions.size() - 1));
      out[{topic.name, index}] = *partition;
    }
  }
  return out;
}

void add_reset_offsets(CommandLine& line) {
  auto options = std::make_shared<ResetOptions>();
  CLI::App& app =
      line.add("reset-offsets", "change a group's committed offsets; a dry run unless --execute is given",
               [options](Session& s) { return reset(s, *options); });
  app.add_option("GROUP", options->group, "the group id")->required();
  app.add_option("--topic", options->topics, "a topic, or partitions as in orders:0,1; may be repeated")
      ->allow_extra_args(false);
  app.add_flag("--all-topics", options->all_topics, "all partitions that the group is to read");
  app.add_flag("--to-earliest", options->to_earliest, "reset to the log start offset");
  app.add_flag("--to-latest", options->to_latest, "reset to the end offset");
  app.add_flag("--to-current", options->to_current,
               "keep the committed offset; without one, use the end offset");
  app.add_option("--to-offset", options->to_offset, "reset to this offset")->check(CLI::NonNegativeNumber);
  app.add_option("--shift-by", options->shift_by,
                 "move forward by this many offsets, or back if negative; without a committed offset, from "
                 "the end offset");
  app.add_option("--to-datetime", options->to_datetime,
                 "reset to the first record at or after a time such as 2026-11-30T12:00:00.000");
  app.add_option("--by-duration", options->by_duration,
                 "reset to the first record within a duration before now, such as 2d, 1h30m or PT1H30M")
      ->type_name("DURATION");
  app.add_option("--from-file", options->from_file,
                 "reset to the offsets of a CSV file, as --export and kafka-consumer-groups write it; - is "
                 "standard input")
      ->type_name("FILE");
  app.add_flag("--export", options->exports,
               "print the new offsets as CSV. With --to-current, this saves a group's offsets, also while it "
               "has members");
  app.add_flag("-y,--yes", options->yes,
               "do not ask if a reset by time skips unread records; a script needs this");
  app.add_flag("--share", options->share, "if the group does not exist, create a share group");
  app.add_flag("--execute", options->execute, "commit the new offsets");
}

}  // namespace moldau::cli
