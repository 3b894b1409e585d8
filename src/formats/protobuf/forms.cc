#include "formats/protobuf/forms.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>

#include <algorithm>
#include <map>

#include "formats/protobuf/file_parser.h"
#include "formats/protobuf/file_set.h"
#include "formats/protobuf/library_call.h"
#include "formats/protobuf/linking.h"

namespace moldau::registry::proto {
namespace {

constexpr int kMaxPrintedRanges = 2000;  // the library's checks of ranges take quadratic time

std::string default_json_name(std::string_view name) {
  std::string camel;
  for (size_t i = 0; i < name.size(); ++i)
    if (name[i] != '_') camel += i > 0 && name[i - 1] == '_' ? absl::ascii_toupper(name[i]) : name[i];
  return camel;
}

// The work for each field grows with the full name of its message.
Status check_scopes(pb::FileDescriptorProto& file) {
  Status checked = check_scope(file.package());
  if (checked)
    for_each_message(file, [&](pb::DescriptorProto& message, const std::string& name) {
      if (checked) checked = check_scope(name);
      if (!checked) message.clear_nested_type();
    });
  return checked;
}

void link_without_imports(pb::FileDescriptorProto& file) {
  std::map<std::string, Declared> own;
  const auto add_enums = [&](const auto& parent, const std::string& scope) {
    for (const auto& type : parent.enum_type()) own[name_in_scope(scope, type.name())] = Declared::kEnum;
  };
  add_enums(file, file.package());
  for_each_message(file, [&](const pb::DescriptorProto& message, const std::string& name) {
    own[name] = Declared::kMessage;
    add_enums(message, name);
  });
  link_file(file,
            [&](const std::string& name) { return own.contains(name) ? own[name] : Declared::kNothing; });
}

// Removes what the parser and protoc add in different ways.
void normalize_message(pb::DescriptorProto& message, FieldOrder order) {
  int declared_oneofs = message.oneof_decl_size();
  for (pb::FieldDescriptorProto& field : *message.mutable_field()) {
    if (field.json_name() == default_json_name(field.name())) field.clear_json_name();
    // Without the imports, a message cannot be told from an enum.
    if (field.has_type_name() && field.type() != pb::FieldDescriptorProto::TYPE_GROUP) field.clear_type();
    if (!field.proto3_optional() || !field.has_oneof_index()) continue;
    field.clear_oneof_index();
    declared_oneofs = std::max(declared_oneofs - 1, 0);
  }
  message.mutable_oneof_decl()->DeleteSubrange(declared_oneofs, message.oneof_decl_size() - declared_oneofs);
  auto& nested = *message.mutable_nested_type();
  const auto map_entries =
      std::stable_partition(nested.pointer_begin(), nested.pointer_end(),
                            [](const auto* type) { return !type->options().map_entry(); });
  std::stable_sort(map_entries, nested.pointer_end(),
                   [](const auto* a, const auto* b) { return a->name() < b->name(); });
  // Other registries print each oneof behind the plain fields.
  const auto rank = [order](const pb::FieldDescriptorProto* field) {
    if (order == FieldOrder::kIgnored) return field->number();
    return field->has_oneof_index() ? field->oneof_index() : -1;
  };
  std::stable_sort(message.mutable_field()->pointer_begin(), message.mutable_field()->pointer_end(),
                   [&](const auto* a, const auto* b) { return rank(a) < rank(b); });
}

void sort_imports(pb::FileDescriptorProto& file) {
  for (const int index : file.public_dependency())
    if (index >= 0 && index < file.dependency_size()) file.mutable_dependency(index)->append(" public");
  file.clear_public_dependency();
  file.clear_weak_dependency();
  std::sort(file.mutable_dependency()->begin(), file.mutable_dependency()->end());
}

int count_ranges(pb::FileDescriptorProto& file) {
  int ranges = 0;
  const auto add_enums = [&](const auto& parent) {
    for (const auto& type : parent.enum_type()) ranges += type.reserved_range_size();
  };
  add_enums(file);
  for_each_message(file, [&](const pb::DescriptorProto& message, const std::string& /*name*/) {
    ranges += message.reserved_range_size() + message.extension_range_size();
    add_enums(message);
  });
  return ranges;
}

}  // namespace

Result<std::string> normal_form(const std::string& text, FieldOrder order) {
  return call_library([&]() -> Result<std::string> {
    TRY_ASSIGN(pb::FileDescriptorProto file, parse_whole_file(text));
    TRY(check_scopes(file));
    file.clear_name();
    file.clear_source_code_info();
    if (file.syntax() == "proto2") file.clear_syntax();
    link_without_imports(file);
    for_each_message(file, [&](pb::DescriptorProto& message, const std::string& /*name*/) {
      normalize_message(message, order);
    });
    sort_imports(file);
    return file.SerializePartialAsString();
  });
}

Result<std::string> as_descriptor(const SchemaSource& source) {
  return call_library([&]() -> Result<std::string> {
    if (read_descriptor(source.root.text)) return source.root.text;
    FileSet files;
    TRY(files.build(source));
    TRY_ASSIGN(pb::FileDescriptorProto file, parse_whole_file(source.root.text));
    file.set_name("default");  // clients expect this name
    file.clear_source_code_info();
    link_file(file, [&](const std::string& name) {
      if (files.pool().FindMessageTypeByName(name)) return Declared::kMessage;
      return files.pool().FindEnumTypeByName(name) ? Declared::kEnum : Declared::kNothing;
    });
    return absl::Base64Escape(file.SerializePartialAsString());
  });
}

Result<std::string> as_source_code(const std::string& text) {
  return call_library([&]() -> Result<std::string> {
    std::optional<pb::FileDescriptorProto> file = read_descriptor(text);
    if (!file) return text;
    TRY(check_scopes(*file));
    if (count_ranges(*file) > kMaxPrintedRanges) return invalid_request("it has too many reserved ranges");
    for_each_message(*file, [](pb::DescriptorProto& message, const std::string& /*name*/) {
      for (pb::FieldDescriptorProto& field : *message.mutable_field())
        if (field.json_name() == default_json_name(field.name())) field.clear_json_name();
    });
    file->clear_source_code_info();
    file->set_name("default");
    pb::DescriptorPool pool;
    pool.AllowUnknownDependencies();
    const pb::FileDescriptor* built = pool.BuildFile(*file);
    if (!built) return invalid_request("libprotobuf cannot build it");
    return built->DebugString();
  });
}

std::string form_to_store(const std::string& text) {
  std::optional<pb::FileDescriptorProto> file = read_descriptor(text);
  const Result<std::string> source = as_source_code(text);
  if (!file || !source) return text;
  // A client that has sent a descriptor counts the entries of maps in its message indexes. Source code has them last.
  bool keeps_indexes = true;
  for_each_message(*file, [&](const pb::DescriptorProto& message, const std::string& /*name*/) {
    keeps_indexes &= std::is_partitioned(message.nested_type().begin(), message.nested_type().end(),
                                         [](const auto& type) { return !type.options().map_entry(); });
  });
  const Result<std::string> form = normal_form(*source, FieldOrder::kCounts);
  return keeps_indexes && form && *form == normal_form(text, FieldOrder::kCounts).value_or("") ? *source
                                                                                               : text;
}

}  // namespace moldau::registry::proto
