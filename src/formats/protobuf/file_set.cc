#include "formats/protobuf/file_set.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/quote.h"
#include "formats/protobuf/file_parser.h"
#include "formats/protobuf/library_call.h"

namespace moldau::registry::proto {
namespace {

constexpr size_t kMaxWidth = 10'000;
constexpr size_t kMaxMessages = 5'000;   // the library recurses along a chain of message fields
constexpr size_t kMaxSymbolBytes = 256;  // one byte of a record prints a symbol

struct FirstBuildError final : pb::DescriptorPool::ErrorCollector {
  void AddError(const std::string&, const std::string& element, const pb::Message*, ErrorLocation,
                const std::string& message) override {
    if (text.empty()) text = fmt::format("{}: {}", quote(element), library_message(message));
  }
  std::string text;
};

}  // namespace

Result<pb::FileDescriptorProto> FileSet::load_import(const std::string& path, const SchemaSource& source) {
  pb::FileDescriptorProto file;
  if (const pb::FileDescriptor* known = well_known_file(path)) {
    known->CopyTo(&file);
    return file;
  }
  const auto reference = std::ranges::find(source.references, path, &SchemaText::name);
  if (reference != source.references.end()) return parse_file(*reference);
  if (const auto text = standard_file_text(path)) return parse_file({path, *text});
  if (missing_.size() == kMaxSchemaReferences)
    return invalid_file(source.root.name, "it has too many imports");
  missing_.insert(path);
  file.set_name(path);
  return file;
}

Status FileSet::build(const SchemaSource& source) {
  TRY_ASSIGN(const auto file, parse_file(source.root));
  TRY_ASSIGN(root_, add(file, source));
  return {};
}

Status FileSet::import(const std::string& path, const SchemaSource& source) {
  if (pool_.FindFileByName(path)) return {};
  if (started_.contains(path))
    return invalid_file(source.root.name, fmt::format("the import {} forms a cycle", quote(path)));
  TRY_ASSIGN(const auto imported, load_import(path, source));
  TRY(add(imported, source));
  return {};
}

Declared FileSet::find_type(const std::string& full_name) const {
  if (pool_.FindMessageTypeByName(full_name)) return Declared::kMessage;
  return pool_.FindEnumTypeByName(full_name) ? Declared::kEnum : Declared::kNothing;
}

Result<const pb::FileDescriptor*> FileSet::add(const pb::FileDescriptorProto& file,
                                               const SchemaSource& source) {
  started_.insert(file.name());
  for (const std::string& path : file.dependency()) TRY(import(path, source));
  if (const Status fits = measure(file.message_type(), file.enum_type()); !fits)
    return invalid_file(file.name(), fits.error().message);
  FirstBuildError error;
  const pb::FileDescriptor* built = pool_.BuildFileCollectingErrors(file, &error);
  if (built) return built;
  if (!missing_.empty() && error.text.contains("not defined"))
    error.text += fmt::format(" Also, the import {} is not among its references", quote(*missing_.begin()));
  return invalid_file(file.name(), error.text);
}

Status FileSet::measure(const Messages& messages, const Enums& enums) {
  for (const auto& type : enums) {
    max_width_ = std::max(max_width_, static_cast<size_t>(type.value_size()));
    for (const auto& value : type.value())
      if (value.name().size() > kMaxSymbolBytes)
        return invalid_request(
            fmt::format("the name {} exceeds {} bytes", quote(value.name()), kMaxSymbolBytes));
  }
  for (const auto& type : messages) {
    if (++messages_ > kMaxMessages)
      return invalid_request(fmt::format("it has more than {} messages", kMaxMessages));
    max_width_ = std::max(max_width_, static_cast<size_t>(type.field_size()));
    TRY(measure(type.nested_type(), type.enum_type()));
  }
  if (max_width_ > kMaxWidth)
    return invalid_request(fmt::format("a type has more than {} fields or values", kMaxWidth));
  return {};
}

Result<const pb::Descriptor*> FileSet::find_message(const std::string& name) const {
  if (name.empty() && root_->message_type_count() > 0) return root_->message_type(0);
  for (const std::string& full_name : {root_->package() + '.' + name, name})
    if (const pb::Descriptor* found = pool_.FindMessageTypeByName(full_name)) return found;
  if (root_->message_type_count() == 0) return invalid_request("the Protobuf schema has no message");
  std::string names = root_->message_type(0)->full_name();
  for (int index = 1; index < root_->message_type_count(); ++index)
    names += ", " + root_->message_type(index)->full_name();
  return invalid_request(
      fmt::format("the Protobuf schema has no message {}; it has {}", quote(name), library_message(names)));
}

}  // namespace moldau::registry::proto
