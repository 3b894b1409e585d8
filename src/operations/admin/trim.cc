#include "operations/admin/trim.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "metadata/topic_names.h"
#include "operations/admin/configs.h"
#include "protocol/messages/delete_records.h"
#include "protocol/messages/describe_configs.h"

namespace moldau::client {
namespace {

Result<std::vector<FoundOffset>> offsets_for_trim(Cluster& cluster, const std::string& topic,
                                                  const std::set<int32_t>& partitions, int64_t timestamp) {
  std::vector<OffsetQuery> queries;
  queries.reserve(partitions.size());
  for (const int32_t partition : partitions) queries.push_back({topic, partition, timestamp});
  TRY_ASSIGN(auto found, find_offsets(cluster, queries));
  for (size_t i = 0; i < found.size(); ++i)
    if (found[i].error != ErrorCode::kNone)
      return std::unexpected(answer_error(fmt::format("{}-{}", topic, queries[i].partition),
                                          static_cast<int16_t>(found[i].error), "nothing was deleted"));
  return found;
}

// One attempt for the partitions in `failures`. Removes those that succeed.
void send_trim(Cluster& cluster, const TopicInfo& topic, const TrimPlan& plan,
               std::map<int32_t, ErrorCode>& failures) {
  using Request = protocol::DeleteRecordsRequest;
  std::vector<Cluster::Ask<Request>> asks;
  for (const auto& [index, error] : failures) {
    const PartitionInfo* partition = topic.partition(index);
    if (!partition || !partition->has_leader() || !is_retriable(error)) continue;
    auto ask = std::ranges::find(asks, partition->leader, &Cluster::Ask<Request>::broker);
    if (ask == asks.end())
      ask = asks.insert(
          ask, {partition->leader, {.topics = {{topic.name, {}}}, .timeout_ms = cluster.timeout_ms() / 2}});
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
}

}  // namespace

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

Result<TrimPlan> plan_trim(Cluster& cluster, const TopicInfo& topic, std::set<int32_t> partitions,
                           const TrimPoint& point) {
  TRY(check_trimmable(cluster, topic.name));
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
          fmt::format("{}-{} ends at offset {}, before {}; nothing was deleted", topic.name, index, end, to));
    plan[index] = {starts[i].offset, std::max(to, starts[i].offset), end};
  }
  return plan;
}

Result<std::map<int32_t, ErrorCode>> execute_trim(Cluster& cluster, const TopicInfo& topic,
                                                  const TrimPlan& plan) {
  std::map<int32_t, ErrorCode> failures;
  for (const auto& entry : plan) failures[entry.first] = ErrorCode::kLeaderNotAvailable;
  for (Retry retry(cluster);;) {
    TRY_ASSIGN(const TopicInfo current, existing_topic(cluster, topic.name));
    if (current.id != topic.id)
      return fail(ErrorCode::kUnknownTopicId, topic.name + " was deleted and created again");
    send_trim(cluster, current, plan, failures);
    const auto passing = std::ranges::find_if(failures, [](const auto& f) { return is_retriable(f.second); });
    if (passing == failures.end() || !retry.again(passing->second)) return failures;
  }
}

}  // namespace moldau::client
