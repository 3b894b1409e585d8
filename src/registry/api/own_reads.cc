// The reads below /moldau, for `moldau schema export` and for the brokers themselves.
#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "base/quote.h"
#include "formats/serde/schema_name.h"
#include "registry/api/handlers.h"

namespace moldau::registry {
namespace {

constexpr size_t kPageBytes = 1 << 20;
constexpr size_t kBytesPerVersion = 200;
// Without their effect, requests would name other subjects, and new versions would get other verdicts or lack their rules.
constexpr std::string_view kUnsupportedSettings[] = {
    "alias",          "compatibilityGroup", "defaultMetadata",
    "defaultRuleSet", "overrideMetadata",   "overrideRuleSet"};

json::Array exported_configs(const ApiCall& call) {
  json::Array configs;
  for (const auto& [subject, stored] : call.store.settings(KeyType::kConfig))
    if (!subject.empty() && call.permissions.may_read(subject))
      configs.push_back(json::Object{{"config", own_config(stored)}, {"subject", subject}});
  return configs;
}

}  // namespace

// The versions behind `subject` and `version`. The last page has no versions, but the subjects' settings.
Handled export_page(ApiCall& call) {
  TRY(call.require_read_of_all());
  std::tuple<std::string_view, int32_t> after{call.parameter("subject"), 0};
  if (!absl::SimpleAtoi(std::string(call.parameter("version")), &std::get<1>(after))) after = {};
  json::Array versions;
  size_t bytes = 0;
  for (const Version* each : call.store.versions_with_prefix("", Deleted::kIncluded)) {
    if (std::tuple<std::string_view, int32_t>(each->subject, each->number) <= after) continue;
    versions.push_back(describe_version(*each));
    bytes += kBytesPerVersion + each->schema->text.size() + each->schema->metadata.size() +
             each->schema->rule_set.size();
    if (bytes >= kPageBytes) break;
  }
  if (versions.empty())
    return json::Object{{"configs", exported_configs(call)}, {"highestId", call.store.highest_id()}};
  return json::Object{{"versions", std::move(versions)}};
}

// All that a broker needs to check the records that name this id or GUID.
Handled describe_for_validation(ApiCall& call) {
  TRY(call.require_administrator());
  int32_t id = 0;
  const std::optional<Uuid> guid = parse_guid(call.number);
  const Versions found =
      guid ? call.store.versions_with_guid(*guid)
           : call.store.versions_with_id(absl::SimpleAtoi(call.number, &id) ? id : 0, Deleted::kIncluded);
  if (found.empty()) return refuse(Code::kNoSchema, "Schema not found");
  const Schema& schema = *found.front()->schema;
  json::Array subjects, references;
  for (const Version* each : found)
    if (each->schema->fingerprint == schema.fingerprint) subjects.emplace_back(each->subject);
  for (const SchemaText& reference : source_of(call.store, schema).value_or(SchemaSource()).references)
    references.push_back(json::Object{{"name", reference.name}, {"schema", reference.text}});
  json::Object described;
  write_schema_members(schema, described);
  return json::Object{{"root", std::move(described)},
                      {"references", std::move(references)},
                      {"subjects", std::move(subjects)}};
}

Handled check_takeover(ApiCall& call) {
  TRY(call.require_administrator());
  if (call.store.has_contexts())
    return refuse(Code::kIncompatible,
                  "_schemas has schemas in contexts, which this registry does not support. Delete them "
                  "permanently in the old registry, or keep that one.");
  for (const auto& [subject, stored] : call.store.settings(KeyType::kConfig)) {
    const json::Object config = own_config(stored);
    for (const std::string_view name : kUnsupportedSettings)
      if (const json::Value* value = config.if_contains(name);
          value && *value != "" && *value != json::Object())
        return refuse(
            Code::kIncompatible,
            fmt::format("{} has the setting {}, which this registry does not support. Remove it in the old "
                        "registry, or keep that one.",
                        subject.empty() ? "The old registry" : "The subject " + quote(subject), name));
  }
  return json::Object();
}

}  // namespace moldau::registry
