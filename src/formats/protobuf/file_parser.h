// Parses one .proto file, and keeps only what the encoding of records depends on.
#pragma once
#include <google/protobuf/descriptor.pb.h>

#include <optional>

#include "formats/codec/codec.h"
#include "formats/protobuf/standard_files.h"

namespace moldau::registry::proto {

// The text is source code, or a FileDescriptorProto in base64.
Result<pb::FileDescriptorProto> parse_file(const SchemaText& source);
// The same file with all that it declares. Type names are as they were written, and the options of source code are uninterpreted.
Result<pb::FileDescriptorProto> parse_whole_file(const std::string& text);
// Nothing if the text is no descriptor in base64.
std::optional<pb::FileDescriptorProto> read_descriptor(const std::string& text);
bool is_proto3(const pb::FileDescriptor& file);  // its syntax() may say proto2
std::string default_json_name(std::string_view field_name);

Status check_scope(const std::string& name);  // the full name of a package or message
// The work for each field grows with the full name of its message. After an error, the file lacks some messages.
Status check_scopes(pb::FileDescriptorProto& file);
std::unexpected<Error> invalid_file(std::string_view name, std::string_view why);

}  // namespace moldau::registry::proto
