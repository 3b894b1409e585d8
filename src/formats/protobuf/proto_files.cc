#include "formats/protobuf/proto_files.h"

#include <fmt/format.h>

#include <set>

#include "base/quote.h"
#include "formats/protobuf/comparison.h"
#include "formats/protobuf/file_parser.h"

namespace moldau::registry {
namespace {

Status add_proto_import(SchemaSource& source, const std::string& path, const ReadImport& read,
                        bool& is_missing) {
  if (path.empty() || path.starts_with('/') || path.contains('\0') || ('/' + path + '/').contains("/../"))
    return invalid_request("the path must be relative, without \"..\"");
  if (proto::well_known_file(path)) return {};
  auto text = read(path);
  if (!text && proto::standard_file_text(path)) return {};
  is_missing = !text && text.error().code == ErrorCode::kResourceNotFound;
  if (!text) return std::unexpected(text.error());
  source.references.push_back({path, *std::move(text)});
  return check_source_size(source);
}

void add_message_names(std::vector<std::string>& names, const std::string& scope,
                       const proto::pb::DescriptorProto& message) {
  if (message.options().map_entry()) return;
  const std::string name = scope.empty() ? message.name() : scope + '.' + message.name();
  names.push_back(name);
  for (const auto& nested : message.nested_type()) add_message_names(names, name, nested);
}

}  // namespace

Result<SchemaSource> collect_proto_files(SchemaText root, const ReadImport& read) {
  SchemaSource source{.type = SchemaType::kProtobuf, .root = std::move(root)};
  TRY(check_source_size(source));
  std::set<std::string> seen{source.root.name};
  Status first_missing;
  for (size_t next = 0; next <= source.references.size(); ++next) {
    TRY_ASSIGN(const auto file, proto::parse_file(next == 0 ? source.root : source.references[next - 1]));
    for (const std::string& path : file.dependency()) {
      bool is_missing = false;
      const Status added =
          seen.insert(path).second ? add_proto_import(source, path, read, is_missing) : Status();
      if (added) continue;
      const auto error = invalid_request(
          fmt::format("{} imports {}: {}", quote(file.name()), quote(path), added.error().message));
      if (!is_missing) return error;
      if (first_missing) first_missing = error;
    }
  }
  if (!first_missing && !proto::check_files(source)) return std::unexpected(first_missing.error());
  return source;
}

Result<std::vector<std::string>> proto_imports(const SchemaText& file) {
  TRY_ASSIGN(const auto parsed, proto::parse_file(file));
  return std::vector<std::string>(parsed.dependency().begin(), parsed.dependency().end());
}

Result<std::vector<std::string>> proto_message_names(const SchemaText& file) {
  TRY(check_source_size({.root = file}));
  TRY_ASSIGN(const auto parsed, proto::parse_file(file));
  std::vector<std::string> names;
  for (const auto& message : parsed.message_type()) add_message_names(names, parsed.package(), message);
  return names;
}

}  // namespace moldau::registry
