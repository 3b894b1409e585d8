#include "formats/protobuf/file_parser.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/match.h>
#include <fmt/format.h>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <algorithm>
#include <map>

#include "base/quote.h"
#include "formats/protobuf/library_call.h"
#include "formats/protobuf/linking.h"

namespace moldau::registry::proto {
namespace {

constexpr int kMaxBraceDepth = 30;
constexpr int kMaxTokens = 200'000;
constexpr size_t kMaxScopeBytes = 512;  // the library stores the full name of every field
constexpr std::string_view kNoEditions = "Protobuf editions are not supported; use proto2 or proto3";

struct FirstSyntaxError final : pb::io::ErrorCollector {
  void AddError(int line, int column, const std::string& message) override {
    if (status)
      status = invalid_request(
          fmt::format("line {}, column {}: {}", line + 1, column + 1, library_message(message)));
  }
  Status status;
};

struct Tokens {
  explicit Tokens(const std::string& text) : input(text.data(), static_cast<int>(text.size())) {}
  FirstSyntaxError errors;
  pb::io::ArrayInputStream input;
  pb::io::Tokenizer tokenizer{&input, &errors};
};

// The library's parser recurses without a limit, and stores a path for every token.
Status check_tokens(const std::string& text) {
  Tokens tokens(text);
  int depth = 0;
  for (int count = 0; tokens.tokenizer.Next(); ++count) {
    const std::string& token = tokens.tokenizer.current().text;
    if (count == 0 && token == "edition") return invalid_request(std::string(kNoEditions));
    if (token == "{") ++depth;
    if (token == "}" && depth > 0) --depth;
    if (depth > kMaxBraceDepth)
      return invalid_request(fmt::format("nested more than {} levels deep", kMaxBraceDepth));
    if (count >= kMaxTokens) return invalid_request(fmt::format("it has more than {} tokens", kMaxTokens));
  }
  return tokens.errors.status;
}

// Message indexes count the messages that the text declares, not those that the parser adds for maps.
void move_map_entries_last(pb::DescriptorProto& message) {
  auto& nested = *message.mutable_nested_type();
  std::stable_partition(nested.pointer_begin(), nested.pointer_end(),
                        [](const pb::DescriptorProto* type) { return !type->options().map_entry(); });
  for (pb::DescriptorProto& type : nested) move_map_entries_last(type);
}

Status parse_text(const std::string& text, pb::FileDescriptorProto& file) {
  TRY(check_tokens(text));
  Tokens tokens(text);
  pb::compiler::Parser parser;
  parser.RecordErrorsTo(&tokens.errors);
  const bool parsed = parser.Parse(&tokens.tokenizer, &file);
  TRY(tokens.errors.status);
  if (!parsed) return invalid_request("not a .proto file");
  for (pb::DescriptorProto& message : *file.mutable_message_type()) move_map_entries_last(message);
  return {};
}

// The parser leaves options uninterpreted. In a descriptor they are fields, whose value is `interpreted`.
std::optional<bool> flag_option(const auto& options, std::string_view name, std::optional<bool> interpreted) {
  for (const pb::UninterpretedOption& option : options.uninterpreted_option())
    if (option.name_size() == 1 && !option.name(0).is_extension() && option.name(0).name_part() == name)
      return option.identifier_value() == "true";
  return interpreted;
}

// Confluent's Java library gives the entry of a map another name than protoc does, which libprotobuf refuses.
void rename_map_entries(pb::DescriptorProto& message) {
  std::map<std::string, pb::DescriptorProto*> entries;
  for (pb::DescriptorProto& type : *message.mutable_nested_type()) {
    rename_map_entries(type);
    if (*flag_option(type.options(), "map_entry", type.options().map_entry()))
      entries.emplace(type.name(), &type);
  }
  for (pb::FieldDescriptorProto& field : *message.mutable_field()) {
    const size_t start = field.type_name().rfind('.') + 1;
    const auto entry = entries.find(field.type_name().substr(start));
    const std::string name = default_json_name('_' + field.name()) + "Entry";
    if (entry == entries.end() || !absl::EqualsIgnoreCase(entry->first, name)) continue;
    entry->second->set_name(name);
    field.set_type_name(field.type_name().substr(0, start) + name);
  }
}

void simplify(pb::EnumDescriptorProto& type) {
  const bool aliases = *flag_option(type.options(), "allow_alias", type.options().allow_alias());
  type.clear_options();
  if (aliases) type.mutable_options()->set_allow_alias(true);
  type.clear_reserved_range();
  for (pb::EnumValueDescriptorProto& value : *type.mutable_value()) value.clear_options();
}

void simplify(pb::FieldDescriptorProto& field) {
  const pb::FieldOptions& options = field.options();
  const auto packed =
      flag_option(options, "packed", options.has_packed() ? std::optional(options.packed()) : std::nullopt);
  field.clear_options();
  field.clear_default_value();
  field.clear_proto3_optional();  // it stays in a oneof of its own
  if (packed) field.mutable_options()->set_packed(*packed);
}

// Options may be newer than the library, and its checks of ranges take quadratic time.
Status simplify(pb::DescriptorProto& message, const std::string& scope) {
  const std::string name = scope.empty() ? message.name() : scope + '.' + message.name();
  TRY(check_scope(name));
  // The JSON mapping relies on the fields of these types.
  if (name.starts_with("google.protobuf.") &&
      pb::DescriptorPool::generated_pool()->FindMessageTypeByName(name))
    return invalid_request(quote(name) + " is built in; import it instead");
  const bool map_entry = *flag_option(message.options(), "map_entry", message.options().map_entry());
  message.clear_options();
  if (map_entry) message.mutable_options()->set_map_entry(true);
  message.clear_extension();
  message.clear_extension_range();
  message.clear_reserved_range();
  for (pb::OneofDescriptorProto& oneof : *message.mutable_oneof_decl()) oneof.clear_options();
  for (pb::FieldDescriptorProto& field : *message.mutable_field()) simplify(field);
  for (pb::EnumDescriptorProto& type : *message.mutable_enum_type()) simplify(type);
  for (pb::DescriptorProto& nested : *message.mutable_nested_type()) TRY(simplify(nested, name));
  return {};
}

Status simplify(pb::FileDescriptorProto& file) {
  TRY(check_scope(file.package()));
  file.clear_options();
  // The library's checks of proto3 refuse names that protoc accepts today. So it builds proto2, and a spare option tells them apart.
  if (file.syntax() == "proto3") {
    file.clear_syntax();
    file.mutable_options()->set_deprecated(true);
  }
  file.clear_service();
  file.clear_extension();
  file.clear_weak_dependency();
  file.clear_source_code_info();
  for (pb::EnumDescriptorProto& type : *file.mutable_enum_type()) simplify(type);
  for (pb::DescriptorProto& message : *file.mutable_message_type()) TRY(simplify(message, file.package()));
  return {};
}

Status parse_into(const std::string& text, pb::FileDescriptorProto& file) {
  TRY_ASSIGN(file, parse_whole_file(text));
  if (file.syntax() == "editions") return invalid_request(std::string(kNoEditions));
  // A client registers a well-known file when the record itself is, for example, a Timestamp.
  const pb::FileDescriptor* known = file.message_type().empty()
                                        ? nullptr
                                        : well_known_file(file.package() + '.' + file.message_type(0).name());
  if (!known) return simplify(file);
  file.Clear();
  known->CopyTo(&file);
  return {};
}

}  // namespace

std::optional<pb::FileDescriptorProto> read_descriptor(const std::string& text) {
  pb::FileDescriptorProto file;
  if (std::string binary; !absl::Base64Unescape(text, &binary) || !file.ParseFromString(binary))
    return std::nullopt;
  return file;
}

Result<pb::FileDescriptorProto> parse_whole_file(const std::string& text) {
  std::optional<pb::FileDescriptorProto> file = read_descriptor(text);
  if (!file) TRY(parse_text(text, file.emplace()));
  for (pb::DescriptorProto& message : *file->mutable_message_type()) rename_map_entries(message);
  return *std::move(file);
}

std::string default_json_name(std::string_view field_name) {
  std::string camel;
  for (size_t i = 0; i < field_name.size(); ++i)
    if (field_name[i] != '_')
      camel += i > 0 && field_name[i - 1] == '_' ? absl::ascii_toupper(field_name[i]) : field_name[i];
  return camel;
}

Result<pb::FileDescriptorProto> parse_file(const SchemaText& source) {
  pb::FileDescriptorProto file;
  if (const Status parsed = call_library([&] { return parse_into(source.text, file); }); !parsed)
    return invalid_file(source.name, parsed.error().message);
  file.set_name(source.name);
  return file;
}

Status check_scope(const std::string& name) {
  if (name.size() > kMaxScopeBytes)
    return invalid_request(fmt::format("the name {} exceeds {} bytes", quote(name), kMaxScopeBytes));
  return {};
}

Status check_scopes(pb::FileDescriptorProto& file) {
  Status checked = check_scope(file.package());
  if (checked)
    for_each_message(file, [&](pb::DescriptorProto& message, const std::string& name) {
      if (checked) checked = check_scope(name);
      if (!checked) message.clear_nested_type();
    });
  return checked;
}

std::unexpected<Error> invalid_file(std::string_view name, std::string_view why) {
  return invalid_request(
      fmt::format("invalid Protobuf schema{}: {}", name.empty() ? "" : ' ' + quote(name), why));
}

bool is_proto3(const pb::FileDescriptor& file) {
  return file.syntax() == pb::FileDescriptor::SYNTAX_PROTO3 || file.options().deprecated();
}

}  // namespace moldau::registry::proto
