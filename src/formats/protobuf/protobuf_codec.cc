#include "formats/protobuf/protobuf_codec.h"

#include <fmt/format.h>

#include <map>
#include <protozero/buffer_string.hpp>
#include <protozero/varint.hpp>

#include "base/quote.h"
#include "base/reader.h"
#include "formats/protobuf/checker.h"
#include "formats/protobuf/file_set.h"
#include "formats/protobuf/json_mapping.h"
#include "formats/protobuf/library_call.h"

namespace moldau::registry::proto {
namespace {

// Message indexes are a count, then the position of the message at each level of nesting. A count of 0 stands for [0].
// Null: they name no message.
const pb::Descriptor* read_indexes(Reader& in, const pb::FileDescriptor& file) {
  const int count = in.varint();
  const pb::Descriptor* type = nullptr;
  for (int level = 0; level < std::max(count, 1); ++level) {
    const int index = count == 0 ? 0 : in.varint();
    if (!in.ok() || count < 0 || index < 0 ||
        index >= (type ? type->nested_type_count() : file.message_type_count()))
      return nullptr;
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
    other_message_ = source.other_message;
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
    if (const pb::Descriptor* type = indexes_.empty() ? nullptr : read_indexes(in, files_.root()))
      return decode_message(*type, in.text(in.remaining()), finder());
    auto bare = decode_message(*message_, as_text(payload), finder());  // KafkaJS writes no indexes
    if (!bare && !indexes_.empty())
      return invalid_request("the message indexes name no message of the schema");
    return bare;
  }

  Result<Converted> encode(std::string_view json_text) const override {
    TRY_ASSIGN(const std::string bytes, encode_message(*message_, json_text, finder()));
    return Converted{indexes_ + bytes};
  }

  Status check(const Payload& payload, WorkBudget& work) const override {
    const auto [type, bytes] = split(payload);
    if (!type) return invalid_request("the message indexes name no message of the schema");
    return check_message(*type, bytes, work);
  }

  std::string_view record_name(const Payload& payload) const override {
    const pb::Descriptor* type = split(payload).first;
    return type ? std::string_view(type->full_name()) : "";
  }

 private:
  // The message that the indexes name, or null; and its bytes.
  std::pair<const pb::Descriptor*, Bytes> split(const Payload& payload) const {
    Reader in(payload.indexes.value_or(payload.bytes));
    const pb::Descriptor* type =
        payload.indexes && payload.indexes->empty() ? message_ : read_indexes(in, files_.root());
    if (!type || type->options().map_entry()) return {};
    return {type, payload.indexes ? payload.bytes : payload.bytes.last(in.remaining())};
  }

  // For one call. It keeps the other codecs that it has used.
  FindMessage finder() const {
    return [this, others = std::map<std::string, std::shared_ptr<const Codec>>()](
               std::string_view url) mutable -> const pb::Descriptor* {
      const std::string name(url.substr(url.rfind('/') + 1));
      if (const pb::Descriptor* own = files_.pool().FindMessageTypeByName(name)) return own;
      if (name.starts_with("google.protobuf."))
        return pb::DescriptorPool::generated_pool()->FindMessageTypeByName(name);
      if (!others.contains(name) && (!other_message_ || others.size() == kMaxSchemaReferences))
        return nullptr;
      if (!others.contains(name)) others[name] = other_message_(name);
      const auto* other = dynamic_cast<const ProtobufCodec*>(others[name].get());
      return other ? other->message_ : nullptr;
    };
  }

  FileSet files_;
  decltype(SchemaSource::other_message) other_message_;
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
