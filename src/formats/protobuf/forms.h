// The forms of a Protobuf schema. Java's clients send and expect source code; those of other languages, a descriptor in base64.
//
// A record names its message by its position. The entry of a map has a position in a descriptor, and where source code writes it
// out, but not as `map<>`. Every form keeps the position of each message.
#pragma once
#include <string>

#include "formats/codec/codec.h"

namespace moldau::registry::proto {

// Bytes that are equal for a file's source code and its descriptor.
enum class FieldOrder { kCounts, kIgnored };
Result<std::string> normal_form(const SchemaSource& source, FieldOrder order);
// Equal wherever a normal form is, but it needs no imports. It has neither custom options nor the scopes of types.
Result<std::string> rough_form(const std::string& text);

// These return `source.root.text` if it has the wanted form already.
Result<std::string> as_descriptor(const SchemaSource& source);
Result<std::string> as_source_code(const SchemaSource& source);
// The source code, which every registry can read, unless a descriptor says more than that would.
std::string form_to_store(const SchemaSource& source);
// What source code means to a Java serializer with normalize.schemas: it does not count the entries of maps.
std::string without_entry_positions(const SchemaSource& source);

}  // namespace moldau::registry::proto
