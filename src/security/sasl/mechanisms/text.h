// Small text functions that the mechanisms share.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace moldau::sasl {

// Keeps empty fields. After `max_fields` - 1 separators, the last field has the rest.
std::vector<std::string_view> split(std::string_view text, char separator, size_t max_fields);

std::string base64(std::string_view bytes);
std::string base64url(std::string_view bytes);  // without padding
std::optional<std::string> parse_base64url(std::string_view text);

// A name in a SCRAM or OAUTHBEARER message, where "," is "=2C" and "=" is "=3D" (RFC 5802).
std::string to_sasl_name(std::string_view name);
std::optional<std::string> parse_sasl_name(std::string_view text);

// The front of a client's first message: "n,," or "n,a=NAME," (RFC 5801, without channel binding).
struct Gs2Header {
  size_t size = 0;
  std::string authorization_id;
};
std::optional<Gs2Header> parse_gs2_header(std::string_view message);

}  // namespace moldau::sasl
