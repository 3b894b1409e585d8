// Converts Avro's binary encoding to JSON text.
#pragma once
#include "formats/avro/schema.h"
#include "formats/codec/codec.h"

namespace moldau::registry::avro {

Result<Converted> decode_value(const Type& type, Bytes payload);

}  // namespace moldau::registry::avro
