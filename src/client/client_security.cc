#include "client/client_security.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <string>

#include "base/ascii.h"
#include "client/iam/iam_login.h"
#include "config/keys.h"
#include "config/value.h"
#include "security/sasl/driver/jvm_settings.h"
#include "security/sasl/driver/login.h"
#include "security/tls/transport.h"

namespace moldau::client {
namespace {

// The protocol's name in upper case.
Result<std::string_view> read_security_protocol(const config::Properties& properties, std::string_view key,
                                                std::initializer_list<std::string_view> names) {
  const auto given = properties.find(key);
  if (given == properties.end()) return "PLAINTEXT";
  for (const std::string_view name : names)
    if (equal_ignoring_case(config::trim(given->second), name)) return name;
  return invalid_config(fmt::format("{}={}: must be one of {}", key, given->second, fmt::join(names, ", ")));
}

// A mistyped key, or one of another client library, could leave out a certificate or a check.
Status check_ssl_keys(const config::Properties& properties) {
  constexpr std::pair<std::string_view, std::string_view> kOfLibrdkafka[] = {
      {"ssl.ca.location", "ssl.truststore.type=PEM and ssl.truststore.location"},
      {"ssl.certificate.location",
       "ssl.keystore.type=PEM and ssl.keystore.location, a file with the key too"},
      {"ssl.key.location",
       "ssl.keystore.type=PEM and ssl.keystore.location, a file with the certificate too"}};
  for (const auto& [key, value] : properties) {
    if (!key.starts_with("ssl.") || config::find(config::broker_keys(), key)) continue;
    for (const auto& [theirs, ours] : kOfLibrdkafka)
      if (key == theirs)
        return invalid_config(fmt::format("{} is a key of librdkafka. Use Java's keys: {}", key, ours));
    const std::string_view meant = config::nearest(config::broker_keys(), key);
    return invalid_config(meant.empty()
                              ? fmt::format("the key {} is not known", key)
                              : fmt::format("the key {} is not known; did you mean {}?", key, meant));
  }
  return {};
}

Result<std::unique_ptr<io::Transport>> make_tls_transport(io::Runtime& runtime,
                                                          const config::Properties& properties) {
  TRY(check_ssl_keys(properties));
  TRY_ASSIGN(tls::Settings settings,
             tls::read_settings([&](std::string_view key) -> std::optional<std::string> {
               const auto at = properties.find(key);
               return at == properties.end() ? std::nullopt : std::optional(at->second);
             }));
  TRY_ASSIGN(auto context, tls::Context::load(std::move(settings), {.connects = true}, runtime.files()));
  return std::make_unique<tls::Transport>(runtime, std::move(context));
}

Result<std::unique_ptr<io::Transport>> make_sasl_transport(io::Runtime& runtime, io::Transport& below,
                                                           const config::Properties& properties) {
  for (const std::string_view key : {"sasl.mechanisms", "sasl.username", "sasl.password"}) {
    if (properties.contains(key) && !properties.contains("sasl.jaas.config"))
      return invalid_config(fmt::format(
          "{} is a key of librdkafka. Use Java's keys: sasl.mechanism and sasl.jaas.config", key));
  }
  if (is_iam_login(properties)) return make_iam_transport(runtime, below, properties);
  TRY_ASSIGN(sasl::LoginSettings login,
             sasl::read_client_login(properties, sasl::read_jvm_settings(runtime.files())));
  return sasl::make_login_transport(runtime, below, std::move(login), false);
}

}  // namespace

Result<ClientSecurity> ClientSecurity::load(io::Runtime& runtime, const config::Properties& properties) {
  TRY_ASSIGN(const std::string_view protocol,
             read_security_protocol(properties, "security.protocol",
                                    {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}));
  TRY_ASSIGN(const std::string_view admin_protocol,
             read_security_protocol(properties, "moldau.admin.security.protocol", {"PLAINTEXT", "SSL"}));
  ClientSecurity security(runtime);
  if (protocol.ends_with("SSL") || admin_protocol == "SSL") {
    TRY_ASSIGN(auto transport, make_tls_transport(runtime, properties));
    if (protocol.ends_with("SSL")) security.brokers_ = transport.get();
    if (admin_protocol == "SSL") security.admin_ = transport.get();
    security.layers_.push_back(std::move(transport));
  }
  if (protocol.starts_with("SASL_")) {
    TRY_ASSIGN(auto transport, make_sasl_transport(runtime, *security.brokers_, properties));
    security.add_layer(std::move(transport));
  }
  return security;
}

}  // namespace moldau::client
