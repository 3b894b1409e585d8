// Whether every value that is valid for one JSON Schema, the writer, is valid for another, the reader.
// That question has no practical answer for all schemas. Where these rules cannot show it, the result is an error.
#pragma once
#include "formats/codec/findings.h"
#include "formats/json/schema.h"

namespace moldau::registry::json_schema {

// Both have passed check_strictly().
Result<Findings> compare(const Schema& reader, const Schema& writer, Roles roles);

}  // namespace moldau::registry::json_schema
