// Quotes text from outside (client ids, configuration values) for a log line.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>

#include "base/escape.h"

namespace moldau {

inline constexpr size_t kMaxQuotedBytes = 100;

// In double quotes, with quotes, backslashes and control characters escaped. Longer text is truncated, and "..." follows the
// closing quote.
inline std::string quote(std::string_view text, size_t max_bytes = kMaxQuotedBytes) {
  std::string out = "\"";
  for (const char c : text.substr(0, max_bytes)) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return escape_controls(out) + (text.size() > max_bytes ? "\"..." : "\"");
}

}  // namespace moldau
