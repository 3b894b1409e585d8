#include "registry/protobuf/protobuf_codec.h"

#include <fmt/format.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/type_resolver_util.h>

#include <protozero/buffer_string.hpp>
#include <protozero/varint.hpp>

#include "base/quote.h"
#include "base/reader.h"
#include "registry/codec/json_text.h"
#include "registry/codec/traversal.h"
#include "registry/protobuf/library_call.h"
#include "registry/protobuf/wire_check.h"

namespace moldau::registry::proto {
namespace {

constexpr const char* kTypeUrlPrefix = "type.googleapis.com";

std::string type_url(const pb::Descriptor& type) {
  return fmt::format("{}/{}", kTypeUrlPrefix, type.full_name());
}

// The library starts a message with "(path)" or with nothing, and then often a colon.
Status to_status(const pb::util::Status& status) {
  if (status.ok()) return {};
  std::string_view text(status.message().data(), status.message().size());
  std::string field;
  if (const size_t end = text.find(')'); text.starts_with('(') && end != text.npos) {
    field = fmt::format("field {}: ", quote(text.substr(1, end - 1)));
    text.remove_prefix(end + 1);
  }
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(": ")));
  return invalid_request(field + library_message(text));
}

// Message indexes are a count, then the position of the message at each level of nesting. A count of 0 stands for [0].
Result<const pb::Descriptor*> read_indexes(Reader& in, const pb::FileDescriptor& file) {
  const int count = in.varint();
  const pb::Descriptor* type = nullptr;
  for (int level = 0; level < std::max(count, 1); ++level) {
    const int index = count == 0 ? 0 : in.varint();
    if (!in.ok() || count < 0 || index < 0 ||
        index >= (type ? type->nested_type_count() : file.message_type_count()))
      return invalid_request("the message indexes name no message of the schema");
    type = type ? type->nested_type(index) : file.message_type(index);
  }
  return type;
}

std::string write_indexes(const pb::Descriptor& message) {
  std::vector<int> numbers;
  for (const pb::Descriptor* type = &message; type; type = type->containing_type())
    numbers.push_back(type->index());
  if (numbers != std::vector{0}) numbers.push_back(static_cast<int>(numbers.size()));
  std::string out;
  for (auto number = numbers.rbegin(); number != numbers.rend(); ++number)
    protozero::add_varint_to_buffer(&out, zigzag(*number));
  return out;
}

class ProtobufCodec final : public Codec {
 public:
  Status build(const SchemaSource& source) {
    TRY(files_.build(source));
    TRY_ASSIGN(message_, files_.find_message(source.message));
    if (!source.message_indexes) return {};
    if (message_->file() != &files_.root())
      return invalid_request(
          fmt::format("the message {} is in an import, not in the schema itself", quote(source.message)));
    indexes_ = write_indexes(*message_);
    return {};
  }

  Result<Converted> decode(Bytes payload) const override {
    Reader in(payload);
    TRY_ASSIGN(const pb::Descriptor* type, read_type(in));
    TRY_ASSIGN(std::string text, call_library([&] { return to_json(*type, in.text(in.remaining())); }));
    return Converted{std::move(text), {}, type->full_name()};
  }

  Result<Converted> encode(std::string_view json_text) const override {
    TRY_ASSIGN(const JsonDocument document, read_json_to_encode(json_text));
    TRY(Traversal(json_text.size()).spend(document.values * files_.max_width() / kComparisonsPerUnit));
    TRY_ASSIGN(const std::string bytes, call_library([&] { return from_json(document.compact); }));
    return Converted{indexes_ + bytes};
  }

 private:
  Result<const pb::Descriptor*> read_type(Reader& in) const {
    return indexes_.empty() ? message_ : read_indexes(in, files_.root());
  }

  Result<std::string> to_json(const pb::Descriptor& type, std::string_view bytes) const {
    TRY_ASSIGN(const WireSummary summary, check_wire(type, bytes));
    TRY_ASSIGN(const std::string normal, normalize(type, bytes));
    pb::util::JsonPrintOptions options;
    options.preserve_proto_field_names = true;
    options.always_print_primitive_fields =
        summary.only_proto3;  // in proto2, an absent field differs from its default
    std::string text;
    TRY(to_status(pb::util::BinaryToJsonString(resolver_.get(), type_url(type), normal, &text, options)));
    TRY_ASSIGN(JsonDocument document, read_json(text));
    return std::move(document.compact);
  }

  Result<std::string> from_json(const std::string& text) const {
    std::string bytes;
    TRY(to_status(pb::util::JsonToBinaryString(resolver_.get(), type_url(*message_), text, &bytes)));
    TRY(check_wire(*message_, bytes));
    return normalize(*message_, bytes);
  }

  // Returns the bytes that generated code would write: fields merged, packed and in order. The JSON printer relies on
  // that, and equal keys must have equal bytes to reach the same partition.
  Result<std::string> normalize(const pb::Descriptor& type, std::string_view bytes) const {
    const std::unique_ptr<pb::Message> message(factory_.GetPrototype(&type)->New());
    if (!message->ParsePartialFromString(std::string(bytes)))
      return invalid_request("the data is not a valid " + type.full_name());
    if (!message->IsInitialized())
      return invalid_request("required fields are missing: " +
                             library_message(message->InitializationErrorString()));
    std::string out;
    {
      pb::io::StringOutputStream stream(&out);
      pb::io::CodedOutputStream coded(&stream);
      coded.SetSerializationDeterministic(true);
      message->SerializePartialToCodedStream(&coded);
    }
    return out;
  }

  FileSet files_;
  mutable pb::DynamicMessageFactory factory_;  // thread-safe
  std::unique_ptr<pb::util::TypeResolver> resolver_{
      pb::util::NewTypeResolverForDescriptorPool(kTypeUrlPrefix, &files_.pool())};
  const pb::Descriptor* message_ = nullptr;
  std::string indexes_;  // of message_; empty if payloads have none
};

}  // namespace

Result<std::shared_ptr<const Codec>> compile(const SchemaSource& source) {
  auto codec = std::make_shared<ProtobufCodec>();
  TRY(call_library([&] { return codec->build(source); }));
  return codec;
}

}  // namespace moldau::registry::proto
