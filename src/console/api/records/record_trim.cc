#include <fmt/format.h>

#include "console/api/handlers.h"
#include "console/api/input.h"
#include "console/api/topic_lookup.h"
#include "console/api/warnings.h"
#include "operations/admin/trim.h"

namespace moldau::console {
namespace {

// DeleteRecords takes -1 for the high watermark, which would delete records that no preview has shown.
constexpr IntegerRange kTrimValues{0, std::numeric_limits<int64_t>::max()};

Result<client::TrimPoint> read_trim_point(const Fields& body) {
  TRY_ASSIGN(const std::string before, body.text("before"));
  if (before == "end" && !body.find("value")) return client::TrimPoint{};
  if (before != "offset" && before != "time")
    return invalid_request("before must be offset or time with a value, or end without one.");
  TRY_ASSIGN(const int64_t value, body.integer("value", kTrimValues));
  return before == "time" ? client::TrimPoint{.time = value} : client::TrimPoint{.offset = value};
}

Result<client::TrimPlan> read_trim_plan(const Fields& body, const client::TopicInfo& topic) {
  TRY_ASSIGN(const auto offsets, body.array("offsets"));
  if (offsets.empty()) return invalid_request("offsets must name at least one partition.");
  client::TrimPlan plan;
  for (const json::Value& element : offsets) {
    TRY_ASSIGN(const Fields fields, Fields::of(element, {"partition", "offset"}));
    TRY_ASSIGN(const int64_t partition, fields.integer("partition"));
    TRY_ASSIGN(const int64_t offset, fields.integer("offset", kTrimValues));
    TRY(check_partition_exists(topic, partition));
    if (!plan.emplace(static_cast<int32_t>(partition), client::PartitionTrim{.new_start = offset}).second)
      return invalid_request(fmt::format("offsets has partition {} twice.", partition));
  }
  return plan;
}

Error trim_error(const std::string& topic, size_t planned, const std::map<int32_t, ErrorCode>& failures) {
  const auto [partition, code] = *failures.begin();
  if (code == ErrorCode::kTopicAuthorizationFailed) return topic_error("trim", topic, code);
  return {code,
          fmt::format(
              "{} of {} partitions were trimmed. Partition {} reported {}.{}", planned - failures.size(),
              planned, partition, error_name(code),
              is_retriable(code) ? " Some of its replicas may have deleted the records. Try again." : "")};
}

}  // namespace

Result<json::Object> preview_trim(const Call& call) {
  TRY_ASSIGN(const Fields body, Fields::of(call.body, {"before", "value", "partition"}));
  TRY_ASSIGN(const client::TrimPoint point, read_trim_point(body));
  TRY_ASSIGN(const auto partition, body.optional_integer("partition"));
  TRY_ASSIGN(const client::TopicInfo topic, topic_of_call(call));
  std::set<int32_t> chosen;
  if (partition) chosen.insert(static_cast<int32_t>(*partition));
  TRY_ASSIGN(const client::TrimPlan plan, client::plan_trim(call.cluster, topic, std::move(chosen), point));
  json::Array offsets;
  for (const auto& [index, trim] : plan)
    if (trim.new_start > trim.start)
      offsets.push_back(json::Object{{"partition", index},
                                     {"start_offset", trim.start},
                                     {"offset", trim.new_start},
                                     {"end_offset", trim.end}});
  return json::Object{{"topic_id", topic.id.text()}, {"offsets", std::move(offsets)}};
}

Result<json::Object> trim_records(const Call& call) {
  TRY_ASSIGN(const Fields body, Fields::of(call.body, {"topic_id", "offsets"}));
  TRY_ASSIGN(const std::string topic_id, body.text("topic_id"));
  TRY_ASSIGN(const client::TopicInfo topic, topic_of_call(call));
  if (topic_id != topic.id.text())
    return fail(ErrorCode::kUnknownTopicId,
                "The topic was deleted and created again since the preview, so nothing was trimmed.");
  TRY_ASSIGN(const client::TrimPlan plan, read_trim_plan(body, topic));
  TRY(client::check_trimmable(call.cluster, topic.name));
  TRY_ASSIGN(const auto failures, client::execute_trim(call.cluster, topic, plan));
  if (!failures.empty()) return std::unexpected(trim_error(topic.name, plan.size(), failures));
  return Warnings().done();
}

}  // namespace moldau::console
