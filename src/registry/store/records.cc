#include "registry/store/records.h"

#include <algorithm>

#include "formats/serde/schema_name.h"
#include "registry/store/guid.h"

namespace moldau::registry {
namespace {

// In the order of KeyType.
constexpr std::string_view kKeyTypeNames[] = {"SCHEMA", "DELETE_SUBJECT", "CLEAR_SUBJECT",
                                              "CONFIG", "MODE",           "NOOP"};

}  // namespace

std::string RecordKey::text() const {
  json::Object key{{"keytype", kKeyTypeNames[static_cast<size_t>(type)]}};
  if (type != KeyType::kNoop) key["subject"] = subject.empty() ? json::Value() : json::Value(subject);
  if (type == KeyType::kSchema) key["version"] = version;
  key["magic"] = type == KeyType::kSchema ? 1 : 0;
  return json::serialize(key);
}

Result<RecordKey> read_record_key(const json::Value& key) {
  const auto name = json::as_string(json::find(&key, "keytype"));
  if (!name) return invalid_request("its key has no keytype");
  RecordKey read{static_cast<KeyType>(std::ranges::find(kKeyTypeNames, *name) - std::begin(kKeyTypeNames)),
                 std::string(json::as_string(json::find(&key, "subject")).value_or("")),
                 json::as_integer<int32_t>(json::find(&key, "version")).value_or(0)};
  if (read.type == KeyType::kSchema && (read.subject.empty() || read.version < 1))
    return invalid_request("its key lacks a subject or a version");
  return read;
}

CoordinatorRecord version_record(const Version& version) {
  json::Object value{{"subject", version.subject}, {"version", version.number}, {"id", version.id}};
  if (version.guid != guid_of(*version.schema)) value["guid"] = guid_text(version.guid);
  write_schema_members(*version.schema, value);
  value["deleted"] = version.is_deleted;
  return {RecordKey{KeyType::kSchema, version.subject, version.number}.text(), json::serialize(value)};
}

CoordinatorRecord subject_deletion_record(const std::string& subject, int32_t last_version) {
  return {RecordKey{KeyType::kDeleteSubject, subject}.text(),
          json::serialize(json::Object{{"subject", subject}, {"version", last_version}})};
}

CoordinatorRecord erased_id_record(int32_t id, Uuid guid) {
  return {json::serialize(json::Object{{"keytype", "NOOP"}, {"magic", 0}, {"erasedId", id}}),
          json::serialize(json::Object{{"erasedId", id}, {"guid", guid_text(guid)}})};
}

CoordinatorRecord summary_record(const Summary& summary) {
  json::Object value{{"highestId", summary.highest_id}};
  if (!summary.suspension.empty()) value["suspension"] = summary.suspension;
  if (summary.lacks_default_level) value["lacksDefaultLevel"] = true;
  return {RecordKey{KeyType::kNoop}.text(), json::serialize(value)};
}

}  // namespace moldau::registry
