#include "formats/protobuf/source_printer.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "formats/protobuf/file_parser.h"

namespace moldau::registry::proto {
namespace {

using FieldProto = pb::FieldDescriptorProto;
using ByName = std::map<std::string, const pb::DescriptorProto*>;  // by the full name, after a dot

std::string type_text(const FieldProto& field) {
  return field.has_type_name()
             ? field.type_name()
             : pb::FieldDescriptor::TypeName(static_cast<pb::FieldDescriptor::Type>(field.type()));
}

std::string range_text(int64_t first, int64_t last, int64_t highest) {
  if (first == last) return fmt::to_string(first);
  return fmt::format("{} to {}", first, last >= highest ? "max" : fmt::to_string(last));
}

// The nested types that the text of a field declares: groups, and the entries of maps that no message follows.
ByName declared_by_fields(const pb::DescriptorProto& message, const std::string& name) {
  ByName nested, declared;
  std::set<const pb::DescriptorProto*> last_entries;
  for (const pb::DescriptorProto& type : message.nested_type()) {
    nested.emplace(name + '.' + type.name(), &type);
    if (!type.options().map_entry()) last_entries.clear();
    if (type.options().map_entry() && type.field_size() == 2) last_entries.insert(&type);
  }
  for (const FieldProto& field : message.field())
    if (const auto found = nested.find(field.type_name());
        found != nested.end() &&
        (field.type() == FieldProto::TYPE_GROUP || last_entries.contains(found->second)))
      declared.insert(*found);
  return declared;
}

class SourcePrinter {
 public:
  SourcePrinter(const pb::FileDescriptorProto& file, CustomOptions& custom) : file_(file), custom_(custom) {}

  std::string run() && {
    line(fmt::format("syntax = \"{}\";", is_proto3_ ? "proto3" : "proto2"));
    if (!file_.package().empty()) line(fmt::format("package {};", file_.package()));
    const std::set<int> are_public(file_.public_dependency().begin(), file_.public_dependency().end());
    for (int index = 0; index < file_.dependency_size(); ++index)
      line(fmt::format("import {}{};", are_public.contains(index) ? "public " : "",
                       string_literal(file_.dependency(index))));
    print_options(file_);
    const std::string scope = file_.package().empty() ? "" : '.' + file_.package();
    for (const pb::DescriptorProto& message : file_.message_type())
      print_message("message " + message.name(), message, scope);
    print_enums_and_extensions(file_);
    for (const pb::ServiceDescriptorProto& service : file_.service()) print_service(service);
    return std::move(out_);
  }

 private:
  void line(std::string_view text) { out_.append(2 * depth_, ' ').append(text) += '\n'; }

  void block(const std::string& head, const auto& print_body) {
    if (depth_ == 0) out_ += '\n';
    line(head + " {");
    ++depth_;
    print_body();
    --depth_;
    line("}");
  }

  std::vector<std::string> options_of(const auto& element) {
    return custom_.print(element.options(), element.options().uninterpreted_option());
  }
  void print_options(const auto& element) {
    for (const std::string& option : options_of(element)) line("option " + option + ';');
  }
  static std::string in_brackets(const std::vector<std::string>& options) {
    return options.empty() ? "" : fmt::format(" [{}]", fmt::join(options, ", "));
  }

  std::string number_and_options(const FieldProto& field) {
    std::vector<std::string> options = options_of(field);
    if (field.has_json_name() && field.json_name() != default_json_name(field.name()))
      options.push_back("json_name = " + string_literal(field.json_name()));
    if (field.has_default_value()) {
      std::string value = field.default_value();
      if (field.type() == FieldProto::TYPE_STRING) value = string_literal(value);
      if (field.type() == FieldProto::TYPE_BYTES) value = '"' + value + '"';  // it is escaped already
      options.push_back("default = " + value);
    }
    return fmt::format("= {}{}", field.number(), in_brackets(options));
  }

  std::string label_of(const FieldProto& field) const {
    if (field.label() == FieldProto::LABEL_REPEATED) return "repeated ";
    if (field.label() == FieldProto::LABEL_REQUIRED) return "required ";
    return field.proto3_optional() || (!is_proto3_ && !field.has_oneof_index()) ? "optional " : "";
  }

  void print_field(const FieldProto& field, ByName& declared, const std::string& scope) {
    const auto own = declared.extract(field.type_name());
    const pb::DescriptorProto* type = own ? own.mapped() : nullptr;
    if (type && field.type() == FieldProto::TYPE_GROUP)
      return print_message(
          fmt::format("{}group {} {}", label_of(field), type->name(), number_and_options(field)), *type,
          scope);
    const std::string kind =
        type ? fmt::format("map<{}, {}>", type_text(type->field(0)), type_text(type->field(1)))
             : label_of(field) + type_text(field);
    line(fmt::format("{} {} {};", kind, field.name(), number_and_options(field)));
  }

  void print_fields(const pb::DescriptorProto& message, ByName& declared, const std::string& name) {
    const auto oneof_of = [&](const FieldProto& field) {
      const bool is_member = field.has_oneof_index() && !field.proto3_optional() &&
                             field.oneof_index() < message.oneof_decl_size();
      return is_member ? field.oneof_index() : -1;
    };
    std::map<int, std::vector<const FieldProto*>> oneofs;
    for (const FieldProto& field : message.field()) oneofs[oneof_of(field)].push_back(&field);
    for (const FieldProto& field : message.field()) {
      const int index = oneof_of(field);
      if (index < 0) print_field(field, declared, name);
      if (index < 0 || oneofs[index].front() != &field) continue;
      block("oneof " + message.oneof_decl(index).name(), [&] {
        print_options(message.oneof_decl(index));
        for (const FieldProto* member : oneofs[index]) print_field(*member, declared, name);
      });
    }
  }

  // Nested messages come before the fields, because Go's clients give an entry the position of its field.
  void print_message(const std::string& head, const pb::DescriptorProto& message, const std::string& scope) {
    const std::string name = scope + '.' + message.name();
    ByName declared = declared_by_fields(message, name);
    block(head, [&] {
      print_options(message);
      for (const pb::DescriptorProto& type : message.nested_type())
        if (!declared.contains(name + '.' + type.name())) print_message("message " + type.name(), type, name);
      print_enums_and_extensions(message);
      print_fields(message, declared, name);
      for (const auto& range : message.extension_range())
        line("extensions " +
             range_text(range.start(), int64_t{range.end()} - 1, pb::FieldDescriptor::kMaxNumber) + ';');
      print_reserved(message, 1, pb::FieldDescriptor::kMaxNumber);
    });
  }

  // The ranges of a message end behind their last number, and those of an enum at it.
  void print_reserved(const auto& type, int64_t behind, int64_t highest) {
    for (const auto& range : type.reserved_range())
      line("reserved " + range_text(range.start(), range.end() - behind, highest) + ';');
    for (const std::string& name : type.reserved_name()) line("reserved " + string_literal(name) + ';');
  }

  void print_enums_and_extensions(const auto& parent) {
    for (const pb::EnumDescriptorProto& type : parent.enum_type())
      block("enum " + type.name(), [&] {
        print_options(type);
        for (const pb::EnumValueDescriptorProto& value : type.value())
          line(fmt::format("{} = {}{};", value.name(), value.number(), in_brackets(options_of(value))));
        print_reserved(type, 0, INT32_MAX);
      });
    ByName none;
    for (const FieldProto& field : parent.extension())
      block("extend " + field.extendee(), [&] { print_field(field, none, ""); });
  }

  void print_service(const pb::ServiceDescriptorProto& service) {
    block("service " + service.name(), [&] {
      print_options(service);
      for (const pb::MethodDescriptorProto& method : service.method())
        block(fmt::format("rpc {}({}{}) returns ({}{})", method.name(),
                          method.client_streaming() ? "stream " : "", method.input_type(),
                          method.server_streaming() ? "stream " : "", method.output_type()),
              [&] { print_options(method); });
    });
  }

  const pb::FileDescriptorProto& file_;
  const bool is_proto3_ = file_.syntax() == "proto3";
  CustomOptions& custom_;
  std::string out_;
  size_t depth_ = 0;
};

}  // namespace

std::string print_source(const pb::FileDescriptorProto& file, CustomOptions& custom) {
  return SourcePrinter(file, custom).run();
}

}  // namespace moldau::registry::proto
