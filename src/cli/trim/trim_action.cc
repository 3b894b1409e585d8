#include "cli/trim/trim_action.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>

#include "cli/times.h"
#include "config/value.h"
#include "operations/admin/replica_usage.h"
#include "operations/admin/trim.h"

namespace moldau::cli {
namespace {

struct TrimOptions {
  std::string topic, before;
  std::vector<int32_t> partitions;
  bool dry_run = false, yes = false;
};

// A plain number is always an offset, so that a mistyped one cannot become a time.
std::optional<TrimPoint> parse_trim_point(std::string_view text, WallMs now) {
  if (text == "end" || text == "latest") return TrimPoint{};
  if (const auto offset = config::parse_integer(text))
    return *offset < 0 ? std::nullopt : std::optional(TrimPoint{.offset = offset});
  std::optional<WallMs> time;
  if (!text.starts_with('-'))
    time = parse_time(text.starts_with('@') ? text.substr(1) : text);
  else if (const auto age = parse_short_duration_ms(text.substr(1)))
    time = now - *age;
  if (!time) return std::nullopt;
  return TrimPoint{.time = std::max<WallMs>(*time, 0)};  // ListOffsets gives negative times other meanings
}

Result<TrimPlan> plan_with_advice(Session& session, const TopicInfo& topic, const TrimOptions& options) {
  auto plan = plan_trim(session.cluster, topic, {options.partitions.begin(), options.partitions.end()},
                        *parse_trim_point(options.before, session.wall_ms()));
  if (plan) return plan;
  if (plan.error().code == ErrorCode::kOffsetOutOfRange)
    plan.error().message += ". `--before end` deletes all records";
  if (plan.error().code == ErrorCode::kLeaderNotAvailable)
    plan.error().message += "; --partition selects other partitions";
  return plan;
}

// Reports the partitions that fail, and removes them from the plan.
Status run_trim(Session& session, const TopicInfo& topic, TrimPlan& plan) {
  TRY_ASSIGN(const auto failures, execute_trim(session.cluster, topic, plan));
  for (const auto& [index, error] : failures) {
    std::optional<std::string_view> advice;
    if (is_retriable(error)) advice = "some replicas may have deleted the records; repeat the command";
    session.failed(
        answer_error(fmt::format("{}-{}", topic.name, index), static_cast<int16_t>(error), advice));
    plan.erase(index);
  }
  return {};
}

// By partition, over all its replicas. Warns if records would go and no space would.
std::map<int32_t, std::optional<int64_t>> freed_bytes(Session& session, const TopicInfo& topic,
                                                      const TrimPlan& plan) {
  protocol::DescribeLogDirsRequest request;
  auto& wanted = request.topics.emplace().emplace_back();
  wanted.topic = topic.name;
  for (const auto& [index, p] : plan) {
    wanted.partitions.push_back(index);
    request.trims.push_back({topic.name, index, p.new_start});
  }
  const ReplicaUsage usage = read_replica_usage(session.cluster, session.cluster.short_timeout(), request);
  std::map<int32_t, std::optional<int64_t>> freed;
  bool deletes = false, may_free = false;
  for (const auto& [index, p] : plan) {
    freed[index] = usage.sum(topic.name, {topic.partition(index), 1}, &ReplicaUsage::Replica::trimmed_bytes);
    deletes |= p.new_start > p.start;
    may_free |= freed[index] != 0;
  }
  if (deletes && !may_free)
    session.warn(
        "this trim frees no space on the brokers' disks yet, because only whole, closed segments are "
        "deleted");
  return freed;
}

int64_t trimmed_offsets(const TrimPlan& plan) {
  int64_t offsets = 0;
  for (const auto& entry : plan) offsets += entry.second.new_start - entry.second.start;
  return offsets;
}

Status trim_topic(Session& session, const TrimOptions& options) {
  TRY_ASSIGN(const TopicInfo topic, existing_topic(session.cluster, options.topic));
  TRY_ASSIGN(TrimPlan plan, plan_with_advice(session, topic, options));
  const bool previews = options.dry_run || (session.interactive && !options.yes);
  auto freed = previews ? freed_bytes(session, topic, plan) : std::map<int32_t, std::optional<int64_t>>();
  if (!options.dry_run) {
    const int64_t records = trimmed_offsets(plan);
    if (records > 0 && session.interactive && !options.yes &&
        !session.confirm(fmt::format("Delete up to {} records of {}?", records, options.topic)))
      return fail(ErrorCode::kPolicyViolation, "cancelled; nothing was deleted");
    TRY(run_trim(session, topic, plan));
  }
  Table table{"partitions", {"topic", "partition", "old_start", "new_start", "end", "deleted"}, {}};
  if (options.dry_run) table.columns.emplace_back("freed_bytes");
  for (const auto& [index, p] : plan) {
    table.rows.push_back({options.topic, index, p.start, p.new_start, p.end, p.new_start - p.start});
    if (options.dry_run) table.rows.back().push_back(size_cell(freed[index]));
  }
  if (options.dry_run) {
    if (!table.rows.empty() || session.format == Format::kJson) print(session.out, session.format, table);
    session.note_dry_run();
    return {};
  }
  const int64_t deleted = trimmed_offsets(plan);
  session.conclude(
      deleted == 0
          ? fmt::format("Nothing was deleted: topic {} has no record before that point.", options.topic)
          : fmt::format("Deleted up to {} of topic {}.", count_phrase(deleted, "record"), options.topic),
      table);
  return {};
}

}  // namespace

void add_trim_action(CommandLine& line) {
  auto options = std::make_shared<TrimOptions>();
  CLI::App& app = line.add("trim", "delete the records of a topic before an offset or a time",
                           [options](Session& s) { return trim_topic(s, *options); });
  const std::string forms =
      "an offset, an age such as -7d, a time such as 2026-11-30T12:00 or @1764504000000, or end";
  app.add_option("TOPIC", options->topic, "the topic's name")->required();
  app.add_option("--before", options->before, "the first record that stays: " + forms)
      ->required()
      ->check([forms](const std::string& text) {
        return parse_trim_point(text, 0) ? std::string() : "must be " + forms;
      });
  app.add_option("-p,--partition", options->partitions, "only these partitions, as in 0,3")
      ->delimiter(',')
      ->allow_extra_args(false);
  app.add_flag("--dry-run", options->dry_run,
               "show the new start offsets and the freed bytes, and change nothing");
  app.add_flag("-y,--yes", options->yes, "delete without asking; the question is asked only at a terminal");
}

}  // namespace moldau::cli
