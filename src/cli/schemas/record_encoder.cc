#include "cli/schemas/record_encoder.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/json/json_scan.h"
#include "base/quote.h"
#include "client/json_input.h"

namespace moldau::cli {
namespace {

// A member that the object has, as it was written: parsing would round its numbers.
std::string_view member_text(std::string_view object, std::string_view name) {
  const auto take = [&object] {
    const std::string_view taken = json::take_value(object);
    json::take_value(object);  // the colon or the comma
    return taken;
  };
  object.remove_prefix(object.find('{') + 1);
  while (json::parse(take()).value() != json::Value(name)) take();
  return take();
}

// A decoded part keeps its Protobuf message, because its JSON may fit another one too.
Result<registry::SchemaChoice> with_decoded_message(registry::SchemaChoice choice, const json::Value& record,
                                                    const std::string& name) {
  const auto message = json::as_string(json::find(json::find(&record, name + "_schema"), "message"));
  if (!message || !choice.is_set()) return choice;
  if (!choice.message.empty() && *message != choice.message && !message->ends_with("." + choice.message))
    return invalid_request(fmt::format("the {0} was decoded from the message {1}, but --{0}-message is {2}",
                                       name, quote(*message), quote(choice.message)));
  choice.message = *message;
  return choice;
}

// The console's downloads mark what they could not save in full.
Status check_not_truncated(const json::Value& record) {
  const auto is_marked = [](const json::Value& object) {
    return json::find(&object, "key_truncated") || json::find(&object, "value_truncated") ||
           json::find(&object, "headers_truncated");
  };
  if (is_marked(record) || std::ranges::any_of(json::elements(json::find(&record, "headers")), is_marked))
    return invalid_request("the record is marked as truncated; `moldau consume` reads it in full");
  return {};
}

// Removes a part's JSON and its annotations from `members`. False: there is nothing to encode.
Result<bool> remove_decoded_part(json::Object& members, const std::string& name, bool has_schema) {
  if (const auto note = json::as_string(json::find(members.if_contains(name + "_schema"), "note")))
    return invalid_request(fmt::format(
        "the {} is no exact copy: {}. Consume it without --decode, or remove the note", name, quote(*note)));
  members.erase(name + "_error");
  const bool was_decoded = members.erase(name + "_schema") > 0;
  if (was_decoded && !has_schema)
    return invalid_request(fmt::format(
        "the {0} was decoded, so it needs --{0}-subject, --{0}-schema-id, --{0}-message or --{0}-format",
        name));
  const json::Value* given = members.if_contains(name);
  if (!has_schema || !given || (given->is_null() && !was_decoded)) return false;
  members.erase(name);
  return true;
}

// For invalid JSON, the commands' parser also names the likely mistake.
std::string encoding_failure(const Error& error, std::string_view text) {
  if (!error.message.starts_with("not JSON")) return error.message;
  const auto parsed = client::parse_json_input(text);
  return parsed ? error.message : parsed.error().message;
}

}  // namespace

Status RecordEncoder::encode(client::RecordToSend& record) const {
  if (record.key && key_.is_set()) TRY(set(record, registry::Part::kKey, key_, *record.key));
  if (record.value && value_.is_set()) TRY(set(record, registry::Part::kValue, value_, *record.value));
  return {};
}

Result<client::RecordToSend> RecordEncoder::parse(std::string_view line) const {
  constexpr size_t kMaxValues = 1'000'000;  // parsed, each takes far more memory than its text
  if (line.size() > kMaxValues && client::count_json_values(line) > kMaxValues)
    return invalid_request(
        fmt::format("the JSON has more than {} values; write one record on each line", kMaxValues));
  TRY_ASSIGN(json::Value parsed, client::parse_json_input(line));
  if (!parsed.is_object()) return client::read_record_object(parsed);
  TRY(check_not_truncated(parsed));
  TRY_ASSIGN(const auto key_schema, with_decoded_message(key_, parsed, "key"));
  TRY_ASSIGN(const auto value_schema, with_decoded_message(value_, parsed, "value"));
  TRY_ASSIGN(const bool encodes_key, remove_decoded_part(parsed.get_object(), "key", key_.is_set()));
  TRY_ASSIGN(const bool encodes_value, remove_decoded_part(parsed.get_object(), "value", value_.is_set()));
  TRY_ASSIGN(client::RecordToSend record, client::read_record_object(parsed));
  if (encodes_key) TRY(set(record, registry::Part::kKey, key_schema, member_text(line, "key")));
  if (encodes_value) TRY(set(record, registry::Part::kValue, value_schema, member_text(line, "value")));
  return record;
}

Status RecordEncoder::set(client::RecordToSend& record, registry::Part part,
                          const registry::SchemaChoice& schema, std::string_view json) const {
  const bool is_key = part == registry::Part::kKey;
  auto encoded = serde_->encode(schema, json);
  if (!encoded)
    return invalid_request(fmt::format("cannot encode the {}: {}", is_key ? "key" : "value",
                                       encoding_failure(encoded.error(), json)));
  (is_key ? record.key : record.value) = std::move(encoded->bytes);
  if (!encoded->note.empty()) warn_(encoded->note);
  // A reader would believe a copied header, and take the new id for a part of the payload.
  std::erase_if(record.headers,
                [part](const auto& header) { return header.first == registry::schema_header(part); });
  return {};
}

}  // namespace moldau::cli
