// Parses one .proto file, and keeps only what the encoding of records depends on.
#pragma once
#include <google/protobuf/descriptor.pb.h>

#include "registry/codec/codec.h"
#include "registry/protobuf/standard_files.h"

namespace moldau::registry::proto {

// The text is source code, or a FileDescriptorProto in base64.
Result<pb::FileDescriptorProto> parse_file(const SchemaText& source);
bool is_proto3(const pb::FileDescriptor& file);  // its syntax() may say proto2

std::unexpected<Error> invalid_file(std::string_view name, std::string_view why);

}  // namespace moldau::registry::proto
