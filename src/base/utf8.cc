#include "base/utf8.h"

#include "base/bytes.h"
#include "base/endian.h"

namespace moldau {

std::optional<char32_t> take_code_point(std::string_view& text) {
  if (text.empty()) return std::nullopt;
  const auto first = static_cast<unsigned char>(text.front());
  if (first < 0x80) {
    text.remove_prefix(1);
    return first;
  }
  const size_t length = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
  if (first < 0xc2 || first > 0xf4 || text.size() < length) return std::nullopt;
  char32_t point = first & (0x7fu >> length);
  for (size_t i = 1; i < length; ++i) {
    const auto next = static_cast<unsigned char>(text[i]);
    if ((next & 0xc0) != 0x80) return std::nullopt;
    point = point << 6 | (next & 0x3fu);
  }
  constexpr char32_t kMinOfLength[] = {0, 0, 0x80, 0x800, 0x10000};
  if (point < kMinOfLength[length] || point > 0x10ffff || is_high_surrogate(point) || is_low_surrogate(point))
    return std::nullopt;
  text.remove_prefix(length);
  return point;
}

bool is_utf8(std::string_view text) {
  constexpr uint64_t kHighBits = 0x8080808080808080;
  while (!text.empty()) {
    if (text.size() >= sizeof kHighBits && (load_be<uint64_t>(as_bytes(text).data()) & kHighBits) == 0)
      text.remove_prefix(sizeof kHighBits);
    else if (static_cast<unsigned char>(text.front()) < 0x80)
      text.remove_prefix(1);
    else if (!take_code_point(text))
      return false;
  }
  return true;
}

void append_code_point(std::string& out, char32_t point) {
  const int following = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  constexpr char32_t kLead[] = {0, 0xc0, 0xe0, 0xf0};
  out += static_cast<char>(kLead[following] | point >> (6 * following));
  for (int i = following - 1; i >= 0; --i) out += static_cast<char>(0x80 | (point >> (6 * i) & 0x3f));
}

}  // namespace moldau
