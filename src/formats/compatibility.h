// Whether a schema is valid, and whether it is compatible with an older one. It reads no file and no URL.
// Errors are INVALID_REQUEST. All texts are safe for one line of a terminal.
#pragma once
#include "formats/codec/codec.h"
#include "formats/codec/findings.h"

namespace moldau::registry {

// kBackward: the new schema reads all values of the old one. kForward: the old one reads those of the new. kFull: both.
enum class Compatibility { kBackward, kForward, kFull };

// The levels of a subject, as Confluent's registry names them.
inline constexpr std::string_view kCompatibilityLevels[] = {
    "NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"};
Compatibility direction_of(std::string_view level);
// How many of a subject's `versions`, from the latest one back, a new schema must be compatible with.
size_t versions_to_compare(std::string_view level, size_t versions);

// Stricter than compile_schema(), which takes every schema with which it can read records.
Status check_new_schema(const SchemaSource& source);

// Fails if a schema cannot be parsed, or if the two are too complex to compare.
Result<Findings> check_compatibility(const SchemaSource& newer, const SchemaSource& older,
                                     Compatibility level);

}  // namespace moldau::registry
