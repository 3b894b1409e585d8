// Converts Avro's binary encoding to JSON text.
#pragma once
#include "registry/avro/schema.h"

namespace moldau::registry::avro {

Result<std::string> decode_value(const Type& type, Bytes payload);

}  // namespace moldau::registry::avro
