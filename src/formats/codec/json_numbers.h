// JsonNumbers: the numbers of a document as they were typed. The parser has rounded some of them to doubles.
#pragma once
#include <absl/container/flat_hash_map.h>

#include <charconv>

#include "formats/codec/decimal.h"
#include "formats/codec/json_text.h"

namespace moldau::registry {

class JsonNumbers {
 public:
  // The document is from read_json_to_encode(), and stays where it is.
  explicit JsonNumbers(const JsonDocument& document);
  // Of a number or a string. Empty for other values.
  std::string text_of(const json::Value& value) const;
  // As in "expected a float, found 1e39".
  std::string mismatch(std::string_view expected, const json::Value& found) const;

 private:
  void collect(const json::Value& value, std::string_view& rest);

  absl::flat_hash_map<const json::Value*, std::string_view> texts_;
};

// Nothing unless the whole text is a number within the type's range. A number that would become 0 is not.
template <class Number>
std::optional<Number> number_from_text(const std::string& text) {
  Number number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

// Also takes `7.0` and `7e2`.
template <std::integral Integer>
std::optional<Integer> exact_integer(std::string_view text) {
  auto decimal = Decimal::parse(text);
  return decimal && !text.contains(' ') && decimal->rescale(0) ? number_from_text<Integer>(decimal->text())
                                                               : std::nullopt;
}

template <std::floating_point Float>
std::optional<Float> nearest_float(const std::string& text) {
  const bool is_word = text == "NaN" || text == "Infinity" || text == "-Infinity";
  return is_word || text.find_first_of("nN") == text.npos ? number_from_text<Float>(text) : std::nullopt;
}

// The shortest text that reads back as the same number, or a word in quotes.
std::string float_text(double value);
std::string float_text(float value);

}  // namespace moldau::registry
