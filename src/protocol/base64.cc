#include "protocol/base64.h"

#include <absl/strings/escaping.h>

#include <algorithm>

namespace moldau::protocol {

std::string to_base64(Bytes bytes) {
  const std::string_view text = as_text(bytes);
  return absl::Base64Escape({text.data(), text.size()});
}

std::optional<std::string> parse_base64(std::string_view text) {
  // Abseil also accepts white space, missing padding and dots as padding.
  if (text.size() % 4 != 0 || std::ranges::any_of(text, [](char c) { return c <= ' ' || c == '.'; }))
    return std::nullopt;
  std::string out;
  if (!absl::Base64Unescape({text.data(), text.size()}, &out)) return std::nullopt;
  return out;
}

}  // namespace moldau::protocol
