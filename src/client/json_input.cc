#include "client/json_input.h"

#include "base/json/json_scan.h"
#include "config/value.h"

namespace moldau::client {
namespace {

bool has_trailing_comma(std::string_view text) {
  for (size_t comma = text.find(','); comma != text.npos; comma = text.find(',', comma + 1)) {
    const size_t next = text.find_first_not_of(" \t\r\n", comma + 1);
    if (next == text.npos || text[next] == '}' || text[next] == ']') return true;
  }
  return false;
}

size_t count_outside_strings(std::string_view text, std::initializer_list<std::string_view> words) {
  size_t count = 0;
  while (!text.empty()) {
    const std::string_view token = json::take_token(text);
    for (const std::string_view word : words) count += token[0] != '"' && token.contains(word);
  }
  return count;
}

std::string_view likely_json_mistake(std::string_view text) {
  if (text.empty()) return "the text is empty";
  if (text.starts_with("```")) return "remove the Markdown fence";
  if (text.starts_with('#') || text.starts_with('/')) return "JSON has no comments";
  if (count_outside_strings(text, {"'"}) > 0) return "JSON needs double quotes, not single ones";
  if (count_outside_strings(text, {"NaN", "Infinity"}) > 0) return "write NaN and Infinity in double quotes";
  if (text.find_first_of("{[\"") == text.npos) return "a string needs double quotes";
  if (text.starts_with('[')) return "an object is expected, not an array";
  if (text == "{") return "an object must be on one line; jq -c does that";
  if (has_trailing_comma(text)) return "JSON allows no comma after the last element";
  return {};
}

}  // namespace

Result<json::Value> parse_json_input(std::string_view text) {
  auto json = json::parse(text);
  if (json) return json;
  const std::string_view mistake = likely_json_mistake(config::trim(text));
  if (!mistake.empty()) json.error().message += " (" + std::string(mistake) + ")";
  return json;
}

size_t count_json_values(std::string_view text) {
  return 1 + count_outside_strings(text, {",", "[", "{"});
}

}  // namespace moldau::client
