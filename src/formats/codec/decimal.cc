#include "formats/codec/decimal.h"

#include <absl/strings/numbers.h>

#include <algorithm>
#include <cstdint>
#include <vector>

namespace moldau::registry {
namespace {

using Digits = std::vector<uint8_t>;  // the most significant first

// The result has no leading zeros.
template <unsigned From, unsigned To>
Digits change_base(const Digits& number) {
  Digits out;
  for (unsigned carry : number) {
    for (uint8_t& digit : out) {
      carry += digit * From;
      digit = static_cast<uint8_t>(carry % To);
      carry /= To;
    }
    for (; carry > 0; carry /= To) out.push_back(static_cast<uint8_t>(carry % To));
  }
  std::ranges::reverse(out);
  return out;
}

void negate(Digits& bytes) {
  for (uint8_t& byte : bytes) byte = static_cast<uint8_t>(~byte);
  for (auto byte = bytes.rbegin(); byte != bytes.rend(); ++byte)
    if (++*byte != 0) break;
}

bool is_valid_scale(int64_t scale) {
  return scale >= -kMaxDecimalDigits && scale <= kMaxDecimalDigits;
}

}  // namespace

std::optional<Decimal> Decimal::parse(std::string_view text) {
  int exponent = 0;
  if (const size_t mark = text.find_first_of("eE"); mark != text.npos) {
    if (!absl::SimpleAtoi(std::string(text.substr(mark + 1)), &exponent)) return std::nullopt;
    text = text.substr(0, mark);
  }
  const bool minus = text.starts_with('-');
  std::string digits(text.substr(minus ? 1 : 0));
  int64_t scale = -int64_t{exponent};
  if (const size_t point = digits.find('.'); point != digits.npos) {
    digits.erase(point, 1);
    scale += static_cast<int64_t>(digits.size() - point);
  }
  if (digits.empty() || digits.find_first_not_of("0123456789") != digits.npos) return std::nullopt;
  digits.erase(0, digits.find_first_not_of('0'));
  if (digits.size() > kMaxDecimalDigits || !is_valid_scale(scale)) return std::nullopt;
  return Decimal{minus && !digits.empty(), digits, static_cast<int>(scale)};
}

std::optional<Decimal> Decimal::from_bytes(std::string_view bytes, int scale) {
  if (bytes.size() > kMaxDecimalDigits || !is_valid_scale(scale)) return std::nullopt;
  Digits magnitude(bytes.begin(), bytes.end());
  Decimal out{.negative = !magnitude.empty() && magnitude[0] >= 0x80, .scale = scale};
  if (out.negative) negate(magnitude);
  for (const uint8_t digit : change_base<256, 10>(magnitude)) out.digits += static_cast<char>('0' + digit);
  if (out.digits.size() > kMaxDecimalDigits) return std::nullopt;
  return out;
}

bool Decimal::rescale(int new_scale) {
  if (digits.empty()) scale = new_scale;
  for (; scale < new_scale; ++scale) digits += '0';
  for (; scale > new_scale && digits.ends_with('0'); --scale) digits.pop_back();
  return scale == new_scale;
}

std::string Decimal::text() const {
  const auto fraction = static_cast<size_t>(std::max(scale, 0));
  std::string out = digits;
  if (out.size() <= fraction) out.insert(0, fraction + 1 - out.size(), '0');
  if (scale > 0) out.insert(out.size() - fraction, 1, '.');
  if (scale < 0) out += 'e' + std::to_string(-scale);
  return negative ? '-' + out : out;
}

std::string Decimal::bytes() const {
  Digits number;
  for (const char digit : digits) number.push_back(static_cast<uint8_t>(digit - '0'));
  number = change_base<10, 256>(number);
  if (negative) negate(number);
  std::string out(number.begin(), number.end());
  if (number.empty() || (number[0] >= 0x80) != negative) out.insert(0, 1, negative ? '\xff' : '\0');
  return out;
}

}  // namespace moldau::registry
