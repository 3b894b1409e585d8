#include "registry/store/store.h"

#include <fmt/format.h>

#include <algorithm>

#include "formats/codec/json_text.h"
#include "formats/serde/schema_name.h"
#include "registry/store/guid.h"

namespace moldau::registry {
namespace {

bool is_wanted(const Version& version, Deleted deleted) {
  return !version.is_deleted || deleted == Deleted::kIncluded;
}

std::optional<Uuid> guid_in(const json::Value& value) {
  return parse_guid(json::as_string(json::find(&value, "guid")).value_or(""));
}

// The entries whose key begins with `first`.
Versions versions_under(const auto& index, const auto& first, Deleted deleted) {
  Versions found;
  index.for_each_from(std::tuple(first, std::tuple<std::string_view, int32_t>()),
                      [&](const auto& key, const auto& version) {
                        if (std::get<0>(key) != first) return false;
                        if (is_wanted(*version, deleted)) found.push_back(version.get());
                        return true;
                      });
  return found;
}

}  // namespace

// ---- replay

void Store::replay(std::string_view key, std::optional<std::string_view> value, Offset offset) {
  missing_records_ += std::max<int64_t>(offset - next_offset_, 0);
  next_offset_ = offset + int64_t{1};
  if (const Status applied = apply(key, value); !applied)
    suspension_ =
        fmt::format("the record at offset {} cannot be read: {}", offset.value, applied.error().message);
}

// Redpanda's writers put the offset that they expect into the key, and only the first record with that number counts. A copy of the
// topic has other offsets, so the numbers are compared with each other.
bool Store::has_lost_race(const json::Value& key) {
  const auto sequence = json::as_integer<int64_t>(json::find(&key, "seq"));
  if (!sequence) return false;
  return std::exchange(last_sequence_, std::max(last_sequence_, *sequence)) >= *sequence;
}

Status Store::apply(std::string_view key_text, std::optional<std::string_view> value_text) {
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
    apply_tombstone(key);
    return {};
  }
  TRY_ASSIGN(const json::Value value, json::parse(*value_text, kMaxSchemaDepth));
  highest_id_ = std::max(highest_id_, json::as_integer<int32_t>(json::find(&value, "id")).value_or(0));
  if (has_lost_race(key_members)) return {};
  switch (key.type) {
    case KeyType::kSchema: return apply_version(key, value);
    case KeyType::kNoop: apply_noop(value); break;
    case KeyType::kDeleteSubject:  // Redpanda's has no version
      apply_subject_deletion(key,
                             json::as_integer<int32_t>(json::find(&value, "version")).value_or(INT32_MAX));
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

void Store::apply_tombstone(const RecordKey& key) {
  settings_.erase(key.text());
  if (key.type != KeyType::kSchema) return;
  if (const Version* known = version(key.subject, key.version, Deleted::kIncluded))
    erase(*known);
  else
    ++missing_records_;
}

Status Store::apply_version(const RecordKey& key, const json::Value& value) {
  const auto id = json::as_integer<int32_t>(json::find(&value, "id"));
  if (!id) return invalid_request("it has no id");
  TRY_ASSIGN(Schema schema, read_schema_members(value));
  Version added{.subject = key.subject,
                .number = key.version,
                .id = *id,
                .guid = guid_in(value).value_or(guid_of(schema)),
                .is_deleted = is_true(json::find(&value, "deleted"))};
  const Version* twin = first_with_id(*id);
  const bool has_same_text = twin && twin->schema->type == schema.type && twin->schema->text == schema.text &&
                             twin->schema->references == schema.references;
  schema.fingerprint = has_same_text ? twin->schema->fingerprint : fingerprint_of(schema);
  if (has_same_text && twin->schema->metadata == schema.metadata && twin->schema->rule_set == schema.rule_set)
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
void Store::apply_noop(const json::Value& value) {
  if (const auto erased = json::as_integer<int32_t>(json::find(&value, "erasedId")))
    erased_.set(*erased, guid_in(value).value_or(Uuid()));
  const auto id = json::as_integer<int32_t>(json::find(&value, "highestId"));
  if (!id) return;
  recorded_id_ = *id;
  missing_records_ = 0;
  recorded_lack_of_level_ = is_true(json::find(&value, "lacksDefaultLevel"));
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
  by_guid_.set({shared->guid, name}, shared);
  for (const Reference& target : shared->schema->references)
    by_reference_.set({Name(target.subject, target.version), name}, shared);
  const std::tuple use(shared->schema->fingerprint, shared->id);
  if (!uses_.update(use, [](int32_t& count) { ++count; })) uses_.set(use, 1);
}

void Store::erase(const Version& version) {
  const Name name(version.subject, version.number);
  const Shared kept = *versions_.find(name);  // `name` points into it
  versions_.erase(name);
  by_id_.erase(std::tuple(kept->id, name));
  by_guid_.erase(std::tuple(kept->guid, name));
  for (const Reference& target : kept->schema->references)
    by_reference_.erase(std::tuple(Name(target.subject, target.version), name));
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
  return versions_under(by_id_, id, deleted);
}

Versions Store::versions_with_guid(Uuid guid) const {
  return versions_under(by_guid_, guid, Deleted::kIncluded);
}

Versions Store::referrers_of(const Version& target, Deleted deleted) const {
  return versions_under(by_reference_, Name(target.subject, target.number), deleted);
}

std::optional<Uuid> Store::guid_of_erased(int32_t id) const {
  const Uuid* guid = erased_.find(id);
  return guid ? std::optional(*guid) : std::nullopt;
}

int32_t Store::highest_id() const {
  return static_cast<int32_t>(std::min<int64_t>(highest_id_ + missing_records_, INT32_MAX));
}

bool Store::lacks_default_level() const {
  if (recorded_id_ < 0 ? versions_.size() == 0 : !recorded_lack_of_level_) return false;
  const json::Value config = setting(KeyType::kConfig, "");
  return !json::as_string(json::find(&config, "compatibilityLevel"));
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

std::vector<std::pair<std::string, json::Value>> Store::settings(KeyType type) const {
  std::vector<std::pair<std::string, json::Value>> found;
  settings_.for_each([&](const std::string& key_text, const std::string& value) {
    auto key = read_record_key(json::parse(key_text).value_or(nullptr));
    if (key && key->type == type)
      found.emplace_back(std::move(key->subject), json::parse(value, kMaxSchemaDepth).value_or(nullptr));
  });
  return found;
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
