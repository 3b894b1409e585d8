// Collects a local .proto file and its imports.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "formats/codec/codec.h"

namespace moldau::registry {

using ReadImport = std::function<Result<std::string>(const std::string& import_path)>;

// Calls `read` once for each direct or indirect import, with a relative path that has no "..". If that fails for a standard
// import, the built-in file is used. RESOURCE_NOT_FOUND is no error for an import that no field needs.
// The caller then sets `message` and `message_indexes`.
Result<SchemaSource> collect_proto_files(SchemaText root, const ReadImport& read);

// The paths that the file itself imports.
Result<std::vector<std::string>> proto_imports(const SchemaText& file);

// The full names of the file's own messages, nested ones too.
Result<std::vector<std::string>> proto_message_names(const SchemaText& file);

}  // namespace moldau::registry
