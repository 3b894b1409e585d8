// Regular expressions that users wrote for Java or RE2/J.
#pragma once
#include <string>
#include <string_view>

namespace moldau {

// Rewrites each named group (?<name>...) as (?P<name>...), the only spelling that RE2 knew before 2023.
inline std::string to_re2_syntax(std::string_view regex) {
  std::string out;
  bool in_class = false;
  while (!regex.empty()) {
    size_t length = 1;  // of the next token
    if (regex.starts_with("\\Q")) {
      length = regex.find("\\E");
    } else if (regex.starts_with('\\')) {
      length = 2;
    } else if (in_class && regex.starts_with("[:")) {
      const size_t end = regex.substr(0, std::string_view("[:^xdigit:]").size()).find(":]", 2);
      if (end != std::string_view::npos) length = end + 2;
    } else if (in_class) {
      in_class = !regex.starts_with(']');
    } else if (regex.starts_with('[')) {
      in_class = true;
      if (regex.starts_with("[^")) ++length;
      if (regex.substr(length).starts_with(']')) ++length;  // a literal in this position
    } else if (regex.starts_with("(?<") && !regex.starts_with("(?<=") && !regex.starts_with("(?<!")) {
      out += "(?P";
      regex.remove_prefix(2);
    }
    const std::string_view token = regex.substr(0, length);
    out += token;
    regex.remove_prefix(token.size());
  }
  return out;
}

}  // namespace moldau
