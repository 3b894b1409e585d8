// What protoc does to a parsed file, for a file that the library cannot build whole: it resolves type names and reads options.
#pragma once
#include <google/protobuf/descriptor.pb.h>

#include <functional>

#include "formats/protobuf/standard_files.h"

namespace moldau::registry::proto {

using Uninterpreted = pb::RepeatedPtrField<pb::UninterpretedOption>;
enum class Declared { kNothing, kMessage, kEnum };
using FindType = std::function<Declared(const std::string& full_name)>;

// Each type name becomes a full one with a leading dot. If `find` does not know it, a name without a dot belongs to the file's
// package, and another is taken as full. Standard options become fields; custom ones are left to `edit`.
using EditOptions = std::function<void(pb::Message& options, Uninterpreted& rest, const std::string& scope)>;
void link_file(pb::FileDescriptorProto& file, const FindType& find, const EditOptions& edit = {});

// Calls `visit(message, its full name)`, outer messages first.
void for_each_message(pb::FileDescriptorProto& file,
                      const std::function<void(pb::DescriptorProto&, const std::string&)>& visit);
std::string name_in_scope(const std::string& scope, const std::string& name);

}  // namespace moldau::registry::proto
