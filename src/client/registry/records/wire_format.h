// Confluent's wire format: how a record names the schema of its key or value.
//
//   in front of the payload                             0, int32 id
//   in the header __key_schema_id or __value_schema_id  0, int32 id; or 1, 16 bytes of GUID
//
// For Protobuf, the indexes of the message within its file follow the id or the GUID.
#pragma once
#include "client/registry/registry_client.h"
#include "formats/serde/serde.h"

namespace moldau::registry {

struct SchemaFrame {
  SchemaAddress address;
  std::string payload;  // with the message indexes
};

// Nothing: the part, which is not null, names no schema.
Result<std::optional<SchemaFrame>> read_schema_frame(const RecordView& record, Part part);
std::string with_schema_id(int32_t id, std::string_view payload);
// Removes the id and the message indexes, if they are there. No Protobuf message begins with a zero byte.
// KafkaJS writes no indexes, and a count above 3 could also be the tag of a field.
Bytes bare_protobuf(Bytes bytes, int32_t max_indexes = 3);

}  // namespace moldau::registry
