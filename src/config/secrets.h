// Keeps secrets that were typed in the wrong place out of messages. The values of password keys are never printed.
#pragma once
#include <string>
#include <string_view>

namespace moldau::config {

// Whether this entry may be a piece of a private key or a password on a line of its own, and not a mistyped key.
bool may_be_stray_secret(std::string_view name, std::string_view value);

// Whether the value has a URL with a user's part or a query, either of which may be a login. Such a value is not shown.
bool has_url_login(std::string_view value);

// Replaces the logins of URLs, PEM private keys, and what follows `password=` and the like, with [hidden].
std::string hide_secrets(std::string message);

}  // namespace moldau::config
