// Keys and values of Kafka's IntegerSerializer, LongSerializer and DoubleSerializer.
#pragma once
#include "formats/serde/serde.h"

namespace moldau::registry {

// `format` is one for which is_number() holds.
Decoding decode_number(PartFormat format, Bytes bytes);
Result<Encoded> encode_number(PartFormat format, std::string_view json);

}  // namespace moldau::registry
