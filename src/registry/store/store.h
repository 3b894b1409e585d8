// Store: the registry's subjects, ids and settings, as the records of _schemas make them. Only replay() changes it.
// A copy costs a few pointers, and another thread may read it.
//
// Invariants
//   IdsOnlyRise     highest_id() is at least every id that a record has named, also one that compaction has removed since
//   CompactionSafe  replaying only the last record of each key gives the same state
#pragma once
#include <functional>
#include <tuple>

#include "base/ids.h"
#include "base/persistent_map.h"
#include "registry/store/records.h"

namespace moldau::registry {

enum class Deleted { kLeftOut, kIncluded };    // softly deleted versions
using Versions = std::vector<const Version*>;  // valid while the store is unchanged

class Store {
 public:
  // A record that cannot be read suspends the store, because it may have named an id.
  void replay(std::string_view key, std::optional<std::string_view> value, Offset offset);
  void replay_next(const CoordinatorRecord& record) { replay(record.key, record.value, next_offset_); }

  const Version* version(std::string_view subject, int32_t number, Deleted deleted) const;
  Versions versions_of(std::string_view subject, Deleted deleted) const;  // by number
  Versions versions_with_id(int32_t id, Deleted deleted) const;           // by subject and number
  const Version* first_with_id(int32_t id) const;                         // of those, deleted or not
  Versions versions_with_prefix(std::string_view subject_prefix, Deleted deleted) const;  // likewise
  Versions versions_with_guid(Uuid guid) const;                                           // deleted or not
  Versions referrers_of(const Version& target, Deleted deleted) const;
  std::optional<Uuid> guid_of_erased(int32_t id) const;  // of a schema that was deleted permanently
  std::vector<int32_t> ids_with(const Fingerprint& fingerprint) const;
  // Another registry has given this id to different schemas.
  bool is_ambiguous(int32_t id) const;
  // The stored JSON object of kConfig or kMode, or null. An empty subject means the global one.
  json::Value setting(KeyType type, std::string_view subject) const;
  std::vector<std::pair<std::string, json::Value>> settings(KeyType type) const;  // all, with their subjects

  size_t version_count() const { return versions_.size(); }
  // Another registry keeps no trace of an id that was deleted permanently. So each record that is gone counts as one.
  int32_t highest_id() const;
  bool has_recorded_highest_id() const { return recorded_id_ >= highest_id(); }
  // Confluent's registry has its default level in a file, so a topic that was taken over may not say it.
  bool lacks_default_level() const;
  Summary summary() const { return {highest_id(), suspension_, lacks_default_level()}; }
  const std::string& suspension() const { return suspension_; }  // why no id may be given out; or empty
  bool has_contexts() const { return !context_keys_.empty(); }

  // One for each spelling of the key that the log has, since compaction would keep a record with another spelling.
  std::vector<CoordinatorRecord> tombstones(const RecordKey& key) const;

 private:
  using Shared = std::shared_ptr<const Version>;
  using Name = std::tuple<std::string_view, int32_t>;  // points into the entry's version

  Status apply(std::string_view key_text, std::optional<std::string_view> value_text);
  void apply_tombstone(const RecordKey& key);
  Status apply_version(const RecordKey& key, const json::Value& value);
  void apply_subject_deletion(const RecordKey& key, int32_t last_version);
  void apply_noop(const json::Value& value);
  bool has_lost_race(const json::Value& key);
  void note_spelling(const RecordKey& key, std::string_view spelling, bool is_tombstone);
  void put(Version version);
  void erase(const Version& version);

  PersistentMap<Name, Shared> versions_;
  PersistentMap<std::tuple<int32_t, Name>, Shared> by_id_;
  PersistentMap<std::tuple<Uuid, Name>, Shared> by_guid_;
  PersistentMap<std::tuple<Name, Name>, Shared> by_reference_;  // the target first
  PersistentMap<int32_t, Uuid> erased_;
  PersistentMap<std::tuple<Fingerprint, int32_t>, int32_t>
      uses_;                                          // how many versions have that id and fingerprint
  PersistentMap<std::string, std::string> settings_;  // by the text of their key
  PersistentMap<std::tuple<std::string, std::string>, bool> spellings_;  // our text of a key, and another
  PersistentMap<std::string, bool> context_keys_;
  int32_t highest_id_ = 0;
  int32_t recorded_id_ = -1;     // in the last NOOP record
  int64_t missing_records_ = 0;  // since that record
  bool recorded_lack_of_level_ = false;
  Offset next_offset_{0};
  int64_t last_sequence_ = -1;
  std::string suspension_;
};

}  // namespace moldau::registry
