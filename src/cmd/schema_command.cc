#include "cmd/schema_command.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <memory>
#include <ostream>

#include "base/ascii.h"
#include "base/escape.h"
#include "cli/command_line.h"
#include "cli/security/option_checks.h"
#include "cmd/read_file.h"
#include "registry/codec/schema_file.h"
#include "registry/compatibility.h"
#include "registry/protobuf/proto_files.h"

namespace moldau::cmd {
namespace {

namespace fs = std::filesystem;
using registry::SchemaSource;
using registry::SchemaType;

struct SchemaCheck {
  std::string file;
  std::vector<std::string> older_files;
  std::string compatibility = "backward";
  std::string type;  // empty: by the file's extension
  std::vector<std::string> references;
  std::vector<std::string> import_dirs;
};

struct SchemaVerdict {
  std::vector<std::string> errors;
  std::vector<std::string> warnings;
};

Result<SchemaType> schema_type_of(const SchemaCheck& check) {
  const std::string extension = lower_case(fs::path(check.file).extension().string());
  const auto is = [&](std::string_view type, std::string_view usual) {
    return check.type.empty() ? extension == usual : check.type == type;
  };
  if (is("avro", ".avsc")) return SchemaType::kAvro;
  if (is("protobuf", ".proto")) return SchemaType::kProtobuf;
  if (is("json", ".json")) return SchemaType::kJson;
  return invalid_request(check.file +
                         " does not end with .avsc, .proto or .json; name its format with --type");
}

registry::Compatibility level_of(const SchemaCheck& check) {
  if (check.compatibility == "backward") return registry::Compatibility::kBackward;
  return check.compatibility == "forward" ? registry::Compatibility::kForward
                                          : registry::Compatibility::kFull;
}

std::unexpected<Error> in_schema_file(const std::string& path, const Error& error) {
  return invalid_request(fmt::format("{}: {}", path, error.message));
}

Result<std::string> read_schema_text(const std::string& path) {
  TRY_ASSIGN(const std::string bytes, read_file(path));
  return registry::decode_schema_file(path, bytes);
}

bool is_present(const fs::path& path) {
  std::error_code unreadable;
  return fs::exists(path, unreadable);
}

// Each schema gets the imports of its own tree, so that a change in an imported file is found.
Result<std::string> read_import(const SchemaCheck& check, const std::string& importer,
                                const std::string& name) {
  for (fs::path above = real_path(importer).value_or(""); above.has_relative_path();) {
    above = above.parent_path();
    if (is_present(above / name)) return read_schema_text(above / name);
  }
  for (const fs::path directory : check.import_dirs)
    if (is_present(directory / name)) return read_schema_text(directory / name);
  return invalid_request(
      "it is not in the file's directory or one above it; name its directory with --proto-path");
}

Result<SchemaSource> read_schema(const SchemaCheck& check, SchemaType type, const std::string& path) {
  TRY_ASSIGN(std::string text, read_schema_text(path));
  SchemaSource source{.type = type, .root = {fs::path(path).filename(), std::move(text)}};
  if (type == SchemaType::kProtobuf) {
    auto collected = registry::collect_proto_files(
        std::move(source.root), [&](const std::string& name) { return read_import(check, path, name); });
    return collected ? collected : in_schema_file(path, collected.error());
  }
  for (const std::string& name : check.references) {
    const fs::path beside = fs::path(path).parent_path() / name;
    if (path != check.file && !is_present(beside))
      continue;  // an older schema may not have had this reference
    TRY_ASSIGN(text, read_schema_text(beside));
    source.references.push_back({name, std::move(text)});
  }
  return source;
}

Status add_comparison(const SchemaCheck& check, const SchemaSource& newer, const std::string& path,
                      SchemaVerdict& verdict) {
  TRY_ASSIGN(const SchemaSource older, read_schema(check, newer.type, path));
  const auto findings = registry::check_compatibility(newer, older, level_of(check));
  if (!findings) return in_schema_file(path, findings.error());
  const std::string prefix = check.older_files.size() > 1 ? escape_controls(path) + ": " : "";
  for (const std::string& line : findings->lines(registry::Findings::Severity::kError))
    verdict.errors.push_back(prefix + line);
  for (const std::string& line : findings->lines(registry::Findings::Severity::kWarning))
    verdict.warnings.push_back(prefix + line);
  return {};
}

Result<SchemaVerdict> judge_schema(const SchemaCheck& check) {
  TRY_ASSIGN(const SchemaType type, schema_type_of(check));
  if (type == SchemaType::kProtobuf && !check.references.empty())
    return invalid_request(
        "--reference is for Avro and JSON Schema; use --proto-path for the imports of Protobuf");
  TRY_ASSIGN(const SchemaSource newer, read_schema(check, type, check.file));
  if (const Status valid = registry::check_new_schema(newer); !valid)
    return in_schema_file(check.file, valid.error());
  SchemaVerdict verdict;
  for (const std::string& path : check.older_files) TRY(add_comparison(check, newer, path, verdict));
  return verdict;
}

std::string conclusion_of(const SchemaCheck& check, bool is_compatible) {
  if (check.older_files.empty()) return escape_controls(check.file) + " is valid";
  const size_t count = check.older_files.size();
  return escape_controls(
      fmt::format("{} is {}{} compatible with {}", check.file, is_compatible ? "" : "not ",
                  check.compatibility == "full" ? "fully" : check.compatibility,
                  count == 1 ? check.older_files.front() : fmt::format("all {} older schemas", count)));
}

int run_schema_check(const SchemaCheck& check, cli::Format format, std::ostream& out, std::ostream& err) {
  const auto verdict = judge_schema(check);
  if (!verdict) {
    err << "moldau schema check: " << escape_controls(verdict.error().message) << '\n';
    return cli::kRefused;
  }
  const bool is_compatible = verdict->errors.empty();
  if (format == cli::Format::kJson) {
    cli::print(out, format,
               cli::Description{{{"file", check.file},
                                 {"compatible", is_compatible},
                                 {"errors", verdict->errors},
                                 {"warnings", verdict->warnings}},
                                {}});
  } else {
    for (const std::string& error : verdict->errors) out << "error: " << error << '\n';
    for (const std::string& warning : verdict->warnings) out << "warning: " << warning << '\n';
    if (is_compatible) out << conclusion_of(check, true) << '\n';
  }
  if (is_compatible) return cli::kDone;
  out.flush();
  err << "moldau schema check: " << conclusion_of(check, false) << '\n';
  return cli::kRefused;
}

void add_schema_actions(cli::CommandLine& line) {
  auto check = std::make_shared<SchemaCheck>();
  CLI::App& app = line.add_local(
      "check", "check that a schema file is valid, and compatible with older ones; exit code 1 if not",
      [check](cli::Format format, std::ostream& out, std::ostream& err) {
        return run_schema_check(*check, format, out, err);
      });
  app.add_option("FILE", check->file, "the new schema")->required()->check(cli::refuse_empty_value);
  app.add_option("--against", check->older_files, "an older version of the schema; may be repeated")
      ->type_name("FILE")
      ->allow_extra_args(false);
  app.add_option("--compatibility", check->compatibility,
                 "backward (default): the new schema reads old records; forward: old schemas read new "
                 "records; full: both")
      ->transform(CLI::IsMember({"backward", "forward", "full"}, CLI::ignore_case))
      ->needs("--against");
  app.add_option("--type", check->type,
                 "the format of all files; default: by FILE's ending, .avsc, .proto or .json")
      ->transform(CLI::IsMember({"avro", "protobuf", "json"}, CLI::ignore_case));
  app.add_option("--reference", check->references,
                 "a file with types that an Avro or JSON schema uses, relative to each schema's directory; "
                 "may be repeated")
      ->type_name("FILE")
      ->allow_extra_args(false);
  app.add_option("--proto-path", check->import_dirs,
                 "another directory for the imports of a .proto file; may be repeated")
      ->type_name("DIR")
      ->allow_extra_args(false);
}

}  // namespace

cli::ClientCommand schema_command() {
  return {"schema", "check Avro, Protobuf and JSON schemas", add_schema_actions};
}

}  // namespace moldau::cmd
