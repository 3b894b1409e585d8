#include "formats/json/json_codec.h"

#include "base/utf8.h"
#include "formats/json/validator.h"

namespace moldau::registry::json_schema {
namespace {

class JsonCodec final : public Codec {
 public:
  explicit JsonCodec(const SchemaSource& source)
      : schema_(parse_schema(source)),
        patterns_(schema_ && source.keeps_patterns ? compile_patterns(**schema_) : Patterns()) {}

  Result<Converted> decode(Bytes payload) const override {
    TRY_ASSIGN(JsonDocument document, compact_json(as_text(payload)));
    TRY(json::check(as_text(payload)));
    return Converted{std::move(document.compact), is_utf8(as_text(payload)) ? "" : "a string is not UTF-8"};
  }

  Result<Converted> encode(std::string_view json_text) const override {
    if (!schema_) return std::unexpected(schema_.error());
    TRY_ASSIGN(JsonDocument document, read_json_to_encode(json_text));
    TRY_ASSIGN(std::string note, validate(**schema_, document));
    return Converted{std::move(document.compact), std::move(note)};
  }

  Status check(const Payload& payload, WorkBudget& work) const override {
    if (!schema_) return std::unexpected(schema_.error());
    return check_text(**schema_, patterns_, as_text(payload.bytes), work);
  }

  std::string_view record_name(const Payload& /*payload*/) const override {
    return json::as_string(json::find(schema_ ? &(*schema_)->documents.front() : nullptr, "title"))
        .value_or("");
  }

 private:
  Result<std::unique_ptr<Schema>> schema_;  // an error does not prevent decoding, which needs no schema
  Patterns patterns_;
};

}  // namespace

Result<std::shared_ptr<const Codec>> compile(const SchemaSource& source) {
  return std::make_shared<const JsonCodec>(source);
}

}  // namespace moldau::registry::json_schema
