// Confluent's wire format: how a record names the schema of its key or value.
//
//   in front of the payload                             0, int32 id
//   in the header __key_schema_id or __value_schema_id  0, int32 id; or 1, 16 bytes of GUID
//
// For Protobuf, the indexes of the message within its file follow the id or the GUID.
#pragma once
#include <optional>
#include <string>

#include "base/uuid.h"
#include "formats/codec/codec.h"
#include "formats/serde/serde.h"

namespace moldau::registry {

inline constexpr uint8_t kIdMagic = 0, kGuidMagic = 1;

struct SchemaName {
  int32_t id = 0;  // 0: the GUID names it
  Uuid guid{};

  auto operator<=>(const SchemaName&) const = default;
  std::string text() const;
};

struct NamedPayload {
  SchemaName schema;
  Payload payload;
};

// Nothing: the part, which is not null, names no schema.
Result<std::optional<NamedPayload>> read_schema_name(const RecordView& record, Part part);

std::string guid_text(Uuid guid);
std::optional<Uuid> parse_guid(std::string_view text);  // with or without hyphens

}  // namespace moldau::registry
