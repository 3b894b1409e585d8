#include "formats/avro/avro_codec.h"

#include "formats/avro/byte_values.h"
#include "formats/avro/checker.h"
#include "formats/avro/decoder.h"
#include "formats/avro/encoder.h"
#include "formats/codec/json_text.h"

namespace moldau::registry::avro {
namespace {

Result<Converted> without_note(Result<std::string> data) {
  if (!data) return std::unexpected(data.error());
  return Converted{*std::move(data)};
}

class AvroCodec final : public Codec {
 public:
  explicit AvroCodec(std::unique_ptr<Schema> schema) : schema_(std::move(schema)) {}

  Result<Converted> decode(Bytes payload) const override {
    TRY(check_value_size(payload.size()));
    if (is_raw()) return without_note(bytes_to_json(*schema_->root, as_text(payload)));
    return decode_value(*schema_->root, payload);
  }

  Result<Converted> encode(std::string_view json_text) const override {
    if (!is_raw()) return without_note(encode_value(*schema_->root, json_text));
    TRY_ASSIGN(const JsonDocument document, read_json_to_encode(json_text));
    return without_note(bytes_from_json(*schema_->root, document.value, JsonNumbers(document)));
  }

  Status check(const Payload& payload, WorkBudget& work) const override {
    return is_raw() ? Status() : check_value(*schema_->root, payload.bytes, work);
  }

  std::string_view record_name(const Payload& /*payload*/) const override {
    return schema_->root->kind == Kind::kRecord ? std::string_view(schema_->root->name) : "";
  }

 private:
  // For the schema "bytes", Confluent's serializers write the bytes without their length.
  bool is_raw() const { return schema_->root->kind == Kind::kBytes; }

  std::unique_ptr<const Schema> schema_;
};

}  // namespace

Result<std::shared_ptr<const Codec>> compile(const SchemaSource& source) {
  TRY_ASSIGN(auto schema, parse_schema(source));
  return std::make_shared<const AvroCodec>(std::move(schema));
}

}  // namespace moldau::registry::avro
