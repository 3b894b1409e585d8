// Serde: turns a record's key or value into JSON and back, for the commands and the console.
//
// It knows the internal topics, the schemas of a registry (Confluent's wire format), and local .proto files.
// Any thread may call it. A call that needs a schema which is not cached waits for the registry.
#pragma once
#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "record/record.h"

namespace moldau::registry {

enum class Part { kKey, kValue };

inline std::optional<Bytes> bytes_of(const RecordView& record, Part part) {
  return part == Part::kKey ? record.key : record.value;
}

// The header that may name a part's schema, in place of an id in front of the payload.
constexpr std::string_view schema_header(Part part) {
  return part == Part::kKey ? "__key_schema_id" : "__value_schema_id";
}

// As the user has chosen it. kSchema believes every schema id, and kAuto only a plausible one.
enum class PartFormat { kAuto, kSchema, kBytes, kInt32, kInt64, kDouble };
inline constexpr auto kPartFormats =
    std::to_array<std::string_view>({"auto", "schema", "bytes", "int32", "int64", "double"});

constexpr std::string_view name_of(PartFormat format) {
  return kPartFormats[static_cast<size_t>(format)];
}

constexpr bool is_number(PartFormat format) {
  return format >= PartFormat::kInt32;
}

inline std::optional<PartFormat> parse_part_format(std::string_view name) {
  const auto* at = std::ranges::find(kPartFormats, name);
  return at == kPartFormats.end() ? std::nullopt
                                  : std::optional(static_cast<PartFormat>(at - kPartFormats.begin()));
}

struct Decoded {
  std::string json;         // one line of UTF-8
  std::string_view format;  // static text: avro, protobuf, json, internal, or that of a number
  std::optional<int32_t> schema_id;
  std::string message = {};  // Protobuf only, as in shop.Order
  std::string note = {};     // what the JSON does not show exactly
};

// Nothing: the part is null, or nothing says that it has a schema. An error says why it cannot be decoded.
using Decoding = Result<std::optional<Decoded>>;

struct DecodeOptions {
  std::string message;           // of the local .proto files; empty: the record names its schema
  bool may_ask_registry = true;  // false: a schema that is not cached is an error
  // If set, it gets the subjects of a registry's schema, and may refuse its use.
  std::function<Status(std::span<const std::string> subjects)> check_subjects = {};
  PartFormat format = PartFormat::kAuto;
};

// An id, or a subject, or only a message of the local .proto files.
struct SchemaChoice {
  std::optional<int32_t> id;
  std::string subject;
  std::optional<int32_t> version;         // of the subject; default: the latest
  std::string message;                    // Protobuf, as in shop.Order; default: the schema's first
  PartFormat format = PartFormat::kAuto;  // any other excludes a schema

  bool is_set() const {
    return id || !subject.empty() || version || !message.empty() || format != PartFormat::kAuto;
  }
};

struct Encoded {
  std::string bytes;
  std::string note = {};  // what could not be checked
};

class Serde {
 public:
  virtual ~Serde() = default;

  virtual Decoding decode(std::string_view topic, const RecordView& record, Part part,
                          const DecodeOptions& options) = 0;
  // Checks the choice, and replaces a subject by the id that it has now.
  // Errors: BROKER_NOT_AVAILABLE if the registry does not serve us, otherwise INVALID_REQUEST.
  virtual Result<SchemaChoice> resolve(const SchemaChoice& choice) = 0;
  // The choice need not be resolved. Errors: as above.
  virtual Result<Encoded> encode(const SchemaChoice& choice, std::string_view json) = 0;

  virtual bool has_registry() const = 0;
  virtual std::vector<std::string> local_messages() const = 0;
};

}  // namespace moldau::registry
