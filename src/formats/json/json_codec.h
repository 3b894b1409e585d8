// The codec for JSON Schema: it validates what it encodes. See docs/reference/record-formats.md.
#pragma once
#include <memory>

#include "formats/codec/codec.h"

namespace moldau::registry::json_schema {

Result<std::shared_ptr<const Codec>> compile(const SchemaSource& source);

}  // namespace moldau::registry::json_schema
