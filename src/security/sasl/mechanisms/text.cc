#include "security/sasl/mechanisms/text.h"

#include <absl/strings/escaping.h>

#include <algorithm>

#include "base/utf8.h"
#include "protocol/base64.h"

namespace moldau::sasl {

std::vector<std::string_view> split(std::string_view text, char separator, size_t max_fields) {
  std::vector<std::string_view> fields;
  while (fields.size() + 1 < max_fields) {
    const size_t end = text.find(separator);
    if (end == std::string_view::npos) break;
    fields.push_back(text.substr(0, end));
    text.remove_prefix(end + 1);
  }
  fields.push_back(text);
  return fields;
}

std::string base64(std::string_view bytes) {
  return protocol::to_base64(as_bytes(bytes));
}

std::string base64url(std::string_view bytes) {
  return absl::WebSafeBase64Escape({bytes.data(), bytes.size()});
}

std::optional<std::string> parse_base64url(std::string_view text) {
  if (text.find_first_of("+/") != std::string_view::npos) return std::nullopt;
  std::string standard(text);
  std::ranges::replace(standard, '-', '+');
  std::ranges::replace(standard, '_', '/');
  standard.append((4 - standard.size() % 4) % 4, '=');
  return protocol::parse_base64(standard);
}

std::string to_sasl_name(std::string_view name) {
  std::string out;
  for (const char c : name) {
    if (c == ',')
      out += "=2C";
    else if (c == '=')
      out += "=3D";
    else
      out += c;
  }
  return out;
}

std::optional<std::string> parse_sasl_name(std::string_view text) {
  if (text.empty() || !is_utf8(text)) return std::nullopt;
  std::string name;
  while (!text.empty()) {
    if (text.starts_with("=2C") || text.starts_with("=3D")) {
      name += text[1] == '2' ? ',' : '=';
      text.remove_prefix(3);
      continue;
    }
    if (text.front() == '=' || text.front() == ',' || text.front() == '\0') return std::nullopt;
    name += text.front();
    text.remove_prefix(1);
  }
  return name;
}

std::optional<Gs2Header> parse_gs2_header(std::string_view message) {
  const auto fields = split(message, ',', 3);
  if (fields.size() != 3 || fields[0] != "n") return std::nullopt;
  Gs2Header header{message.size() - fields[2].size(), {}};
  if (fields[1].empty()) return header;
  auto name = fields[1].starts_with("a=") ? parse_sasl_name(fields[1].substr(2)) : std::nullopt;
  if (!name) return std::nullopt;
  header.authorization_id = *std::move(name);
  return header;
}

}  // namespace moldau::sasl
