// The codec for Protobuf, through libprotobuf. See docs/reference/record-formats.md.
#pragma once
#include <memory>

#include "formats/codec/codec.h"

namespace moldau::registry::proto {

Result<std::shared_ptr<const Codec>> compile(const SchemaSource& source);

}  // namespace moldau::registry::proto
