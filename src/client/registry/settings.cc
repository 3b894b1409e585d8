#include "client/registry/settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "config/keys.h"
#include "config/value.h"
#include "protocol/base64.h"
#include "security/sasl/mechanisms/jaas.h"

namespace moldau::registry {
namespace {

constexpr std::string_view kNodePrefix = "moldau.schema.registry.", kClientPrefix = "schema.registry.";
constexpr std::string_view kUserInfoKey = "basic.auth.user.info", kTokenKey = "bearer.auth.token";

Result<http::Url> parse_registry_url(std::string_view text) {
  if (text.contains('@'))
    return invalid_config(fmt::format("it contains a login, which belongs in the key {}", kUserInfoKey));
  if (!text.starts_with("http://") && !text.starts_with("https://"))
    return invalid_config("it must begin with http:// or https://, without quotes");
  if (text.contains('?')) return invalid_config("it has a query");
  TRY_ASSIGN(http::Url url, http::parse_url(text));
  while (url.path.ends_with('/')) url.path.pop_back();
  return url;
}

Result<std::string> read_authorization(const tls::Lookup& lookup, std::string_view prefix) {
  const std::string user_info(config::trim(lookup(kUserInfoKey).value_or("")));
  const std::string token(config::trim(lookup(kTokenKey).value_or("")));
  if (!user_info.empty() && !token.empty())
    return invalid_config(
        fmt::format("{0}{1} and {0}{2} are both set; keep one", prefix, kUserInfoKey, kTokenKey));
  if (std::ranges::any_of(token, [](char c) { return c <= ' ' || c > '~'; }))
    return invalid_config(fmt::format("{}{} must be printable ASCII without blanks", prefix, kTokenKey));
  if (!token.empty()) return "Bearer " + token;
  if (user_info.empty()) return {};
  if (!user_info.contains(':'))
    return invalid_config(fmt::format("{}{} must have the form USER:PASSWORD", prefix, kUserInfoKey));
  return "Basic " + protocol::to_base64(as_bytes(user_info));
}

// A node has the keys of its table. A Java client's file may have any of Kafka's TLS keys as well.
bool is_registry_key(std::string_view prefix, std::string_view key) {
  return config::find(config::broker_keys(), std::string(kNodePrefix).append(key)) ||
         (prefix == kClientPrefix && key.starts_with("ssl.") && config::find(config::broker_keys(), key));
}

Result<Settings> read_prefixed_settings(const config::Properties& properties, std::string_view prefix) {
  const tls::Lookup lookup = [&](std::string_view key) -> std::optional<std::string> {
    if (!is_registry_key(prefix, key)) return std::nullopt;
    const auto at = properties.find(std::string(prefix).append(key));
    return at == properties.end() ? std::nullopt : std::optional(at->second);
  };
  Settings settings;
  TRY_ASSIGN(settings.urls, parse_registry_urls(std::string(prefix) + "url", lookup("url").value_or("")));
  TRY_ASSIGN(settings.authorization, read_authorization(lookup, prefix));
  if (settings.urls.empty() || settings.urls.front().scheme != http::Url::Scheme::kHttps) return settings;
  auto tls = tls::read_settings(lookup);
  if (!tls) return invalid_config("TLS to the schema registry: " + tls.error().message);
  settings.tls = *std::move(tls);
  return settings;
}

// A mistyped key could leave out a certificate or a login.
Status check_client_keys(const config::Properties& properties) {
  constexpr std::string_view kNodeOnly = "moldau.";
  for (const auto& [key, value] : properties) {
    if (!key.starts_with(kClientPrefix) || key.ends_with(".credentials.source")) continue;
    const std::string node_key = std::string(kNodeOnly) + key;
    if (is_registry_key(kClientPrefix, key.substr(kClientPrefix.size()))) continue;
    const std::string_view meant = config::nearest(config::broker_keys(), node_key);
    if (!meant.starts_with(kNodePrefix)) return invalid_config(fmt::format("the key {} is not known", key));
    return invalid_config(
        fmt::format("the key {} is not known; did you mean {}?", key, meant.substr(kNodeOnly.size())));
  }
  return {};
}

// As in Confluent's client, so that a file needs the password only once.
Status inherit_sasl_login(config::Properties& properties) {
  constexpr std::string_view kSourceKey = "basic.auth.credentials.source";
  for (const std::string& key : {std::string(kSourceKey), std::string(kClientPrefix).append(kSourceKey)}) {
    if (const auto at = properties.find(key); at == properties.end() || at->second != "SASL_INHERIT")
      continue;
    auto login = sasl::parse_jaas_config(properties["sasl.jaas.config"]);
    if (!login)
      return invalid_config(
          fmt::format("{}=SASL_INHERIT needs sasl.jaas.config: {}", key, login.error().message));
    properties[std::string(kClientPrefix).append(kUserInfoKey)] =
        login->options["username"] + ":" + login->options["password"];
  }
  return {};
}

bool includes_urls(const std::vector<http::Url>& all, const std::vector<http::Url>& some) {
  return std::ranges::all_of(
      some, [&](const http::Url& url) { return std::ranges::count(all, url.text(), &http::Url::text) > 0; });
}

}  // namespace

Result<std::vector<http::Url>> parse_registry_urls(std::string_view source, std::string_view list) {
  std::vector<http::Url> urls;
  for (const std::string_view text : config::split_list(list)) {
    auto url = parse_registry_url(text);
    if (!url) return invalid_config(fmt::format("{} is invalid: {}", source, url.error().message));
    if (!urls.empty() && url->scheme != urls.front().scheme)
      return invalid_config(fmt::format("{} is invalid: it mixes http and https", source));
    urls.push_back(*std::move(url));
  }
  return urls;
}

Result<Settings> read_node_settings(const config::Properties& properties) {
  return read_prefixed_settings(properties, kNodePrefix);
}

Result<Settings> read_client_settings(config::Properties properties, const std::string& url) {
  TRY(check_client_keys(properties));
  for (const std::string_view key : {kUserInfoKey, kTokenKey})  // Confluent's client takes both spellings
    if (const auto at = properties.find(key); at != properties.end())
      properties.try_emplace(std::string(kClientPrefix).append(key), at->second);
  TRY(inherit_sasl_login(properties));
  TRY_ASSIGN(Settings of_file, read_prefixed_settings(properties, kClientPrefix));
  if (url.empty()) return of_file;
  properties[std::string(kClientPrefix) + "url"] = url;
  TRY_ASSIGN(Settings settings, read_prefixed_settings(properties, kClientPrefix));
  if (!of_file.urls.empty() && !includes_urls(of_file.urls, settings.urls)) settings.authorization.clear();
  return settings;
}

}  // namespace moldau::registry
