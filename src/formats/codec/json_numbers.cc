#include "formats/codec/json_numbers.h"
#include "base/json/json_scan.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <cmath>

namespace moldau::registry {

JsonNumbers::JsonNumbers(const JsonDocument& document) {
  std::string_view rest = document.compact;
  collect(document.value, rest);
}

void JsonNumbers::collect(const json::Value& value, std::string_view& rest) {
  for (const json::Value& element : json::elements(&value)) collect(element, rest);
  if (const json::Object* object = value.if_object())
    for (const auto& member : *object) collect(member.value(), rest);
  if (!value.is_number()) return;
  std::string_view token = json::take_token(rest);
  while (token[0] != '-' && !absl::ascii_isdigit(token[0])) token = json::take_token(rest);
  if (value.is_double() || token == "-0") texts_[&value] = token;
}

std::string JsonNumbers::text_of(const json::Value& value) const {
  if (const auto at = texts_.find(&value); at != texts_.end()) return std::string(at->second);
  return value.is_number() ? describe_json(value) : std::string(json::as_string(&value).value_or(""));
}

std::string JsonNumbers::mismatch(std::string_view expected, const json::Value& found) const {
  constexpr size_t kMaxDigits = 100;
  return fmt::format("expected {}, found {}", expected,
                     found.is_number() ? text_of(found).substr(0, kMaxDigits) : describe_json(found));
}

std::string float_text(double value) {
  if (std::isnan(value)) return R"("NaN")";
  if (std::isinf(value)) return value > 0 ? R"("Infinity")" : R"("-Infinity")";
  return value == 0 && std::signbit(value) ? "-0.0" : fmt::to_string(value);
}

// A reader may round the text to a double first.
std::string float_text(float value) {
  const double shortest = number_from_text<double>(fmt::to_string(value)).value_or(value);
  return float_text(static_cast<float>(shortest) == value ? shortest : double{value});
}

}  // namespace moldau::registry
