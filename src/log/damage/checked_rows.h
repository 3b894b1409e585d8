// The format of Moldau's side files in a log's directory: rows of four numbers, then a line with their checksum. Pure.
#pragma once
#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace moldau {

using CheckedRow = std::array<int64_t, 4>;

std::string format_checked_rows(const std::vector<CheckedRow>& rows);  // empty without rows
std::vector<CheckedRow> parse_checked_rows(std::string_view text);     // empty unless the text is intact

}  // namespace moldau
