#include "controller/admin/schemas_topic_rules.h"

#include <fmt/format.h>

#include "config/resolution.h"
#include "config/value.h"
#include "controller/configs/topic_configs.h"
#include "controller/configs/validation_keys.h"
#include "metadata/schemas_topic.h"
#include "mirror/topic_mark.h"
#include "protocol/metadata/config_record.h"

namespace moldau {
namespace {

Status check_schemas_topic(const ControllerView& view) {
  const TopicImage* topic = view.image.topic(kSchemasTopic);
  if (!topic)
    return invalid_request(
        "The topic _schemas does not exist. Set moldau.schema.registry.listener on the brokers instead.");
  if (topic->partitions.size() != 1)
    return invalid_request(
        fmt::format("The topic _schemas has {} partitions, but a schema registry needs exactly one.",
                    topic->partitions.size()));
  if (const auto mark = mirror::TopicMark::read(view.image, kSchemasTopic);
      mark && mark->state != mirror::State::kStopped)
    return invalid_request(
        fmt::format("The mirror {} still copies _schemas. Promote the topic first.", mark->mirror));
  const std::string* own = view.image.config(ConfigType::kTopic, kSchemasTopic, "cleanup.policy");
  const std::string policy = own ? *own
                                 : config::broker_value(*config::find_broker_key("log.cleanup.policy"),
                                                        broker_values(view.image, view.options))
                                       .value_or("");
  if (config::trim(policy) != "compact")
    return invalid_request(
        "Retention may have deleted schemas from _schemas. If it has not, run `moldau config alter topic "
        "_schemas --set "
        "cleanup.policy=compact`.");
  return {};
}

}  // namespace

Status plan_schemas_takeover(const ControllerView& view, RecordBuffer& records) {
  if (is_registry_on(view.image)) return {};
  TRY(check_schemas_topic(view));
  for (const auto& [key, value] : kSchemasTopicConfigs)
    records.add(protocol::ConfigRecord{.resource_type = static_cast<int8_t>(ConfigType::kTopic),
                                       .resource_name = kSchemasTopic,
                                       .name = key,
                                       .value = value},
                0);
  return {};
}

Status check_schemas_configs(const ClusterImage& image, std::string_view topic,
                             const config::Properties& after) {
  if (!is_owned_by_registry(image, topic)) return check_validation_keys(image, after);
  for (const auto& [key, value] : kSchemasTopicConfigs)
    if (const auto found = after.find(key); found == after.end() || found->second != value)
      return invalid_config(
          fmt::format("The built-in schema registry needs {}={} for _schemas.", key, value));
  return {};
}

}  // namespace moldau
