// Makes the codec of an Avro, Protobuf or JSON schema. It reads no file and no URL: the caller supplies all references.
#pragma once
#include <memory>

#include "formats/codec/codec.h"

namespace moldau::registry {

Result<std::shared_ptr<const Codec>> compile_schema(const SchemaSource& source);

}  // namespace moldau::registry
