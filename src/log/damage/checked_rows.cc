#include "log/damage/checked_rows.h"

#include <fmt/format.h>

#include <charconv>

#include "base/crc32c.h"

namespace moldau {

std::string format_checked_rows(const std::vector<CheckedRow>& rows) {
  if (rows.empty()) return {};
  std::string text;
  for (const CheckedRow& row : rows) text += fmt::format("{} {} {} {}\n", row[0], row[1], row[2], row[3]);
  return text + fmt::format("crc32c {:08x}\n", crc32c(as_bytes(text)));
}

std::vector<CheckedRow> parse_checked_rows(std::string_view text) {
  std::vector<CheckedRow> rows;
  const char* const end = text.data() + text.size();
  for (const char* at = text.data(); at != end && *at != 'c';)
    for (int64_t& number : rows.emplace_back()) {
      const auto parsed = std::from_chars(at, end, number);
      if (parsed.ec != std::errc{} || parsed.ptr == end) return {};
      at = parsed.ptr + 1;
    }
  if (format_checked_rows(rows) != text) rows.clear();
  return rows;
}

}  // namespace moldau
