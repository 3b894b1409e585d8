// Reads and writes the frames of formats/serde/schema_name.h for the commands and the console.
#pragma once
#include "client/registry/registry_client.h"
#include "formats/serde/schema_name.h"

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
