// An Avro schema as a graph of types, with all names resolved (Avro specification 1.12).
#pragma once
#include <absl/container/flat_hash_map.h>

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "base/json/json.h"
#include "formats/codec/codec.h"

namespace moldau::registry::avro {

enum class Kind {
  kNull,
  kBoolean,
  kInt,
  kLong,
  kFloat,
  kDouble,
  kBytes,
  kString,
  kRecord,
  kEnum,
  kFixed,
  kArray,
  kMap,
  kUnion
};
enum class Logical {
  kNone,
  kDecimal,
  kBigDecimal,
  kUuid,
  kDuration,
  kDate,
  kTime,
  kTimestamp,
  kLocalTimestamp
};
// The kind of JSON value that a type is usually written as.
enum class Shape { kNull, kBoolean, kNumber, kString, kArray, kObject };

struct Type;

// A record's field, an enum's symbol, a union's branch, or the element of an array or a map.
struct Member {
  std::string name;
  const Type* type = nullptr;
  const json::Value* default_value = nullptr;
  const json::Value* aliases = nullptr;
  bool ambiguous = false;  // another branch of the union has the same shape
};

struct Type {
  Kind kind = Kind::kNull;
  std::string name;  // the full name of a named type; otherwise "int", "array" and so on
  std::vector<Member> members;
  absl::flat_hash_map<std::string_view, size_t> positions;  // of members, by name
  size_t size = 0;                                          // of a fixed
  const json::Value* definition = nullptr;                  // the JSON that it was parsed from
  Logical logical = Logical::kNone;
  int precision = 0;
  int scale = 0;  // the fraction digits of a decimal, or of a time's seconds

  Shape shape() const;
  bool is_named() const { return kind == Kind::kRecord || kind == Kind::kEnum || kind == Kind::kFixed; }
  const Type& element() const { return *members.front().type; }
};

struct Schema {
  std::deque<json::Value> documents;  // they hold the defaults
  std::deque<Type> types;
  const Type* root = nullptr;
};

std::string_view namespace_of(std::string_view full_name);
std::string_view short_name(std::string_view full_name);

Result<std::unique_ptr<Schema>> parse_schema(const SchemaSource& source);

}  // namespace moldau::registry::avro
