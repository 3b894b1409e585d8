#include "cli/schemas/topic_schemas.h"

#include <fmt/format.h>

#include "client/newest_records.h"
#include "formats/serde/schema_name.h"

namespace moldau::cli {
namespace {

struct PartSample {
  bool has_plain = false, has_schema_id = false;

  void add(const RecordView& record, registry::Part part) {
    if (!(part == registry::Part::kKey ? record.key : record.value)) return;
    (registry::read_schema_name(record, part).value_or(std::nullopt) ? has_schema_id : has_plain) = true;
  }
};

}  // namespace

Status pick_topic_schemas(const SchemaEnvironment& environment, client::Cluster& cluster,
                          const client::TopicInfo& topic, bool with_keys, SchemaOptions& options) {
  TRY_ASSIGN(const OpenSchemas schemas, open_schemas(environment, cluster, options));
  if (!schemas.serde->has_registry()) return {};
  PartSample keys, values;
  client::sample_newest_records(cluster, topic, [&](int32_t /*partition*/, const RecordView& record) {
    keys.add(record, registry::Part::kKey);
    values.add(record, registry::Part::kValue);
  });
  const auto pick = [&](std::string_view part, PartSample sample, registry::SchemaChoice& choice) -> Status {
    if (sample.has_plain && !sample.has_schema_id) return {};
    const std::string subject = fmt::format("{}-{}", topic.name, part);
    const auto found = schemas.serde->resolve({.subject = subject});
    if (found) {
      choice = *found;
      environment.warn(fmt::format(
          "each {} is encoded from JSON with the subject {}; --plain sends it as it is", part, subject));
    } else if (sample.has_schema_id && found.error().code != ErrorCode::kInvalidRequest) {
      return fail(
          found.error().code,
          fmt::format("the records of topic {} have a schema, but {}. --plain sends lines as they are",
                      topic.name, found.error().message));
    }
    return {};
  };
  if (with_keys) TRY(pick("key", keys, options.key));
  return pick("value", values, options.value);
}

}  // namespace moldau::cli
