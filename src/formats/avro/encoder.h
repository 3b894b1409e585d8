// Converts JSON text to Avro's binary encoding.
#pragma once
#include "formats/avro/schema.h"

namespace moldau::registry::avro {

Result<std::string> encode_value(const Type& type, std::string_view json_text);

}  // namespace moldau::registry::avro
