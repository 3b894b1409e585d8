#include "formats/protobuf/custom_options.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/text_format.h>

#include "formats/protobuf/file_parser.h"

namespace moldau::registry::proto {
namespace {

constexpr size_t kMaxOptionsOfType = 1000;
constexpr int kMaxOptionDepth = 30;
constexpr std::string_view kHolderPackage = "moldau.holders";

std::string written_value(const pb::UninterpretedOption& option) {
  if (option.has_aggregate_value()) return "{ " + option.aggregate_value() + " }";
  if (option.has_string_value()) return string_literal(option.string_value());
  if (option.has_positive_int_value()) return fmt::to_string(option.positive_int_value());
  if (option.has_negative_int_value()) return fmt::to_string(option.negative_int_value());
  return option.has_double_value() ? fmt::format("{:#}", option.double_value()) : option.identifier_value();
}

std::string written_name(const pb::UninterpretedOption& option) {
  std::string name;
  for (const auto& part : option.name())
    name +=
        (name.empty() ? "" : ".") + (part.is_extension() ? '(' + part.name_part() + ')' : part.name_part());
  return name;
}

void print_option(const std::string& name, const pb::Message& message, const pb::FieldDescriptor& field,
                  std::vector<std::string>& out) {
  pb::TextFormat::Printer printer;
  printer.SetSingleLineMode(true);
  printer.SetUseUtf8StringEscaping(true);
  printer.SetHideUnknownFields(true);
  const int count = field.is_repeated() ? message.GetReflection()->FieldSize(message, &field) : 1;
  for (int index = 0; index < count; ++index) {
    std::string value;
    printer.PrintFieldValueToString(message, &field, field.is_repeated() ? index : -1, &value);
    out.push_back(field.message_type() ? fmt::format("{} = {{ {}}}", name, value)
                                       : fmt::format("{} = {}", name, value));
  }
}

std::vector<const pb::FieldDescriptor*> set_fields(const pb::Message& message) {
  std::vector<const pb::FieldDescriptor*> fields;
  message.GetReflection()->ListFields(message, &fields);
  return fields;
}

// With the keys of maps in order.
std::string stable_bytes(const pb::Message& message) {
  std::string bytes;
  {
    pb::io::StringOutputStream stream(&bytes);
    pb::io::CodedOutputStream out(&stream);
    out.SetSerializationDeterministic(true);
    message.SerializePartialToCodedStream(&out);
  }
  return bytes;
}

}  // namespace

std::string string_literal(const std::string& text) {
  return '"' + absl::Utf8SafeCEscape(text) + '"';
}

// Confluent's options need no import.
void CustomOptions::load() {
  is_loaded_ = true;
  for (const std::string_view path : {kConfluentOptionsFile, kRecentOptionsFile})
    (void)files_.import(std::string(path), source_);
  add_definitions(source_.root.text);
  for (const SchemaText& reference : source_.references) add_definitions(reference.text);
  for (const std::string_view path : {kConfluentOptionsFile, kRecentOptionsFile})
    add_definitions(standard_file_text(path).value_or(""));
  pb::FileDescriptorProto file;
  file.set_name("moldau/holders");
  file.set_package(std::string(kHolderPackage));
  for (const std::string& path : imports_) file.add_dependency(path);
  for (const auto& [name, extensions] : by_type_) {
    *file.add_message_type() = extensions.holder;
    file.mutable_message_type()->rbegin()->set_name(name);
  }
  pool_.BuildFile(file);
}

void CustomOptions::add_definitions(const std::string& text) {
  auto file = parse_whole_file(text);
  if (!file || !check_scopes(*file)) return;
  link_file(*file, [this](const std::string& name) { return files_.find_type(name); });
  for (const auto& field : file->extension()) add_definition(field, file->package());
  for_each_message(*file, [this](const pb::DescriptorProto& message, const std::string& name) {
    for (const auto& field : message.extension()) add_definition(field, name);
  });
}

void CustomOptions::add_definition(const pb::FieldDescriptorProto& field, const std::string& scope) {
  if (!field.extendee().starts_with(".google.protobuf.")) return;
  const auto* extended =
      pb::DescriptorPool::generated_pool()->FindMessageTypeByName(field.extendee().substr(1));
  if (!extended || extended->FindFieldByNumber(field.number())) return;
  if (field.has_type_name()) {
    const pb::FileDescriptor* home = files_.pool().FindFileContainingSymbol(field.type_name().substr(1));
    if (!home) return;
    imports_.insert(home->name());
  }
  Extensions& extensions = by_type_[extended->name()];
  const std::string name = name_in_scope(scope, field.name());
  if (extensions.names.size() == kMaxOptionsOfType || !extensions.names.emplace(field.number(), name).second)
    return;
  extensions.numbers.emplace(name, field.number());
  pb::FieldDescriptorProto& plain = *extensions.holder.add_field();
  plain.set_name(fmt::format("option{}", field.number()));
  plain.set_number(field.number());
  plain.set_label(field.label());
  plain.set_type(field.type());
  if (field.has_type_name()) plain.set_type_name(field.type_name());
}

std::unique_ptr<pb::Message> CustomOptions::read(const pb::Message& options) {
  if (!is_loaded_) load();
  const pb::Descriptor* type =
      pool_.FindMessageTypeByName(fmt::format("{}.{}", kHolderPackage, options.GetDescriptor()->name()));
  if (!type) return nullptr;
  std::unique_ptr<pb::Message> holder(factory_.GetPrototype(type)->New());
  std::string bytes;
  options.GetReflection()->GetUnknownFields(options).SerializeToString(&bytes);
  return holder->ParsePartialFromString(bytes) ? std::move(holder) : nullptr;
}

// `(a).b.c = 1` is the text `option7 { b { c: 1 } }` of the holder.
bool CustomOptions::merge(const pb::UninterpretedOption& option, std::string scope,
                          pb::Message& holder) const {
  const auto extensions = by_type_.find(holder.GetDescriptor()->name());
  if (extensions == by_type_.end() || option.name().empty() || option.name_size() > kMaxOptionDepth)
    return false;
  const auto& numbers = extensions->second.numbers;
  std::string name = option.name(0).name_part();
  if (!option.name(0).is_extension()) name = fmt::format(".{}{}", kRecentOptionsPrefix, name);
  if (name.starts_with('.')) {
    name.erase(0, 1);
    scope.clear();
  }
  while (!scope.empty() && !numbers.contains(name_in_scope(scope, name)))
    scope.resize(scope.contains('.') ? scope.rfind('.') : 0);
  const auto found = numbers.find(name_in_scope(scope, name));
  if (found == numbers.end()) return false;
  std::string text = fmt::format("option{}", found->second);
  for (int index = 1; index < option.name_size(); ++index) text += " { " + option.name(index).name_part();
  text += ": " + written_value(option) + std::string(static_cast<size_t>(option.name_size() - 1), '}');
  pb::TextFormat::Parser parser;
  parser.AllowPartialMessage(true);
  parser.SetRecursionLimit(kMaxOptionDepth);
  const std::unique_ptr<pb::Message> one(holder.New());
  if (!parser.MergeFromString(text, one.get())) return false;
  holder.MergeFrom(*one);
  return true;
}

void CustomOptions::interpret(pb::Message& options, Uninterpreted& rest, const std::string& scope) {
  if (rest.empty() && options.GetReflection()->GetUnknownFields(options).empty()) return;
  const std::unique_ptr<pb::Message> holder = read(options);
  if (!holder) return;
  Uninterpreted written;
  written.Swap(&rest);
  for (pb::UninterpretedOption& option : written)
    if (!merge(option, scope, *holder)) *rest.Add() = std::move(option);
  options.GetReflection()->MutableUnknownFields(&options)->ParseFromString(stable_bytes(*holder));
}

std::vector<std::string> CustomOptions::print(const pb::Message& options, const Uninterpreted& rest) {
  std::vector<std::string> out;
  for (const pb::FieldDescriptor* field : set_fields(options))
    if (!field->message_type()) print_option(field->name(), options, *field, out);
  if (const auto holder =
          options.GetReflection()->GetUnknownFields(options).empty() ? nullptr : read(options))
    for (const pb::FieldDescriptor* field : set_fields(*holder)) {
      const std::string& name = by_type_[options.GetDescriptor()->name()].names[field->number()];
      print_option(name.starts_with(kRecentOptionsPrefix) ? name.substr(kRecentOptionsPrefix.size())
                                                          : '(' + name + ')',
                   *holder, *field, out);
    }
  for (const pb::UninterpretedOption& option : rest)
    out.push_back(written_name(option) + " = " + written_value(option));
  return out;
}

}  // namespace moldau::registry::proto
