#include "base/json/json_scan.h"

#include <algorithm>

#include "base/utf8.h"

namespace moldau::json {

std::string_view take_token(std::string_view& text) {
  size_t size = 1;
  if (text[0] == '"') {
    while (size < text.size() && text[size] != '"') size += text[size] == '\\' ? 2 : 1;
    ++size;
  } else if (text.starts_with("//")) {
    size = text.find('\n');
  } else if (text.starts_with("/*")) {
    size = std::min(text.find("*/", 2), text.size()) + 2;
  } else {
    size = std::max(size, text.find_first_of(" \t\r\n,:[]{}\"/"));
  }
  const std::string_view token = text.substr(0, size);
  text.remove_prefix(token.size());
  return token;
}

std::string_view take_value(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
  const std::string_view whole = text;
  for (int depth = 0; !text.empty();) {
    const char first = take_token(text)[0];
    depth += (first == '{' || first == '[') - (first == '}' || first == ']');
    if (depth <= 0) return whole.substr(0, whole.size() - text.size());
  }
  return {};
}

size_t escaped_size(std::string_view text) {
  constexpr size_t kSpelledOut = 6, kReplacement = 3;  // as in \u0000; U+FFFD
  size_t size = 0;
  while (!text.empty()) {
    const std::string_view before = text;
    if (const auto point = take_code_point(text); !point) {
      text.remove_prefix(1);
      size += kReplacement;
    } else if (*point < 0x20 || (*point >= 0x7f && *point < 0xa0)) {
      size += std::string_view("\b\f\n\r\t").contains(before[0]) ? 2 : kSpelledOut;
    } else {
      size += *point == '"' || *point == '\\' ? 2 : before.size() - text.size();
    }
  }
  return size;
}

}  // namespace moldau::json
