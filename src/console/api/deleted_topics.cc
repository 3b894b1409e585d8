#include "operations/undelete/deleted_topics.h"

#include <fmt/format.h>

#include "console/api/handlers.h"
#include "console/api/input.h"
#include "console/api/warnings.h"
#include "metadata/deleted_topics.h"

namespace moldau::console {

Result<json::Object> list_deleted_topics(const Call& call) {
  client::DeletedTopics found;
  if (all_nodes_keep_deleted_topics(call.image)) {
    TRY_ASSIGN(found, client::find_deleted_topics(call.cluster, ""));
  }
  json::Array topics;
  for (const client::DeletedTopic& topic : found.topics)
    topics.push_back(json::Object{{"name", topic.name},
                                  {"topic_id", topic.id.text()},
                                  {"deleted_ms", topic.deleted_ms},
                                  {"expires_ms", topic.expires_ms},
                                  {"partitions", topic.partitions},
                                  {"missing_partitions", topic.missing_partitions.size()},
                                  {"size_bytes", topic.size ? json::Value(*topic.size) : json::Value()}});
  Warnings warnings;
  warnings.add_unresponsive(found.unresponsive, "kept logs");
  return json::Object{
      {"topics", std::move(topics)}, {"retention_ms", found.retention_ms}, {"warnings", warnings.to_json()}};
}

Result<json::Object> undelete_topic(const Call& call) {
  TRY_ASSIGN(const Fields fields, Fields::of(call.body, {"name", "topic_id"}));
  TRY_ASSIGN(const std::string name, fields.text("name"));
  TRY_ASSIGN(const std::string id_text, fields.text("topic_id"));
  const auto id = Uuid::parse(id_text);
  if (!id || id->is_zero() || name.empty())
    return invalid_request("name and topic_id must be those of a deleted topic.");
  TRY_ASSIGN(const client::UndeletePlan plan, client::plan_undelete(call.cluster, name, *id));
  std::vector<std::string> losses;
  if (!plan.replacement.empty())
    losses.push_back(plan.replacement + "; it is deleted, and can then be undeleted in turn");
  if (!plan.loss.empty()) losses.push_back(plan.loss);
  TRY(require_consent(call, losses));
  TRY(client::undelete_topic(call.cluster, plan));
  Warnings warnings;
  if (const auto awaited = client::await_undeleted(call.cluster, plan.topic, call.cluster.short_timeout());
      !awaited.empty())
    warnings.add(fmt::format("{} of its partitions cannot be read yet.", awaited.size()));
  return warnings.done();
}

}  // namespace moldau::console
