// Reads and writes the JSON text of records, within the limits of codec.h.
#pragma once
#include <string>
#include <string_view>

#include "base/json/json.h"
#include "formats/codec/codec.h"

namespace moldau::registry {

inline constexpr size_t kMaxJsonValues = 1'000'000;

struct JsonDocument {
  json::Value value;
  std::string compact;  // one line, with numbers as they were written and only the necessary escapes
  size_t values = 1;    // at least the number of values at all levels
  size_t members = 0;   // of all objects, with repeated names
};

// Leaves `value` null, and does not check the structure.
Result<JsonDocument> compact_json(std::string_view text);
// Stricter than json::parse(): the text must be UTF-8.
Result<JsonDocument> read_json(std::string_view text, size_t max_depth = json::kMaxDepth,
                               json::Leniency leniency = {});
// As the clients' libraries read a schema. `compact` has no comments.
Result<JsonDocument> read_schema_json(std::string_view text);
Result<json::Value> parse_schema_json(std::string_view text);
// Also rejects a repeated name in an object, because readers disagree on its value.
Result<JsonDocument> read_json_to_encode(std::string_view text);

// With the members of each object in the order of their names.
json::Value sorted_json(const json::Value& value);

// For a person: each member and element on a line of its own. The text need not be valid.
std::string indented_json(std::string_view text);

inline bool is_true(const json::Value* value) {
  return value && value->is_bool() && value->get_bool();
}

Status check_value_size(size_t bytes);
std::string json_string(std::string_view text);
// For an error message: a scalar as it is written, or "an array", or "an object".
std::string describe_json(const json::Value& value);

}  // namespace moldau::registry
