#include "base/escape.h"

#include <fmt/format.h>

#include <cstdint>

#include "base/utf8.h"

namespace moldau {
namespace {

bool is_invisible(char32_t point) {
  return (point >= 0x80 && point <= 0xa0) ||      // C1 controls, no-break space
         point == 0x200b || point == 0xfeff ||    // zero-width space, byte-order mark
         (point >= 0x2028 && point <= 0x202e) ||  // line and paragraph separators, direction overrides
         (point >= 0x2066 && point <= 0x2069);    // direction isolates
}

}  // namespace

std::string escape_controls(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const auto first = static_cast<unsigned char>(text.front());
    const auto point = take_code_point(text);
    if (!point) text.remove_prefix(1);
    if (first == '\n')
      out += "\\n";
    else if (first == '\r')
      out += "\\r";
    else if (first == '\t')
      out += "\\t";
    else if (!point || first < 0x20 || first == 0x7f)
      out += fmt::format("\\x{:02x}", first);
    else if (is_invisible(*point))
      out += fmt::format("\\u{:04x}", static_cast<uint32_t>(*point));
    else
      append_code_point(out, *point);
  }
  return out;
}

}  // namespace moldau
