// The records of _schemas, as Confluent's registry and Karapace write them. Keys and values are JSON.
//
//   SCHEMA          one version of a subject; a tombstone deletes it permanently
//   DELETE_SUBJECT  softly deletes a subject's versions up to a number
//   CLEAR_SUBJECT   forgets softly deleted versions; only Confluent's registry writes it
//   CONFIG, MODE    the settings of a subject, or the global ones
//   NOOP            other registries skip it. Ours ends each batch with one, which holds the highest id. One with
//                   `erasedId` in its key says that this id was deleted permanently
#pragma once
#include <optional>
#include <string>

#include "coordinator/common/shard_write.h"
#include "registry/store/schema.h"

namespace moldau::registry {

enum class KeyType { kSchema, kDeleteSubject, kClearSubject, kConfig, kMode, kNoop, kOther };

struct RecordKey {
  KeyType type = KeyType::kOther;
  std::string subject;  // empty: the global settings
  int32_t version = 0;

  // Compaction compares bytes, so the members have the order that Confluent's registry uses.
  std::string text() const;
};

Result<RecordKey> read_record_key(const json::Value& key);

CoordinatorRecord version_record(const Version& version);
CoordinatorRecord subject_deletion_record(const std::string& subject, int32_t last_version);
CoordinatorRecord erased_id_record(int32_t id, Uuid guid);

// What each batch ends with.
struct Summary {
  int32_t highest_id = 0;
  std::string_view suspension;  // empty, or why no id may be given out
  bool lacks_default_level = false;
};
CoordinatorRecord summary_record(const Summary& summary);

}  // namespace moldau::registry
