// The JSON of one value of a field that is no message. On the wire, `bytes` has neither a tag nor a length.
#pragma once
#include "formats/codec/json_numbers.h"
#include "formats/protobuf/json_mapping.h"

namespace moldau::registry::proto {

// Of a whole varint or a fixed number. No bytes are the default, 0.
uint64_t bits_of(const Field& field, std::string_view bytes);
std::string scalar_to_json(const Field& field, std::string_view bytes);
Result<std::string> scalar_from_json(const Field& field, const json::Value& value,
                                     const JsonNumbers& numbers);
std::string varint_bytes(uint64_t bits);

}  // namespace moldau::registry::proto
