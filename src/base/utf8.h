// UTF-8: validation, reading and writing of single code points.
#pragma once
#include <optional>
#include <string>
#include <string_view>

namespace moldau {

inline constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

// Removes one code point from the front of `text`. Returns nullopt and removes nothing if `text` is empty or does not
// begin with valid UTF-8. Overlong forms, surrogates and values above U+10FFFF are invalid.
std::optional<char32_t> take_code_point(std::string_view& text);
bool is_utf8(std::string_view text);
void append_code_point(std::string& out, char32_t point);

constexpr bool is_high_surrogate(char32_t unit) {
  return unit >= 0xd800 && unit < 0xdc00;
}
constexpr bool is_low_surrogate(char32_t unit) {
  return unit >= 0xdc00 && unit < 0xe000;
}
constexpr char32_t join_surrogates(char32_t high, char32_t low) {
  return 0x10000 + ((high - 0xd800) << 10) + (low - 0xdc00);
}

}  // namespace moldau
