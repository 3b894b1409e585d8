// Codec: converts between the payloads of one schema and JSON text.
// An error is INVALID_REQUEST. Its message names the field, and is safe for one line of a terminal.
//
// Invariants
//   C1  encode() accepts what decode() returns without a note, and the result decodes to the same value
//   C2  the time and memory of a call are bounded by the limits below, for any schema and any input
#pragma once
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace moldau::registry {

inline constexpr size_t kMaxSchemaBytes = 2 << 20;  // a schema with all its references
inline constexpr size_t kMaxSchemaReferences = 200;
inline constexpr size_t kMaxValueBytes = 16 << 20;  // a payload, and its JSON
inline constexpr size_t kMaxValueDepth = 64;
inline constexpr size_t kMaxSchemaDepth = 4 * kMaxValueDepth;  // of its JSON

class Codec;

enum class SchemaType { kAvro, kProtobuf, kJson };

// As a registry names it.
constexpr std::string_view type_name(SchemaType type) {
  if (type == SchemaType::kAvro) return "AVRO";
  return type == SchemaType::kProtobuf ? "PROTOBUF" : "JSON";
}

struct SchemaText {
  std::string name;  // as other schemas refer to it: an Avro name, an import path or the URL of a $ref
  std::string text;
};

struct SchemaSource {
  SchemaType type = SchemaType::kAvro;
  SchemaText root;                     // its name may be empty
  std::vector<SchemaText> references;  // direct and indirect ones, in any order

  // Protobuf only. The message that is encoded, with or without its package. Empty: the first of `root`.
  std::string message;
  // Protobuf only. Whether a payload starts with Confluent's message indexes. If not, it is a bare `message`.
  bool message_indexes = true;
  // Protobuf only. Returns the codec of a message in an Any that the schema does not import, or null.
  std::function<std::shared_ptr<const Codec>(const std::string& full_name)> other_message = {};
  // JSON Schema only. The codec compiles its patterns once, which costs memory.
  bool keeps_patterns = false;
};

Status check_source_size(const SchemaSource& source);

struct Converted {
  std::string data;          // the JSON, or the payload
  std::string note = {};     // what the JSON does not show exactly, or what was not checked
  std::string message = {};  // the full name of a decoded Protobuf message
};

struct Payload {
  Bytes bytes;
  std::optional<Bytes> indexes = {};  // Protobuf's message indexes, if a header has them in place of `bytes`
};

// What a series of checks may still do. One unit is about the work of checking one value of Avro.
class WorkBudget {
 public:
  explicit WorkBudget(int64_t units) : left_(units) {}

  bool spend(size_t units) { return (left_ -= static_cast<int64_t>(units)) >= 0; }
  void add(int64_t units) { left_ += units; }
  int64_t left() const { return left_; }  // negative: a check has failed for that reason

 private:
  int64_t left_;
};

// Immutable: several threads may use one codec. A payload is what follows the magic byte and the schema id.
class Codec {
 public:
  virtual ~Codec() = default;

  // One line of JSON in valid UTF-8, without control characters.
  virtual Result<Converted> decode(Bytes payload) const = 0;
  virtual Result<Converted> encode(std::string_view json_text) const = 0;

  // Whether the payload is a value of the schema, as a serializer writes it. It allocates little, so that a broker can call it.
  virtual Status check(const Payload& payload, WorkBudget& work) const = 0;
  // What Confluent's subject name strategies call the record. Empty: it has no name.
  virtual std::string_view record_name(const Payload& payload) const = 0;
};

}  // namespace moldau::registry
