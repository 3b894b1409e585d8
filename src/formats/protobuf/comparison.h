// Whether the code of one Protobuf schema reads all records of another, by the rules of the binary encoding.
#pragma once
#include "formats/codec/codec.h"
#include "formats/codec/findings.h"

namespace moldau::registry::proto {

// Unlike a codec, this accepts a file that declares only enums.
Status check_files(const SchemaSource& source);

// Compares each message of the writer's own file, and the imported messages that they contain.
Result<Findings> compare(const SchemaSource& reader, const SchemaSource& writer, Roles roles);

}  // namespace moldau::registry::proto
