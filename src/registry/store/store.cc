#include "registry/store/store.h"
#include "formats/codec/json_text.h"

#include <fmt/format.h>

#include <algorithm>

namespace moldau::registry {
namespace {

bool is_wanted(const Version& version, Deleted deleted) {
  return !version.is_deleted || deleted == Deleted::kIncluded;
}

// Redpanda's writers put the offset that they expect into the key. A record at another offset has lost a race, and does not count.
bool has_lost_race(const json::Value& key, Offset offset) {
  return json::as_integer<int64_t>(json::find(&key, "seq")).value_or(offset.value) != offset.value;
}

}  // namespace

// ---- replay

void Store::replay(std::string_view key, std::optional<std::string_view> value, Offset offset) {
  if (const Status applied = apply(key, value, offset); !applied)
    suspension_ =
        fmt::format("the record at offset {} cannot be read: {}", offset.value, applied.error().message);
}

Status Store::apply(std::string_view key_text, std::optional<std::string_view> value_text, Offset offset) {
  TRY_ASSIGN(const json::Value key_members, json::parse(key_text));
  TRY_ASSIGN(const RecordKey key, read_record_key(key_members));
  if (key.type == KeyType::kOther) return {};
  if (value_text == "" || value_text == "null") value_text.reset();
  if (key.subject.starts_with(":.")) {
    if (key.type == KeyType::kSchema && value_text) context_keys_.set(key.text(), true);
    if (!value_text) context_keys_.erase(key.text());
    return {};
  }
  note_spelling(key, key_text, !value_text);
  if (!value_text) {
    settings_.erase(key.text());
    const Version* known =
        key.type == KeyType::kSchema ? version(key.subject, key.version, Deleted::kIncluded) : nullptr;
    if (known) erase(*known);
    return {};
  }
  if (has_lost_race(key_members, offset)) return {};
  TRY_ASSIGN(const json::Value value, json::parse(*value_text, kMaxSchemaDepth));
  switch (key.type) {
    case KeyType::kSchema: return apply_version(key, value);
    case KeyType::kNoop: apply_highest_id(value); break;
    case KeyType::kDeleteSubject:
      apply_subject_deletion(key, json::as_integer<int32_t>(json::find(&value, "version")).value_or(0));
      break;
    case KeyType::kClearSubject:
      for (const Version* each : key.subject.empty() ? versions_with_prefix("", Deleted::kIncluded)
                                                     : versions_of(key.subject, Deleted::kIncluded))
        if (each->is_deleted) erase(*each);
      break;
    default: settings_.set(key.text(), std::string(*value_text));
  }
  return {};
}

Status Store::apply_version(const RecordKey& key, const json::Value& value) {
  const auto id = json::as_integer<int32_t>(json::find(&value, "id"));
  if (!id) return invalid_request("it has no id");
  highest_id_ = std::max(highest_id_, *id);
  TRY_ASSIGN(Schema schema, read_schema_members(value));
  Version added{.subject = key.subject,
                .number = key.version,
                .id = *id,
                .guid = std::string(json::as_string(json::find(&value, "guid")).value_or("")),
                .is_deleted = is_true(json::find(&value, "deleted"))};
  const Version* twin = first_with_id(*id);
  const bool has_same_text = twin && twin->schema->type == schema.type && twin->schema->text == schema.text &&
                             twin->schema->references == schema.references;
  schema.fingerprint = has_same_text ? twin->schema->fingerprint : fingerprint_of(schema);
  if (has_same_text && twin->schema->is_same_as(schema))
    added.schema = twin->schema;
  else
    added.schema = std::make_shared<Schema>(std::move(schema));
  put(std::move(added));
  return {};
}

void Store::apply_subject_deletion(const RecordKey& key, int32_t last_version) {
  for (const Version* each : versions_of(key.subject, Deleted::kLeftOut)) {
    if (each->number > last_version) break;
    Version deleted = *each;
    deleted.is_deleted = true;
    put(std::move(deleted));
  }
}

// While the store is suspended, only the operator's command writes this record. So it also accepts the unreadable records before it.
void Store::apply_highest_id(const json::Value& value) {
  const auto id = json::as_integer<int32_t>(json::find(&value, "highestId"));
  if (!id) return;
  recorded_id_ = *id;
  highest_id_ = std::max(highest_id_, *id);
  suspension_ = json::as_string(json::find(&value, "suspension")).value_or("");
}

void Store::note_spelling(const RecordKey& key, std::string_view spelling, bool is_tombstone) {
  if (key.type != KeyType::kSchema && key.type != KeyType::kConfig && key.type != KeyType::kMode) return;
  std::tuple entry(key.text(), std::string(spelling));
  if (is_tombstone)
    spellings_.erase(entry);
  else if (std::get<0>(entry) != spelling)
    spellings_.set(std::move(entry), true);
}

void Store::put(Version version) {
  if (const Version* replaced = this->version(version.subject, version.number, Deleted::kIncluded))
    erase(*replaced);
  const auto shared = std::make_shared<const Version>(std::move(version));
  const Name name(shared->subject, shared->number);
  versions_.set(name, shared);
  by_id_.set({shared->id, name}, shared);
  const std::tuple use(shared->schema->fingerprint, shared->id);
  if (!uses_.update(use, [](int32_t& count) { ++count; })) uses_.set(use, 1);
}

void Store::erase(const Version& version) {
  const Name name(version.subject, version.number);
  const Shared kept = *versions_.find(name);  // `name` points into it
  versions_.erase(name);
  by_id_.erase(std::tuple(kept->id, name));
  const std::tuple use(kept->schema->fingerprint, kept->id);
  uses_.update_existing(use, [](int32_t& count) { --count; });
  if (*uses_.find(use) == 0) uses_.erase(use);
}

// ---- reading

const Version* Store::version(std::string_view subject, int32_t number, Deleted deleted) const {
  const Shared* found = versions_.find(Name(subject, number));
  return found && is_wanted(**found, deleted) ? found->get() : nullptr;
}

Versions Store::versions_of(std::string_view subject, Deleted deleted) const {
  Versions found;
  versions_.for_each_from(Name(subject, 0), [&](const Name& /*name*/, const Shared& version) {
    if (version->subject != subject) return false;
    if (is_wanted(*version, deleted)) found.push_back(version.get());
    return true;
  });
  return found;
}

Versions Store::versions_with_prefix(std::string_view subject_prefix, Deleted deleted) const {
  Versions found;
  versions_.for_each_from(Name(subject_prefix, 0), [&](const Name& /*name*/, const Shared& version) {
    if (!version->subject.starts_with(subject_prefix)) return false;
    if (is_wanted(*version, deleted)) found.push_back(version.get());
    return true;
  });
  return found;
}

Versions Store::versions_with_id(int32_t id, Deleted deleted) const {
  Versions found;
  by_id_.for_each_from(std::tuple(id, Name()), [&](const auto& /*key*/, const Shared& version) {
    if (version->id != id) return false;
    if (is_wanted(*version, deleted)) found.push_back(version.get());
    return true;
  });
  return found;
}

const Version* Store::first_with_id(int32_t id) const {
  const Version* first = nullptr;
  by_id_.for_each_from(std::tuple(id, Name()), [&](const auto& /*key*/, const Shared& version) {
    if (version->id == id) first = version.get();
    return false;
  });
  return first;
}

std::vector<int32_t> Store::ids_with(const Fingerprint& fingerprint) const {
  std::vector<int32_t> ids;
  uses_.for_each_from(std::tuple(fingerprint, INT32_MIN), [&](const auto& use, int32_t /*count*/) {
    if (std::get<0>(use) != fingerprint) return false;
    ids.push_back(std::get<1>(use));
    return true;
  });
  return ids;
}

bool Store::is_ambiguous(int32_t id) const {
  const Versions users = versions_with_id(id, Deleted::kIncluded);
  return std::ranges::any_of(users, [&](const Version* each) {
    return each->schema->fingerprint != users.front()->schema->fingerprint;
  });
}

json::Value Store::setting(KeyType type, std::string_view subject) const {
  const std::string* stored = settings_.find(RecordKey{type, std::string(subject)}.text());
  return stored ? json::parse(*stored, kMaxSchemaDepth).value_or(nullptr) : nullptr;
}

std::vector<CoordinatorRecord> Store::tombstones(const RecordKey& key) const {
  const std::string own = key.text();
  std::vector<CoordinatorRecord> records{{own, std::nullopt}};
  spellings_.for_each_from(std::tuple(own, std::string()), [&](const auto& entry, bool /*unused*/) {
    if (std::get<0>(entry) != own) return false;
    records.push_back({std::get<1>(entry), std::nullopt});
    return true;
  });
  return records;
}

}  // namespace moldau::registry
