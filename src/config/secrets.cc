#include "config/secrets.h"

#include <algorithm>

#include "config/resolution.h"

namespace moldau::config {
namespace {

constexpr std::string_view kHiddenSecret = "[hidden]";

// A line of PEM has 64 characters. No word of a key comes near that.
bool has_long_word(std::string_view name) {
  constexpr size_t kMaxWordLength = 40;
  size_t length = 0;
  return std::ranges::any_of(name, [&](char c) {
    length = c == '.' || c == '_' || c == '-' ? 0 : length + 1;
    return length > kMaxWordLength;
  });
}

size_t end_of_password(std::string_view message, size_t begin) {
  const std::string_view rest = message.substr(begin);
  if (!rest.starts_with('"') && !rest.starts_with('\'')) return message.find(' ', begin);
  for (size_t at = 1; at < rest.size(); at += rest[at] == '\\' ? 2 : 1)
    if (rest[at] == rest.front()) return begin + at + 1;
  return message.npos;
}

size_t end_of_private_key(std::string_view message, size_t begin) {
  const size_t line = message.find("-----END", begin);
  return line == message.npos ? line : message.find(' ', message.find("KEY-----", line));
}

void hide_after(std::string& message, std::string_view mark, size_t (*end_of)(std::string_view, size_t)) {
  std::string out;
  size_t from = 0;
  for (size_t at = message.find(mark); at != message.npos; at = message.find(mark, from)) {
    at += mark.size();
    out.append(message, from, at - from).append(kHiddenSecret);
    from = std::min(end_of(message, at), message.size());
  }
  message = out.append(message, from);
}

void hide_url_logins(std::string& message) {
  for (size_t at = message.find("://"); at != message.npos; at = message.find("://", at)) {
    at += 3;
    const std::string_view url = std::string_view(message).substr(at, message.find(' ', at) - at);
    if (const size_t end = url.rfind('@'); end != url.npos) message.replace(at, end, kHiddenSecret);
  }
}

}  // namespace

bool may_be_stray_secret(std::string_view name, std::string_view value) {
  if (find_broker_key(name) || name.starts_with("config.providers.") || name.starts_with("moldau."))
    return false;
  if (has_long_word(name) || name.contains("-----")) return true;
  // Base64 may end in two equals signs.
  const bool has_value = !value.empty() && !value.starts_with('=') && !value.starts_with("-----");
  const bool is_dotted =
      name.contains('.') && name.find_first_not_of("abcdefghijklmnopqrstuvwxyz._-") == name.npos;
  return !has_value && !is_dotted && nearest(broker_keys(), name).empty();
}

bool has_url_login(std::string_view value) {
  return value.find_first_of("@?", value.find("://")) != value.npos;
}

std::string hide_secrets(std::string message) {
  hide_url_logins(message);
  hide_after(message, "PRIVATE KEY-----", end_of_private_key);
  for (const std::string_view mark :
       {"password=", "PASSWORD=", "secret=", "Secret=", "secret.key=", "access.key=", "session.token="})
    hide_after(message, mark, end_of_password);
  // The options of a JAAS entry, which include user_NAME="password".
  hide_after(message, "LoginModule required ", [](std::string_view text, size_t begin) {
    const size_t end = text.rfind(';');
    return end < begin ? text.npos : end;
  });
  return message;
}

}  // namespace moldau::config
