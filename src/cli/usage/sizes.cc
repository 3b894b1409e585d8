#include "cli/usage/sizes.h"

#include <charconv>
#include <cmath>
#include <utility>

#include "base/ascii.h"
#include "config/value.h"

namespace moldau::cli {

std::optional<int64_t> parse_size(std::string_view text) {
  constexpr std::pair<std::string_view, double> kPrefixes[] = {
      {"", 1},        {"k", 1e3},     {"m", 1e6},     {"g", 1e9},    {"t", 1e12},
      {"ki", 0x1p10}, {"mi", 0x1p20}, {"gi", 0x1p30}, {"ti", 0x1p40}};
  double count = 0;
  const auto number =
      std::from_chars(text.data(), text.data() + text.size(), count, std::chars_format::fixed);
  std::string_view unit = config::trim(text.substr(static_cast<size_t>(number.ptr - text.data())));
  if (unit.ends_with("/s")) unit.remove_suffix(2);
  if (number.ec != std::errc() || !(unit.ends_with('B') || unit.ends_with('b'))) return std::nullopt;
  unit.remove_suffix(1);
  for (const auto& [prefix, bytes] : kPrefixes)
    if (equal_ignoring_case(unit, prefix) && count >= 0 && count * bytes < 0x1p63)
      return std::llround(count * bytes);
  return std::nullopt;
}

}  // namespace moldau::cli
