#include "cli/trim/trim_action.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>
#include <set>

#include "cli/times.h"
#include "client/admin/configs.h"
#include "client/topics.h"
#include "config/value.h"
#include "metadata/topic_names.h"
#include "protocol/messages/delete_records.h"
#include "protocol/messages/describe_configs.h"

namespace moldau::cli {
namespace {

struct TrimOptions {
  std::string topic, before;
  std::vector<int32_t> partitions;
  bool dry_run = false, yes = false;
};

struct TrimPoint {  // neither: the end
  std::optional<int64_t> offset = {};
  std::optional<WallMs> time = {};
};

struct PartitionTrim {
  int64_t start = 0, new_start = 0, end = 0;
};
using TrimPlan = std::map<int32_t, PartitionTrim>;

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

// So that a dry run fails too. A user who may not read the configuration gets the broker's refusal later.
Status check_trimmable(Cluster& cluster, const std::string& topic) {
  if (is_internal_topic(topic))
    return fail(ErrorCode::kInvalidTopicException, topic + " is an internal topic, and cannot be trimmed");
  protocol::DescribeConfigsRequest request;
  request.resources.push_back(
      {static_cast<int8_t>(ConfigKind::kTopic), topic, std::vector<std::string_view>{"cleanup.policy"}});
  TRY_ASSIGN(const auto reply, cluster.ask(request));
  for (const auto& result : reply->results)
    for (const auto& entry : result.configs)
      if (entry.name == "cleanup.policy" && entry.value == "compact")
        return fail(ErrorCode::kPolicyViolation,
                    topic + " has cleanup.policy=compact; only a policy with delete allows trimming");
  return {};
}

Result<std::vector<FoundOffset>> offsets_for_trim(Cluster& cluster, const std::string& topic,
                                                  const std::set<int32_t>& partitions, int64_t timestamp) {
  std::vector<OffsetQuery> queries;
  queries.reserve(partitions.size());
  for (const int32_t partition : partitions) queries.push_back({topic, partition, timestamp});
  TRY_ASSIGN(auto found, find_offsets(cluster, queries));
  for (size_t i = 0; i < found.size(); ++i)
    if (found[i].error != ErrorCode::kNone)
      return std::unexpected(answer_error(fmt::format("{}-{}", topic, queries[i].partition),
                                          static_cast<int16_t>(found[i].error),
                                          "nothing was deleted; --partition selects other partitions"));
  return found;
}

Result<TrimPlan> plan_trim(Cluster& cluster, const TrimOptions& options, const TrimPoint& point) {
  TRY_ASSIGN(const TopicInfo topic, existing_topic(cluster, options.topic));
  TRY(check_trimmable(cluster, topic.name));
  std::set<int32_t> partitions(options.partitions.begin(), options.partitions.end());
  for (const int32_t index : partitions)
    if (!topic.partition(index))
      return fail(ErrorCode::kUnknownTopicOrPartition,
                  fmt::format("{} has no partition {}", topic.name, index));
  if (partitions.empty())
    for (const PartitionInfo& partition : topic.partitions) partitions.insert(partition.index);
  TRY_ASSIGN(const auto starts, offsets_for_trim(cluster, topic.name, partitions, kEarliest));
  // Before the lookup by time: if that finds no record, all records below this end are older.
  TRY_ASSIGN(const auto ends, offsets_for_trim(cluster, topic.name, partitions, kLatest));
  std::vector<FoundOffset> by_time(partitions.size());
  if (point.time) {
    TRY_ASSIGN(by_time, offsets_for_trim(cluster, topic.name, partitions, *point.time));
  }
  TrimPlan plan;
  for (const int32_t index : partitions) {
    const size_t i = plan.size();
    const int64_t end = ends[i].offset;
    const int64_t to = point.offset.value_or(by_time[i].offset < 0 ? end : std::min(by_time[i].offset, end));
    if (to > end)
      return fail(
          ErrorCode::kOffsetOutOfRange,
          fmt::format("{}-{} ends at offset {}, before {}; nothing was deleted. `--before end` deletes "
                      "all records",
                      topic.name, index, end, to));
    plan[index] = {starts[i].offset, std::max(to, starts[i].offset), end};
  }
  return plan;
}

// One attempt for the partitions in `failures`. Removes those that succeed.
Status send_trim(Cluster& cluster, const std::string& name, const TrimPlan& plan,
                 std::map<int32_t, ErrorCode>& failures) {
  using Request = protocol::DeleteRecordsRequest;
  TRY_ASSIGN(const TopicInfo topic, existing_topic(cluster, name));
  std::vector<Cluster::Ask<Request>> asks;
  for (const auto& [index, error] : failures) {
    const PartitionInfo* partition = topic.partition(index);
    if (!partition || !partition->has_leader() || !is_retriable(error)) continue;
    auto ask = std::ranges::find(asks, partition->leader, &Cluster::Ask<Request>::broker);
    if (ask == asks.end())
      ask = asks.insert(
          ask, {partition->leader, {.topics = {{name, {}}}, .timeout_ms = cluster.timeout_ms() / 2}});
    ask->request.topics.front().partitions.push_back({index, plan.at(index).new_start});
  }
  const auto replies = cluster.ask_each(std::span(std::as_const(asks)));
  for (size_t i = 0; i < replies.size(); ++i) {
    if (!replies[i]) {
      for (const auto& partition : asks[i].request.topics.front().partitions)
        failures[partition.partition_index] = replies[i].error().code;
      continue;
    }
    for (const auto& result : replies[i]->message.topics)
      for (const auto& partition : result.partitions)
        if (const auto at = failures.find(partition.partition_index); at != failures.end())
          at->second = static_cast<ErrorCode>(partition.error_code);
  }
  std::erase_if(failures, [](const auto& entry) { return entry.second == ErrorCode::kNone; });
  return {};
}

// Reports the partitions that fail, and removes them from the plan.
Status run_trim(Session& session, const std::string& topic, TrimPlan& plan) {
  std::map<int32_t, ErrorCode> failures;
  for (const auto& entry : plan) failures[entry.first] = ErrorCode::kLeaderNotAvailable;
  for (Retry retry(session.cluster);;) {
    TRY(send_trim(session.cluster, topic, plan, failures));
    const auto passing = std::ranges::find_if(failures, [](const auto& f) { return is_retriable(f.second); });
    if (passing == failures.end() || !retry.again(passing->second)) break;
  }
  for (const auto& [index, error] : failures) {
    std::optional<std::string_view> advice;
    if (is_retriable(error)) advice = "some replicas may have deleted the records; repeat the command";
    session.failed(answer_error(fmt::format("{}-{}", topic, index), static_cast<int16_t>(error), advice));
    plan.erase(index);
  }
  return {};
}

Status trim_topic(Session& session, const TrimOptions& options) {
  TRY_ASSIGN(TrimPlan plan,
             plan_trim(session.cluster, options, *parse_trim_point(options.before, session.wall_ms())));
  if (!options.dry_run) {
    int64_t records = 0;
    for (const auto& entry : plan) records += entry.second.new_start - entry.second.start;
    if (records > 0 && session.interactive && !options.yes &&
        !session.confirm(fmt::format("Delete up to {} records of {}?", records, options.topic)))
      return fail(ErrorCode::kPolicyViolation, "cancelled; nothing was deleted");
    TRY(run_trim(session, options.topic, plan));
  }
  Table table{"partitions", {"topic", "partition", "old_start", "new_start", "end", "deleted"}, {}};
  for (const auto& [index, p] : plan)
    table.rows.push_back({options.topic, index, p.start, p.new_start, p.end, p.new_start - p.start});
  if (!table.rows.empty() || session.format == Format::kJson) print(session.out, session.format, table);
  if (options.dry_run) session.note_dry_run();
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
  app.add_flag("--dry-run", options->dry_run, "show the new start offsets and change nothing");
  app.add_flag("-y,--yes", options->yes, "delete without asking; the question is asked only at a terminal");
}

}  // namespace moldau::cli
