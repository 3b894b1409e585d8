#include "console/api/partition_changes.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "metadata/topic_names.h"

namespace moldau::console {
namespace {

constexpr size_t kMaxNamedRanges = 20;

// Calls `take(name, fields)` for each element of the array `list`.
template <class Take>
Status for_each_listed_partition(const Fields& body, std::string_view list,
                                 std::initializer_list<std::string_view> known, const Take& take) {
  TRY_ASSIGN(const auto elements, body.array(list));
  if (elements.empty()) return invalid_request(fmt::format("{} must name at least one partition.", list));
  std::set<client::TopicPartitionName> seen;
  for (const json::Value& element : elements) {
    TRY_ASSIGN(const Fields fields, Fields::of(element, known));
    TRY_ASSIGN(std::string topic, fields.text("topic"));
    TRY(validate_topic_name(topic));
    TRY_ASSIGN(const int64_t index, fields.integer("partition"));
    const auto [name, is_new] = seen.insert({std::move(topic), static_cast<int32_t>(index)});
    if (!is_new) return invalid_request(fmt::format("{}-{} is listed twice.", name->topic, index));
    TRY(take(*name, fields));
  }
  return {};
}

// "orders-0 to orders-7, payments-2". `names` is sorted.
std::string partition_ranges(std::span<const client::TopicPartitionName> names) {
  std::vector<std::string> ranges;
  while (!names.empty() && ranges.size() < kMaxNamedRanges) {
    const client::TopicPartitionName& first = names.front();
    size_t count = 1;
    while (count < names.size() && names[count].topic == first.topic &&
           names[count].partition - 1 == names[count - 1].partition)
      ++count;
    ranges.push_back(fmt::format("{}-{}", first.topic, first.partition));
    if (count > 1) ranges.back() += fmt::format(" to {}-{}", first.topic, names[count - 1].partition);
    names = names.subspan(count);
  }
  return fmt::format("{}{}", fmt::join(ranges, ", "),
                     names.empty() ? "" : fmt::format(" and {} more", names.size()));
}

std::string commit_refusal(ErrorCode error) {
  switch (error) {
    case ErrorCode::kUnknownTopicOrPartition: return "no such partition";
    case ErrorCode::kTopicAuthorizationFailed: return "you may not read the topic";
    case ErrorCode::kGroupAuthorizationFailed: return "you need the right Read on the group";
    default: return std::string(error_name(error));
  }
}

}  // namespace

Result<std::map<client::TopicPartitionName, int64_t>> parse_new_offsets(const Fields& body) {
  std::map<client::TopicPartitionName, int64_t> offsets;
  const auto take = [&](const client::TopicPartitionName& name, const Fields& fields) -> Status {
    TRY_ASSIGN(offsets[name], fields.integer("offset", {0, std::numeric_limits<int64_t>::max()}));
    return {};
  };
  TRY(for_each_listed_partition(body, "offsets", {"topic", "topic_id", "partition", "offset"}, take));
  return offsets;
}

Result<std::vector<client::ReassignmentWish>> parse_new_reassignments(const Fields& body) {
  std::vector<client::ReassignmentWish> targets;
  const auto take = [&](const client::TopicPartitionName& name, const Fields& fields) -> Status {
    const std::string subject = fmt::format("{}-{}: replicas", name.topic, name.partition);
    for (const json::Value& id : json::elements(fields.find("replicas")))
      if (json::as_integer<int32_t>(&id).value_or(0) < 0)
        return invalid_request(subject + " has a negative id. Replace each placeholder with a broker's id.");
    TRY_ASSIGN(std::vector<int32_t> replicas, fields.ids("replicas"));
    TRY(check_broker_list(replicas, subject));
    targets.push_back({name.topic, name.partition, std::move(replicas)});
    return {};
  };
  TRY(for_each_listed_partition(body, "moves", {"topic", "partition", "replicas"}, take));
  return targets;
}

Result<std::vector<client::ReassignmentWish>> parse_cancellations(const Fields& body) {
  std::vector<client::ReassignmentWish> cancellations;
  const auto take = [&](const client::TopicPartitionName& name, const Fields&) -> Status {
    cancellations.push_back({name.topic, name.partition, std::nullopt});
    return {};
  };
  TRY(for_each_listed_partition(body, "partitions", {"topic", "partition"}, take));
  return cancellations;
}

Status check_broker_list(const std::vector<int32_t>& ids, std::string_view subject) {
  if (ids.empty()) return invalid_request(fmt::format("{} must name at least one broker.", subject));
  std::set<int32_t> seen;
  for (const int32_t id : ids)
    if (!seen.insert(id).second)
      return invalid_request(fmt::format("{} names broker {} twice.", subject, id));
  return {};
}

std::unexpected<Error> group_has_members() {
  return fail(ErrorCode::kNonEmptyGroup,
              "The group has members. Stop its consumers, and try again when the group is empty.");
}

Status commit_outcome(const std::map<client::TopicPartitionName, ErrorCode>& results) {
  std::vector<client::TopicPartitionName> changed;
  std::map<ErrorCode, std::vector<client::TopicPartitionName>> refused;
  for (const auto& [name, error] : results)
    (error == ErrorCode::kNone ? changed : refused[error]).push_back(name);
  if (refused.empty()) return {};
  if (refused.contains(ErrorCode::kNonEmptyGroup) || refused.contains(ErrorCode::kUnknownMemberId) ||
      refused.contains(ErrorCode::kRebalanceInProgress))
    return group_has_members();
  std::string message = changed.empty() ? "" : fmt::format("Changed: {}. ", partition_ranges(changed));
  for (const auto& [error, names] : refused) {
    const bool may_be_written = error == ErrorCode::kRequestTimedOut ||
                                error == ErrorCode::kCoordinatorNotAvailable ||
                                error == ErrorCode::kNotCoordinator;
    message += fmt::format("{}: {} ({}). ", may_be_written ? "Not confirmed" : "Not changed",
                           partition_ranges(names), commit_refusal(error));
  }
  message.pop_back();
  return fail(refused.begin()->first, std::move(message));
}

Result<Warnings> reassignment_outcome(std::span<const client::ReassignmentAnswer> results) {
  Warnings warnings;
  size_t refused = 0;
  for (const client::ReassignmentAnswer& result : results) {
    if (result.error == ErrorCode::kNone) continue;
    ++refused;
    warnings.add(result.message);
  }
  if (refused == 0 || refused < results.size()) return warnings;
  const std::string all = refused == 1 ? "" : fmt::format("All {} partitions were refused. ", refused);
  return fail(results.front().error, all + results.front().message);
}

}  // namespace moldau::console
