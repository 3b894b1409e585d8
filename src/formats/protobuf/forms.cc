#include "formats/protobuf/forms.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "formats/protobuf/file_parser.h"
#include "formats/protobuf/library_call.h"
#include "formats/protobuf/source_printer.h"

namespace moldau::registry::proto {
namespace {

Result<pb::FileDescriptorProto> read_whole(const std::string& text) {
  TRY_ASSIGN(pb::FileDescriptorProto file, parse_whole_file(text));
  TRY(check_scopes(file));
  file.clear_source_code_info();
  return file;
}

std::map<std::string, Declared> own_types(pb::FileDescriptorProto& file) {
  std::map<std::string, Declared> own;
  const auto add_enums = [&](const auto& parent, const std::string& scope) {
    for (const auto& type : parent.enum_type()) own[name_in_scope(scope, type.name())] = Declared::kEnum;
  };
  add_enums(file, file.package());
  for_each_message(file, [&](const pb::DescriptorProto& message, const std::string& name) {
    own[name] = Declared::kMessage;
    add_enums(message, name);
  });
  return own;
}

// The root file as protoc would describe it. That also works for a file that cannot be built, as far as it can.
struct LinkedFile {
  explicit LinkedFile(const SchemaSource& source)
      : built(files.build(source)), custom(files, source), file(read_whole(source.root.text)) {
    if (!file) return;
    const auto own = own_types(*file);
    link_file(
        *file,
        [&](const std::string& name) { return own.contains(name) ? own.at(name) : files.find_type(name); },
        std::bind_front(&CustomOptions::interpret, &custom));
  }

  FileSet files;
  Status built;
  CustomOptions custom;
  Result<pb::FileDescriptorProto> file;
};

bool is_message(const pb::DescriptorProto* type) {
  return !type->options().map_entry();
}

// The ranges of a message end behind their last number, and those of an enum at it.
void sort_reserved(auto& type, int behind) {
  std::sort(type.mutable_reserved_name()->begin(), type.mutable_reserved_name()->end());
  auto ranges = type.reserved_range();
  std::sort(ranges.pointer_begin(), ranges.pointer_end(),
            [](const auto* a, const auto* b) { return a->start() < b->start(); });
  type.clear_reserved_range();
  for (const auto& range : ranges) {
    auto* last = type.reserved_range().empty() ? nullptr : &*type.mutable_reserved_range()->rbegin();
    if (last && range.start() <= int64_t{last->end()} + 1 - behind)
      last->set_end(std::max(last->end(), range.end()));
    else
      *type.add_reserved_range() = range;
  }
}

// In proto2, the first value of an enum is its default.
void normalize_declarations(auto& parent, FieldOrder order) {
  const auto sort_by = [order](auto& elements, const auto& key) {
    if (order == FieldOrder::kIgnored)
      std::stable_sort(elements.pointer_begin(), elements.pointer_end(),
                       [&](const auto* a, const auto* b) { return key(*a) < key(*b); });
  };
  sort_by(*parent.mutable_extension(), [](const pb::FieldDescriptorProto& field) { return field.name(); });
  for (pb::EnumDescriptorProto& type : *parent.mutable_enum_type()) {
    sort_reserved(type, 0);
    if (!type.value().empty()) type.set_name(fmt::format("{} {}", type.name(), type.value(0).number()));
    sort_by(*type.mutable_value(), [](const pb::EnumValueDescriptorProto& value) { return value.name(); });
  }
}

// A message's position goes into its name, so that the entries of maps can be sorted.
void normalize_nested(pb::DescriptorProto& message) {
  auto& nested = *message.mutable_nested_type();
  for (int index = 0; index < nested.size(); ++index)
    if (is_message(&nested[index])) nested[index].set_name(fmt::format("{} {}", index, nested[index].name()));
  std::stable_sort(nested.pointer_begin(), nested.pointer_end(),
                   [](const auto* a, const auto* b) { return a->name() < b->name(); });
}

// Removes what the parser and protoc add in different ways.
void normalize_message(pb::DescriptorProto& message, FieldOrder order) {
  int declared_oneofs = message.oneof_decl_size();
  for (pb::FieldDescriptorProto& field : *message.mutable_field()) {
    if (!field.proto3_optional() || !field.has_oneof_index()) continue;
    field.clear_oneof_index();
    declared_oneofs = std::max(declared_oneofs - 1, 0);
  }
  message.mutable_oneof_decl()->DeleteSubrange(declared_oneofs, message.oneof_decl_size() - declared_oneofs);
  normalize_nested(message);
  sort_reserved(message, 1);
  normalize_declarations(message, order);
  for (auto& range : *message.mutable_extension_range()) range.clear_options();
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

void for_each_field(pb::FileDescriptorProto& file,
                    const std::function<void(pb::FieldDescriptorProto&)>& visit) {
  std::ranges::for_each(*file.mutable_extension(), visit);
  for_each_message(file, [&](pb::DescriptorProto& message, const std::string& /*name*/) {
    std::ranges::for_each(*message.mutable_field(), visit);
    std::ranges::for_each(*message.mutable_extension(), visit);
  });
}

std::string normalized(pb::FileDescriptorProto& file, FieldOrder order) {
  file.clear_name();
  if (file.syntax() == "proto2") file.clear_syntax();
  for_each_field(file, [](pb::FieldDescriptorProto& field) {
    if (field.json_name() == default_json_name(field.name())) field.clear_json_name();
    // Without the imports, a message cannot be told from an enum.
    if (field.has_type_name() && field.type() != pb::FieldDescriptorProto::TYPE_GROUP) field.clear_type();
    if (field.has_extendee()) field.clear_proto3_optional();
  });
  for_each_message(file, [&](pb::DescriptorProto& message, const std::string& /*name*/) {
    normalize_message(message, order);
  });
  normalize_declarations(file, order);
  for (pb::ServiceDescriptorProto& service : *file.mutable_service())
    for (pb::MethodDescriptorProto& method : *service.mutable_method()) {
      method.set_client_streaming(method.client_streaming());
      method.set_server_streaming(method.server_streaming());
    }
  sort_imports(file);
  return file.SerializePartialAsString();
}

// Clients fail on an import that they cannot load.
void drop_missing_imports(pb::FileDescriptorProto& file, const FileSet& files) {
  const std::set<int> were_public(file.public_dependency().begin(), file.public_dependency().end());
  const auto paths = file.dependency();
  file.clear_dependency();
  file.clear_public_dependency();
  file.clear_weak_dependency();
  for (int index = 0; index < paths.size(); ++index) {
    if (files.lacks(paths[index])) continue;
    if (were_public.contains(index)) file.add_public_dependency(file.dependency_size());
    file.add_dependency(paths[index]);
  }
}

}  // namespace

Result<std::string> normal_form(const SchemaSource& source, FieldOrder order) {
  return call_library([&]() -> Result<std::string> {
    LinkedFile linked(source);
    TRY(linked.file);
    return normalized(*linked.file, order);
  });
}

Result<std::string> rough_form(const std::string& text) {
  return call_library([&]() -> Result<std::string> {
    TRY_ASSIGN(pb::FileDescriptorProto file, read_whole(text));
    file.DiscardUnknownFields();
    link_file(
        file, [](const std::string& /*name*/) { return Declared::kMessage; },
        [](pb::Message& /*options*/, Uninterpreted& rest, const std::string& /*scope*/) { rest.Clear(); });
    const auto drop_scope = [](std::string& name) { name.erase(0, name.rfind('.') + 1); };
    for_each_field(file, [&](pb::FieldDescriptorProto& field) {
      if (field.has_type_name()) drop_scope(*field.mutable_type_name());
      if (field.has_extendee()) drop_scope(*field.mutable_extendee());
    });
    file.clear_service();
    return normalized(file, FieldOrder::kIgnored);
  });
}

Result<std::string> as_descriptor(const SchemaSource& source) {
  return call_library([&]() -> Result<std::string> {
    if (read_descriptor(source.root.text)) return source.root.text;
    LinkedFile linked(source);
    TRY(linked.built);
    TRY_ASSIGN(pb::FileDescriptorProto file, std::move(linked.file));
    file.set_name("default");  // clients expect this name
    drop_missing_imports(file, linked.files);
    return absl::Base64Escape(file.SerializePartialAsString());
  });
}

Result<std::string> as_source_code(const SchemaSource& source) {
  return call_library([&]() -> Result<std::string> {
    if (!read_descriptor(source.root.text)) return source.root.text;
    LinkedFile linked(source);
    TRY(linked.built);
    TRY(linked.file);
    return print_source(*linked.file, linked.custom);
  });
}

std::string form_to_store(const SchemaSource& source) {
  SchemaSource printed = source;
  printed.root.text = as_source_code(source).value_or(source.root.text);
  if (printed.root.text == source.root.text) return source.root.text;
  const Result<std::string> form = normal_form(printed, FieldOrder::kCounts);
  return form && *form == normal_form(source, FieldOrder::kCounts).value_or("") ? printed.root.text
                                                                                : source.root.text;
}

std::string without_entry_positions(const SchemaSource& source) {
  const auto moved = [&]() -> Result<std::string> {
    if (!source.root.text.contains("map_entry")) return source.root.text;
    LinkedFile linked(source);
    TRY(linked.built);
    TRY_ASSIGN(pb::FileDescriptorProto file, std::move(linked.file));
    bool has_moved = false;
    for_each_message(file, [&](pb::DescriptorProto& message, const std::string& /*name*/) {
      auto& nested = *message.mutable_nested_type();
      has_moved |= !std::is_partitioned(nested.pointer_begin(), nested.pointer_end(), is_message);
      std::stable_partition(nested.pointer_begin(), nested.pointer_end(), is_message);
    });
    return has_moved ? print_source(file, linked.custom) : source.root.text;
  };
  return call_library(moved).value_or(source.root.text);
}

}  // namespace moldau::registry::proto
