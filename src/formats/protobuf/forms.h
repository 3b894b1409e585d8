// The forms of a Protobuf schema. Java's clients send and expect source code; those of other languages, a descriptor in base64.
#pragma once
#include <string>

#include "formats/codec/codec.h"

namespace moldau::registry::proto {

// Bytes that are equal for a file's source code and its descriptor. It needs no imports. The order of messages always counts,
// because records name a message by its position.
enum class FieldOrder { kCounts, kIgnored };
Result<std::string> normal_form(const std::string& text, FieldOrder order);

// These return `source.root.text` if it has the wanted form already.
Result<std::string> as_descriptor(const SchemaSource& source);
// The custom options of a descriptor are left out.
Result<std::string> as_source_code(const std::string& text);
// The source code, which every registry can read, unless a descriptor says more than that would.
std::string form_to_store(const std::string& text);

}  // namespace moldau::registry::proto
