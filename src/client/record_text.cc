#include "client/record_text.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/json/json.h"
#include "base/utf8.h"
#include "protocol/base64.h"

namespace moldau::client {
namespace {

// Text under `name`, or bytes under name_base64; null or neither: nothing.
Result<std::optional<std::string>> read_bytes(const json::Value& object, const std::string& name) {
  if (const json::Value* text = json::find(&object, name); text && !text->is_null()) {
    if (!text->is_string()) return invalid_request(fmt::format("{} must be a string or null", name));
    return std::optional(std::string(text->get_string()));
  }
  const json::Value* coded = json::find(&object, name + "_base64");
  if (!coded || coded->is_null()) return std::optional<std::string>{};
  auto bytes = coded->is_string() ? protocol::parse_base64(coded->get_string()) : std::nullopt;
  if (!bytes) return invalid_request(fmt::format("{}_base64 must be base64", name));
  return bytes;
}

template <class T>
Result<std::optional<T>> read_number(const json::Value& object, std::string_view name) {
  const json::Value* value = json::find(&object, name);
  const std::optional<T> number = json::as_integer<T>(value);
  if (!number && value && !value->is_null())
    return invalid_request(fmt::format("{} must be an integer", name));
  return number;
}

}  // namespace

std::string bytes_member(std::string_view name, const std::optional<Bytes>& bytes) {
  if (!bytes) return fmt::format(R"("{}":null)", name);
  if (!is_utf8(as_text(*bytes))) return fmt::format(R"("{}_base64":"{}")", name, protocol::to_base64(*bytes));
  return fmt::format(R"("{}":{})", name, json::serialize(json::Value(as_text(*bytes))));
}

std::string record_json(std::string_view topic, int32_t partition, const RecordView& record,
                        std::string_view key_members, std::string_view value_members) {
  std::vector<std::string> headers;
  for (const HeaderView& header : record.headers)
    headers.push_back(fmt::format(R"({{"key":{},{}}})", json::serialize(json::Value(header.key)),
                                  bytes_member("value", header.value)));
  return fmt::format(R"({{"topic":{},"partition":{},"offset":{},"timestamp":{},{},{},"headers":[{}]}})",
                     json::serialize(json::Value(topic)), partition, record.offset.value, record.timestamp,
                     key_members, value_members, fmt::join(headers, ","));
}

Result<RecordToSend> read_record_object(const json::Value& object) {
  if (!object.is_object())
    return invalid_request("a record must be an object, as in {\"key\":\"k\",\"value\":\"v\"}");
  constexpr std::string_view kKnown[] = {"topic", "partition", "offset",       "timestamp", "key",
                                         "value", "headers",   "value_base64", "key_base64"};
  for (const auto& member : object.get_object())
    if (std::ranges::find(kKnown, std::string_view(member.key())) == std::end(kKnown))
      return invalid_request(fmt::format("unknown record field {}", std::string_view(member.key())));
  RecordToSend out;
  TRY_ASSIGN(out.key, read_bytes(object, "key"));
  TRY_ASSIGN(out.value, read_bytes(object, "value"));
  TRY_ASSIGN(out.timestamp, read_number<WallMs>(object, "timestamp"));
  if (out.timestamp.value_or(0) < -1)
    return invalid_request("timestamp must be 0 or greater, or -1 for none");
  TRY_ASSIGN(out.partition, read_number<int32_t>(object, "partition"));
  out.source_topic = json::as_string(json::find(&object, "topic"));
  const json::Value* headers = json::find(&object, "headers");
  if (!headers) return out;
  if (!headers->is_array()) return invalid_request("headers must be an array of {\"key\":…,\"value\":…}");
  for (const json::Value& header : headers->get_array()) {
    const auto key = json::as_string(json::find(&header, "key"));
    if (!key) return invalid_request("a header must be {\"key\":\"k\",\"value\":\"v\"}");
    TRY_ASSIGN(auto value, read_bytes(header, "value"));
    out.headers.emplace_back(*key, std::move(value));
  }
  return out;
}

int32_t partition_of_key(std::string_view key, int32_t partitions) {
  // MurmurHash2 with Kafka's seed, its sign bit dropped.
  constexpr uint32_t kMix = 0x5bd1e995;
  const auto* p = reinterpret_cast<const uint8_t*>(key.data());
  size_t left = key.size();
  uint32_t hash = 0x9747b28cu ^ static_cast<uint32_t>(left);
  for (; left >= 4; left -= 4, p += 4) {
    uint32_t k = static_cast<uint32_t>(p[0]) | static_cast<uint32_t>(p[1]) << 8 |
                 static_cast<uint32_t>(p[2]) << 16 | static_cast<uint32_t>(p[3]) << 24;
    k *= kMix;
    k ^= k >> 24;
    hash = hash * kMix ^ k * kMix;
  }
  if (left > 2) hash ^= static_cast<uint32_t>(p[2]) << 16;
  if (left > 1) hash ^= static_cast<uint32_t>(p[1]) << 8;
  if (left > 0) hash = (hash ^ p[0]) * kMix;
  hash ^= hash >> 13;
  hash *= kMix;
  hash ^= hash >> 15;
  return static_cast<int32_t>(hash & 0x7fffffffu) % partitions;
}

}  // namespace moldau::client
