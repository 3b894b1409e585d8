#include "formats/codec/json_text.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/json/json_scan.h"
#include "base/quote.h"
#include "base/utf8.h"

namespace moldau::registry {
namespace {

constexpr json::Leniency kOfSchemas{.comments = true, .last_counts = true};

bool is_plain_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](unsigned char c) { return c >= ' ' && c < 0x7f && c != '\\'; });
}

std::string with_fewest_escapes(std::string_view literal) {
  if (is_plain_ascii(literal)) return std::string(literal);
  const auto value = json::parse(literal);
  return value ? json::serialize(*value) : std::string(literal);
}

size_t count_json_members(const json::Value& value) {
  size_t count = 0;
  for (const json::Value& element : json::elements(&value)) count += count_json_members(element);
  if (const json::Object* object = value.if_object())
    for (const auto& member : *object) count += 1 + count_json_members(member.value());
  return count;
}

}  // namespace

Result<JsonDocument> compact_json(std::string_view text) {
  TRY(check_value_size(text.size()));
  JsonDocument document;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view token = json::take_token(rest);
    const char first = token[0];
    if (first == ':') ++document.members;
    if (first == ',' || first == '[' || first == '{') ++document.values;
    if (document.values > kMaxJsonValues)
      return invalid_request(fmt::format("the JSON has more than {} values", kMaxJsonValues));
    // Quotes and backslashes are escaped already.
    if (first == '"' && !is_plain_ascii(token))
      TRY(check_value_size(
          document.compact.size() + json::escaped_size(token) -
          static_cast<size_t>(std::ranges::count(token, '\\') + std::ranges::count(token, '"'))));
    if (first == '"')
      document.compact += with_fewest_escapes(token);
    else if (!absl::ascii_isspace(first) && first != '/')
      document.compact += token;
  }
  TRY(check_value_size(document.compact.size()));
  return document;
}

Result<JsonDocument> read_json(std::string_view text, size_t max_depth, json::Leniency leniency) {
  if (!is_utf8(text)) return invalid_request("not JSON: the text is not UTF-8");
  TRY_ASSIGN(JsonDocument document, compact_json(text));
  TRY_ASSIGN(document.value, json::parse(text, max_depth, leniency));
  return document;
}

Result<JsonDocument> read_schema_json(std::string_view text) {
  return read_json(text, kMaxSchemaDepth, kOfSchemas);
}

Result<json::Value> parse_schema_json(std::string_view text) {
  return json::parse(text, kMaxSchemaDepth, kOfSchemas);
}

Result<JsonDocument> read_json_to_encode(std::string_view text) {
  auto document = read_json(text);
  if (document && count_json_members(document->value) != document->members)
    return invalid_request("an object has two members with the same name");
  return document;
}

json::Value sorted_json(const json::Value& value) {
  if (value.is_array()) {
    json::Array elements;
    for (const json::Value& element : value.get_array()) elements.push_back(sorted_json(element));
    return elements;
  }
  if (!value.is_object()) return value;
  std::map<std::string_view, const json::Value*> by_name;
  for (const auto& member : value.get_object()) by_name.emplace(member.key(), &member.value());
  json::Object members;
  for (const auto& [name, member] : by_name) members.emplace(name, sorted_json(*member));
  return members;
}

std::string indented_json(std::string_view text) {
  constexpr size_t kMaxIndent = 40;  // levels; bounds the result's size
  std::string out;
  size_t depth = 0;
  char last = 0;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view token = json::take_token(rest);
    const char first = token[0];
    if (absl::ascii_isspace(first)) continue;
    const bool follows_opening = last == '{' || last == '[';
    const bool closes = first == '}' || first == ']';
    if (closes && depth > 0) --depth;
    if (last == ',' || follows_opening != closes)
      out += '\n' + std::string(2 * std::min(depth, kMaxIndent), ' ');
    if (last == ':') out += ' ';
    if (first == '{' || first == '[') ++depth;
    out += token;
    last = first;
  }
  return out;
}

Status check_value_size(size_t bytes) {
  if (bytes <= kMaxValueBytes) return {};
  return invalid_request(fmt::format("the value exceeds {} bytes", kMaxValueBytes));
}

std::string json_string(std::string_view text) {
  if (is_plain_ascii(text) && !text.contains('"')) return '"' + std::string(text) + '"';
  return json::serialize(json::Value(text));
}

std::string describe_json(const json::Value& value) {
  if (value.is_object()) return "an object";
  if (value.is_array()) return "an array";
  if (value.is_string()) return quote(value.get_string());
  return value.is_double() ? fmt::to_string(value.get_double()) : json::serialize(value);
}

}  // namespace moldau::registry
