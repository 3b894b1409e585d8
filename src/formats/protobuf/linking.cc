#include "formats/protobuf/linking.h"

namespace moldau::registry::proto {
namespace {

// All standard options are strings, flags or enums.
bool set_standard_option(pb::Message& options, const pb::UninterpretedOption& option) {
  if (option.name_size() != 1 || option.name(0).is_extension()) return false;
  const pb::FieldDescriptor* field = options.GetDescriptor()->FindFieldByName(option.name(0).name_part());
  if (!field || field->is_repeated()) return false;
  const pb::Reflection& reflection = *options.GetReflection();
  const std::string& word = option.identifier_value();
  if (field->cpp_type() == pb::FieldDescriptor::CPPTYPE_STRING && option.has_string_value())
    reflection.SetString(&options, field, option.string_value());
  else if (field->cpp_type() == pb::FieldDescriptor::CPPTYPE_BOOL && (word == "true" || word == "false"))
    reflection.SetBool(&options, field, word == "true");
  else if (field->enum_type() && field->enum_type()->FindValueByName(word))
    reflection.SetEnum(&options, field, field->enum_type()->FindValueByName(word));
  else
    return false;
  return true;
}

void visit_messages(pb::RepeatedPtrField<pb::DescriptorProto>& messages, const std::string& scope,
                    const std::function<void(pb::DescriptorProto&, const std::string&)>& visit) {
  for (pb::DescriptorProto& message : messages) {
    const std::string name = name_in_scope(scope, message.name());
    visit(message, name);
    visit_messages(*message.mutable_nested_type(), name, visit);
  }
}

class Linker {
 public:
  Linker(std::string package, const FindType& find, const EditOptions& edit)
      : package_(std::move(package)), find_(find), edit_(edit) {}

  void read_options(auto& element, const std::string& scope) const {
    if (!element.has_options()) return;
    auto& options = *element.mutable_options();
    Uninterpreted written;
    written.Swap(options.mutable_uninterpreted_option());
    for (pb::UninterpretedOption& option : written)
      if (!set_standard_option(options, option)) *options.add_uninterpreted_option() = std::move(option);
    if (edit_) edit_(options, *options.mutable_uninterpreted_option(), scope);
    if (options.ByteSizeLong() == 0) element.clear_options();
  }

  // The enums and extensions of a file or a message.
  void link_declarations(auto& parent, const std::string& scope) const {
    read_options(parent, scope);
    for (pb::FieldDescriptorProto& field : *parent.mutable_extension()) link_field(field, scope);
    for (pb::EnumDescriptorProto& type : *parent.mutable_enum_type()) {
      read_options(type, scope);
      for (pb::EnumValueDescriptorProto& value : *type.mutable_value()) read_options(value, scope);
    }
  }

  void link_field(pb::FieldDescriptorProto& field, const std::string& scope) const {
    read_options(field, scope);
    if (field.has_extendee()) resolve(*field.mutable_extendee(), scope);
    if (!field.has_type_name()) return;
    const Declared declared = resolve(*field.mutable_type_name(), scope);
    if (!field.has_type())
      field.set_type(declared == Declared::kEnum ? pb::FieldDescriptorProto::TYPE_ENUM
                                                 : pb::FieldDescriptorProto::TYPE_MESSAGE);
  }

  void link_service(pb::ServiceDescriptorProto& service) const {
    read_options(service, package_);
    for (pb::MethodDescriptorProto& method : *service.mutable_method()) {
      read_options(method, package_);
      resolve(*method.mutable_input_type(), package_);
      resolve(*method.mutable_output_type(), package_);
    }
  }

 private:
  Declared resolve(std::string& name, std::string scope) const {
    if (name.starts_with('.')) return find_(name.substr(1));
    for (;; scope.resize(scope.contains('.') ? scope.rfind('.') : 0)) {
      const std::string candidate = name_in_scope(scope, name);
      if (const Declared declared = find_(candidate); declared != Declared::kNothing) {
        name = '.' + candidate;
        return declared;
      }
      if (scope.empty()) break;
    }
    name = '.' + (name.contains('.') ? name : name_in_scope(package_, name));
    return Declared::kNothing;
  }

  const std::string package_;
  const FindType& find_;
  const EditOptions& edit_;
};

}  // namespace

std::string name_in_scope(const std::string& scope, const std::string& name) {
  return scope.empty() ? name : scope + '.' + name;
}

void for_each_message(pb::FileDescriptorProto& file,
                      const std::function<void(pb::DescriptorProto&, const std::string&)>& visit) {
  visit_messages(*file.mutable_message_type(), file.package(), visit);
}

void link_file(pb::FileDescriptorProto& file, const FindType& find, const EditOptions& edit) {
  const Linker linker(file.package(), find, edit);
  linker.link_declarations(file, file.package());
  for (pb::ServiceDescriptorProto& service : *file.mutable_service()) linker.link_service(service);
  for_each_message(file, [&](pb::DescriptorProto& message, const std::string& name) {
    linker.link_declarations(message, name);
    for (pb::FieldDescriptorProto& field : *message.mutable_field()) linker.link_field(field, name);
    for (pb::OneofDescriptorProto& oneof : *message.mutable_oneof_decl()) linker.read_options(oneof, name);
  });
}

}  // namespace moldau::registry::proto
