// Validates a value against a JSON Schema of drafts 4 to 2020-12.
#pragma once
#include "registry/codec/json_text.h"
#include "registry/json/schema.h"

namespace moldau::registry::json_schema {

// Returns a note on what could not be checked, or an empty text.
Result<std::string> validate(const Schema& schema, const JsonDocument& document);

}  // namespace moldau::registry::json_schema
