#include "cli/registry/schema_file.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <filesystem>

#include "base/ascii.h"
#include "cli/security/option_checks.h"
#include "formats/codec/schema_file.h"
#include "formats/compatibility.h"
#include "formats/protobuf/proto_files.h"

namespace moldau::cli {
namespace {

using registry::SchemaSource;
using registry::SchemaType;

Result<SchemaType> schema_type_of(const SchemaFile& file) {
  const std::string extension = lower_case(std::filesystem::path(file.path).extension().string());
  const auto is = [&](std::string_view type, std::string_view usual) {
    return file.type.empty() ? extension == usual : file.type == type;
  };
  if (is("avro", ".avsc")) return SchemaType::kAvro;
  if (is("protobuf", ".proto")) return SchemaType::kProtobuf;
  if (is("json", ".json")) return SchemaType::kJson;
  return invalid_request(file.path +
                         " does not end with .avsc, .proto or .json; name its format with --type");
}

std::unexpected<Error> in_schema_file(const std::string& path, const Error& error) {
  return invalid_request(fmt::format("{}: {}", path, error.message));
}

Result<std::string> read_schema_text(const Session& session, const std::string& path) {
  TRY_ASSIGN(const std::string bytes, session.read_file(path));
  return registry::decode_schema_file(path, bytes);
}

bool is_present(const std::filesystem::path& path) {
  std::error_code unreadable;
  return std::filesystem::exists(path, unreadable);
}

// Each schema gets the imports of its own tree, so that a change in an imported file is found.
Result<std::string> read_import(const Session& session, const SchemaFile& file, const std::string& importer,
                                const std::string& name) {
  std::error_code missing;  // as for a pipe; the path is empty then
  for (auto above = std::filesystem::canonical(importer, missing); above.has_relative_path();) {
    above = above.parent_path();
    if (is_present(above / name)) return read_schema_text(session, above / name);
  }
  for (const std::filesystem::path directory : file.import_dirs)
    if (is_present(directory / name)) return read_schema_text(session, directory / name);
  return fail(ErrorCode::kResourceNotFound,
              "it is not in the file's directory or one above it; name its directory with --proto-path");
}

}  // namespace

void add_schema_file_options(CLI::App& app, SchemaFile& file) {
  app.add_option("FILE", file.path, "the new schema")->required()->check(refuse_empty_value);
  app.add_option("--type", file.type,
                 "the format of all files; default: by FILE's ending, .avsc, .proto or .json")
      ->transform(CLI::IsMember({"avro", "protobuf", "json"}, CLI::ignore_case));
  app.add_option("--reference", file.references,
                 "a file with types that an Avro or JSON schema uses, relative to each schema's directory; "
                 "may be repeated")
      ->type_name("FILE")
      ->allow_extra_args(false);
  app.add_option("--proto-path", file.import_dirs,
                 "another directory for the imports of a .proto file; may be repeated")
      ->type_name("DIR")
      ->allow_extra_args(false);
}

Result<SchemaSource> read_older_schema(const Session& session, const SchemaFile& file,
                                       const std::string& path) {
  TRY_ASSIGN(const SchemaType type, schema_type_of(file));
  if (type == SchemaType::kProtobuf && !file.references.empty())
    return invalid_request(
        "--reference is for Avro and JSON Schema; use --proto-path for the imports of Protobuf");
  TRY_ASSIGN(std::string text, read_schema_text(session, path));
  SchemaSource source{.type = type, .root = {std::filesystem::path(path).filename(), std::move(text)}};
  if (type == SchemaType::kProtobuf) {
    auto collected = registry::collect_proto_files(std::move(source.root), [&](const std::string& name) {
      return read_import(session, file, path, name);
    });
    return collected ? collected : in_schema_file(path, collected.error());
  }
  for (const std::string& name : file.references) {
    const std::filesystem::path beside = std::filesystem::path(path).parent_path() / name;
    if (path != file.path && !is_present(beside))
      continue;  // an older schema may not have had this reference
    TRY_ASSIGN(text, read_schema_text(session, beside));
    source.references.push_back({name, std::move(text)});
  }
  return source;
}

Result<SchemaSource> read_new_schema(const Session& session, const SchemaFile& file) {
  TRY_ASSIGN(SchemaSource source, read_older_schema(session, file, file.path));
  if (const Status valid = registry::check_new_schema(source); !valid)
    return in_schema_file(file.path, valid.error());
  return source;
}

}  // namespace moldau::cli
