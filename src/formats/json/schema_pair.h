// SchemaPair: what the comparison of two JSON Schemas asks about their subschemas, without comparing them in depth.
#pragma once
#include <optional>
#include <set>
#include <vector>

#include "formats/codec/traversal.h"
#include "formats/json/schema.h"
#include "formats/json/value_types.h"

namespace moldau::registry::json_schema {

// Null if the node has no $ref.
const json::Value* target_of(const Schema& schema, const json::Value& node);
// Whether the node has a $ref, and no other keyword that restricts a value.
bool is_only_reference(const Schema& schema, const json::Value& node);
// The values of "const" or "enum" that have one of these types. Nothing if the node has neither keyword.
std::optional<std::vector<const json::Value*>> listed_values(const json::Value& node, Types types);

// An answer "true" is certain. An answer "false" may also mean that a limit is reached.
class SchemaPair {
 public:
  SchemaPair(const Schema& reader, const Schema& writer, Traversal& traversal)
      : reader_(reader), writer_(writer), traversal_(traversal) {}

  // Whether they are equal, and so are the targets of each $ref in them. Two null pointers are equal.
  bool are_same(const json::Value* reader, const json::Value* writer);
  // Whether no value of these types is valid for both: their types differ, or a required property can have no value that both allow.
  bool are_disjoint(const json::Value& reader, const json::Value& writer, Types types);

 private:
  using Seen = std::set<std::pair<const json::Value*, const json::Value*>>;

  bool are_same_values(const json::Value& reader, const json::Value& writer, Seen& seen);
  bool are_same_objects(const json::Value& reader, const json::Value& writer, Seen& seen);
  bool are_disjoint_nodes(const json::Value& reader, const json::Value& writer, Types types);
  bool are_disjoint_objects(const json::Value& reader, const json::Value& writer);
  bool holds_one_level_deeper(const auto& question);

  const Schema& reader_;
  const Schema& writer_;
  Traversal& traversal_;
};

}  // namespace moldau::registry::json_schema
