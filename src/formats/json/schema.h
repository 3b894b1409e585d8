// Schema: the documents of a JSON Schema, with each $ref resolved.
// A $ref resolves only within the given documents. Nothing is downloaded.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/json/json.h"
#include "formats/codec/codec.h"

namespace moldau::registry::json_schema {

struct Reference {
  const json::Value* target = nullptr;  // null: not found
  bool hides_siblings = false;          // up to draft 7, the keywords next to a $ref do not apply
};

struct Schema {
  std::deque<json::Value> documents;                   // the root first
  std::map<const json::Value*, Reference> references;  // by the object that has the $ref
  std::vector<const json::Value*> subschemas;          // all that are objects
};

Result<std::unique_ptr<Schema>> parse_schema(const SchemaSource& source);

// The subschemas for the elements of an array, in the keywords of any draft.
struct Items {
  explicit Items(const json::Value& node);
  // Null if the node has none for that element.
  const json::Value* at(size_t index) const { return index < prefix.size() ? &prefix[index] : rest; }

  std::span<const json::Value> prefix;
  const json::Value* rest;
};

// Empty if it is null or not an object.
std::span<const json::Object::value_type> members_of(const json::Value* object);

}  // namespace moldau::registry::json_schema
