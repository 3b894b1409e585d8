// The codec for Avro's binary encoding. See docs/reference/record-formats.md.
#pragma once
#include <memory>

#include "formats/codec/codec.h"

namespace moldau::registry::avro {

Result<std::shared_ptr<const Codec>> compile(const SchemaSource& source);

}  // namespace moldau::registry::avro
