// The JSON form of Avro's `string`, `bytes` and `fixed`, with their logical types.
#pragma once
#include <string>
#include <string_view>

#include "formats/avro/schema.h"
#include "formats/codec/json_numbers.h"

namespace moldau::registry::avro {

Result<std::string> bytes_to_json(const Type& type, std::string_view bytes);
Result<std::string> bytes_from_json(const Type& type, const json::Value& value, const JsonNumbers& numbers);
// A schema's default has one character for each byte, whatever the logical type is.
Result<std::string> bytes_from_default(const Type& type, const json::Value& value);
// The work of a conversion, in the units of Traversal.
size_t conversion_work(const Type& type, size_t bytes);

void append_long(std::string& out, int64_t value);
std::string mismatch(std::string_view expected, const json::Value& found);

}  // namespace moldau::registry::avro
