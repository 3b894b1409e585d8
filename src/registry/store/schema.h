// A schema as the registry stores it, and when two are the same.
#pragma once
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/json/json.h"
#include "base/uuid.h"
#include "formats/codec/codec.h"

namespace moldau::registry {

struct Reference {
  std::string name;
  std::string subject;
  int32_t version = 0;
  auto operator<=>(const Reference&) const = default;
};

// Of the type, the normal form and the references. Texts that differ only in their spelling have the same one. Protobuf has a rough
// form here, so its schemas with one fingerprint can still differ.
using Fingerprint = std::array<uint8_t, 32>;

struct Schema {
  SchemaType type = SchemaType::kAvro;
  std::string text;
  std::vector<Reference> references;
  std::string metadata;  // a JSON object, or empty
  std::string rule_set;  // likewise
  Fingerprint fingerprint{};
};

struct Version {
  std::string subject;
  int32_t number = 0;
  int32_t id = 0;
  std::shared_ptr<const Schema> schema;
  Uuid guid{};              // the same for all versions with one id
  bool is_deleted = false;  // softly: its id still finds the schema
};

// A text that cannot be parsed is the same only as itself.
Fingerprint fingerprint_of(const Schema& schema);

// Requests, responses and records have the same members: schema, schemaType, references, metadata and ruleSet.
// This checks only their form, and leaves the fingerprint unset.
Result<Schema> read_schema_members(const json::Value& object);
void write_schema_members(const Schema& schema, json::Object& object);

}  // namespace moldau::registry
