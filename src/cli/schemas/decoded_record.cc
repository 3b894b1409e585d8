#include "cli/schemas/decoded_record.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/json/json.h"
#include "client/record_text.h"
#include "protocol/base64.h"

namespace moldau::cli {
namespace {

// Decoded JSON is not parsed again, so that its numbers keep all their digits.
std::string decoded_members(std::string_view name, const registry::Decoding& decoding,
                            const std::optional<Bytes>& bytes) {
  if (!decoding)
    return fmt::format(R"("{0}_base64":"{1}","{0}_error":{2})", name, protocol::to_base64(*bytes),
                       json::serialize(json::Value(decoding.error().message)));
  if (!*decoding) return client::bytes_member(name, bytes);
  const registry::Decoded& decoded = **decoding;
  json::Object schema{{"format", decoded.format}, {"id", json::or_null(decoded.schema_id)}};
  if (!decoded.message.empty()) schema["message"] = decoded.message;
  if (!decoded.note.empty()) schema["note"] = decoded.note;
  return fmt::format(R"("{0}":{1},"{0}_schema":{2})", name, decoded.json, json::serialize(schema));
}

}  // namespace

RecordView DecodedRecord::view() const {
  RecordView record = original;
  if (key && *key) record.key = as_bytes((*key)->json);
  if (value && *value) record.value = as_bytes((*value)->json);
  return record;
}

std::string DecodedRecord::json(std::string_view topic, int32_t partition) const {
  return client::record_json(topic, partition, original, decoded_members("key", key, original.key),
                             decoded_members("value", value, original.value));
}

bool DecodedRecord::contains(const client::TextSearch& search) const {
  const auto has_text = [&](const std::optional<Bytes>& bytes) {
    return bytes && search.is_in(as_text(*bytes));
  };
  const RecordView record = view();
  return has_text(record.key) || has_text(record.value) ||
         std::any_of(record.headers.begin(), record.headers.end(), [&](const HeaderView& header) {
           return has_text(as_bytes(header.key)) || has_text(header.value);
         });
}

}  // namespace moldau::cli
