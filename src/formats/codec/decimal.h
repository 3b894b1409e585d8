// Decimal: an exact number, as text and as Avro's big-endian two's complement.
#pragma once
#include <optional>
#include <string>
#include <string_view>

namespace moldau::registry {

inline constexpr int kMaxDecimalDigits = 1000;  // also the largest scale

struct Decimal {
  bool negative = false;
  std::string digits;  // without leading zeros: empty for zero
  int scale = 0;       // the value is digits / 10^scale

  // Both return nothing beyond kMaxDecimalDigits.
  static std::optional<Decimal> parse(std::string_view text);
  static std::optional<Decimal> from_bytes(std::string_view bytes, int scale);

  // False if a digit would be lost.
  [[nodiscard]] bool rescale(int new_scale);
  std::string text() const;
  std::string bytes() const;  // as few as possible
};

}  // namespace moldau::registry
