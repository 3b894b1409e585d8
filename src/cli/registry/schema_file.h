// A schema in local files, with the files that it refers to.
#pragma once
#include "cli/session.h"
#include "formats/codec/codec.h"

namespace moldau::cli {

struct SchemaFile {
  std::string path;
  std::string type;                      // avro, protobuf or json; empty: by the path's extension
  std::vector<std::string> references;   // of Avro and JSON Schema; relative to the schema's directory
  std::vector<std::string> import_dirs;  // of Protobuf
};

// FILE, --type, --reference and --proto-path.
void add_schema_file_options(CLI::App& app, SchemaFile& file);

// It must also be valid as a new schema.
Result<registry::SchemaSource> read_new_schema(const Session& session, const SchemaFile& file);
// An older version of `file`, at `path`. It has the references and imports of its own tree.
Result<registry::SchemaSource> read_older_schema(const Session& session, const SchemaFile& file,
                                                 const std::string& path);

}  // namespace moldau::cli
