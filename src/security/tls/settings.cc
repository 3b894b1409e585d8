#include "security/tls/settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>

#include "base/ascii.h"
#include "config/value.h"

namespace moldau::tls {
namespace {

bool is_one_of(std::string_view value, std::initializer_list<std::string_view> names) {
  return std::ranges::any_of(names, [&](std::string_view name) { return equal_ignoring_case(value, name); });
}

class SettingsReader {
 public:
  explicit SettingsReader(const Lookup& lookup) : lookup_(lookup) {}

  Result<Settings> read() const {
    TRY(refuse_java_extensions());
    Settings settings;
    TRY_ASSIGN(settings.key_store, store("ssl.keystore."));
    settings.key_store.certificates = text("ssl.keystore.certificate.chain");
    settings.key_store.key = text("ssl.keystore.key");
    settings.key_store.key_password = password("ssl.key.password");
    TRY_ASSIGN(settings.trust_store, store("ssl.truststore."));
    settings.trust_store.certificates = text("ssl.truststore.certificates");
    TRY(read_protocols(settings));
    const std::string suites = text("ssl.cipher.suites");
    for (const std::string_view suite : config::split_list(suites))
      settings.cipher_suites.emplace_back(suite);
    TRY_ASSIGN(const std::string auth, choice("ssl.client.auth", {"none", "requested", "required"}));
    if (auth == "requested") settings.client_auth = ClientAuth::kRequested;
    if (auth == "required") settings.client_auth = ClientAuth::kRequired;
    // Only an empty value turns the check off.
    constexpr std::string_view kIdentification = "ssl.endpoint.identification.algorithm";
    TRY(choice(kIdentification, {"https", "ldaps"}));
    settings.verifies_host = !lookup_(kIdentification) || !text(kIdentification).empty();
    settings.allows_dn_changes = config::parse_boolean(text("ssl.allow.dn.changes")).value_or(false);
    settings.allows_san_changes = config::parse_boolean(text("ssl.allow.san.changes")).value_or(false);
    return settings;
  }

 private:
  std::string text(std::string_view key) const { return password(key).value_or(""); }

  std::optional<std::string> password(std::string_view key) const {
    const auto value = lookup_(key);
    return value ? std::optional(std::string(config::trim(*value))) : std::nullopt;
  }

  // The first name is the default.
  Result<std::string> choice(std::string_view key, std::initializer_list<std::string_view> names) const {
    const std::string value = text(key);
    for (const std::string_view name : names)
      if (value.empty() || equal_ignoring_case(value, name)) return std::string(name);
    return invalid_config(
        fmt::format("{}={} is not supported. Use one of {}.", key, value, fmt::join(names, ", ")));
  }

  Status refuse_java_extensions() const {
    constexpr std::string_view kDefaultFactory =
        "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory";
    if (const std::string factory = text("ssl.engine.factory.class");
        !factory.empty() && factory != kDefaultFactory)
      return invalid_config(fmt::format(
          "ssl.engine.factory.class={}: Moldau cannot load Java classes; remove the key.", factory));
    if (const std::string provider = text("ssl.provider"); !provider.empty() && provider != "SunJSSE")
      return invalid_config(fmt::format(
          "ssl.provider={}: Moldau uses OpenSSL, and cannot load Java security providers; remove the key.",
          provider));
    TRY(choice("ssl.keymanager.algorithm", {"SunX509", "NewSunX509", "PKIX"}));
    TRY(choice("ssl.trustmanager.algorithm", {"PKIX", "SunPKIX", "SunX509", "X509", "X.509"}));
    return {};
  }

  Result<StoreSettings> store(const std::string& prefix) const {
    TRY_ASSIGN(const std::string type, choice(prefix + "type", {"JKS", "PKCS12", "PEM"}));
    return StoreSettings{.is_pem = type == "PEM",
                         .location = text(prefix + "location"),
                         .password = password(prefix + "password")};
  }

  Status read_protocols(Settings& settings) const {
    TRY_ASSIGN(const std::string protocol, choice("ssl.protocol", {"TLSv1.3", "TLSv1.2", "TLS", "SSL"}));
    const std::string enabled = text("ssl.enabled.protocols");
    if (!enabled.empty()) settings.tls12 = settings.tls13 = false;
    for (const std::string_view name : config::split_list(enabled)) {
      if (name == "TLSv1.2")
        settings.tls12 = true;
      else if (name == "TLSv1.3")
        settings.tls13 = true;
      else if (!is_one_of(name, {"TLSv1.1", "TLSv1", "SSLv3", "SSLv2Hello"}))  // Java disables these too
        return invalid_config(fmt::format("ssl.enabled.protocols has {}. Use TLSv1.2 and TLSv1.3.", name));
    }
    if (!settings.tls12 && !settings.tls13)
      return invalid_config(
          fmt::format("ssl.enabled.protocols={}: versions before TLSv1.2 are not supported.", enabled));
    settings.client_stays_at_tls12 = protocol == "TLSv1.2" && settings.tls12;
    return {};
  }

  const Lookup& lookup_;
};

}  // namespace

Result<Settings> read_settings(const Lookup& lookup) {
  return SettingsReader(lookup).read();
}

}  // namespace moldau::tls
