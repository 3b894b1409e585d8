// Validates a value against a JSON Schema of drafts 4 to 2020-12.
#pragma once
#include <re2/re2.h>

#include <map>

#include "formats/codec/json_text.h"
#include "formats/codec/traversal.h"
#include "formats/json/schema.h"

namespace moldau::registry::json_schema {

// Returns a note on what could not be checked, or an empty text.
Result<std::string> validate(const Schema& schema, const JsonDocument& document);

using Patterns = std::map<std::string_view, RE2>;
// Some of the schema's small patterns.
Patterns compile_patterns(const Schema& schema);
// As validate(), for a text. It compiles only the patterns that `compiled` lacks.
Status check_text(const Schema& schema, const Patterns& compiled, std::string_view text, WorkBudget& work);

// The first of `values` that the subschema `node` refuses, or may refuse by a pattern that cannot be checked. Null: none.
const json::Value* first_refused(const Schema& schema, const json::Value& node,
                                 std::span<const json::Value* const> values, Traversal& traversal);
// Nothing: the pattern cannot be checked.
std::optional<bool> pattern_matches(const Schema& schema, std::string_view pattern, std::string_view text,
                                    Traversal& traversal);
// Whether the subschema `node` refuses the value, whatever the patterns that cannot be checked would say.
bool surely_refuses(const Schema& schema, const json::Value& node, const json::Value& value,
                    Traversal& traversal);

}  // namespace moldau::registry::json_schema
