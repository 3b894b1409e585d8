#include "security/sasl/mechanisms/settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/ascii.h"
#include "base/quote.h"
#include "config/value.h"
#include "security/sasl/mechanisms/oauthbearer.h"
#include "security/sasl/mechanisms/text.h"

namespace moldau::sasl {
namespace {

constexpr std::string_view kKafkaPackage = "org.apache.kafka.common.security.";
constexpr std::string_view kPlainModule = "org.apache.kafka.common.security.plain.PlainLoginModule";
constexpr std::string_view kScramModule = "org.apache.kafka.common.security.scram.ScramLoginModule";
constexpr std::string_view kOAuthModule =
    "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule";
constexpr std::string_view kKerberosModule = "com.sun.security.auth.module.Krb5LoginModule";

// The classes whose behaviour is built in, without kKafkaPackage.
constexpr auto kStandardClasses = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"sasl.server.callback.handler.class", "plain.internals.PlainServerCallbackHandler"},
    {"sasl.server.callback.handler.class", "scram.internals.ScramServerCallbackHandler"},
    {"sasl.server.callback.handler.class", "authenticator.SaslServerCallbackHandler"},
    {"sasl.server.callback.handler.class", "oauthbearer.OAuthBearerValidatorCallbackHandler"},
    {"sasl.server.callback.handler.class", "oauthbearer.secured.OAuthBearerValidatorCallbackHandler"},
    {"sasl.server.callback.handler.class",
     "oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler"},
    {"sasl.login.callback.handler.class", "oauthbearer.OAuthBearerLoginCallbackHandler"},
    {"sasl.login.callback.handler.class", "oauthbearer.secured.OAuthBearerLoginCallbackHandler"},
    {"sasl.login.callback.handler.class",
     "oauthbearer.internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler"},
    {"sasl.client.callback.handler.class", "authenticator.SaslClientCallbackHandler"},
    {"sasl.client.callback.handler.class", "kerberos.KerberosClientCallbackHandler"},
    {"sasl.client.callback.handler.class", "oauthbearer.internals.OAuthBearerSaslClientCallbackHandler"},
    {"sasl.login.class", "authenticator.DefaultLogin"},
    {"sasl.login.class", "kerberos.KerberosLogin"},
    {"sasl.login.class", "oauthbearer.internals.OAuthBearerRefreshingLogin"},
    {"sasl.oauthbearer.jwt.retriever.class", "oauthbearer.DefaultJwtRetriever"},
    {"sasl.oauthbearer.jwt.retriever.class", "oauthbearer.ClientCredentialsJwtRetriever"},
    {"sasl.oauthbearer.jwt.retriever.class", "oauthbearer.FileJwtRetriever"},
    {"sasl.oauthbearer.jwt.validator.class", "oauthbearer.DefaultJwtValidator"},
    {"sasl.oauthbearer.jwt.validator.class", "oauthbearer.BrokerJwtValidator"},
    {"sasl.oauthbearer.jwt.validator.class", "oauthbearer.ClientJwtValidator"},
});

std::string value_of(const config::Properties& properties, std::string_view name,
                     std::string_view otherwise = {}) {
  const auto found = properties.find(name);
  return found == properties.end() ? std::string(otherwise) : found->second;
}

bool is_true(const config::Properties& options, std::string_view name) {
  return config::parse_boolean(value_of(options, name)).value_or(false);
}

// The keys and the JAAS entries that apply to one mechanism.
class Scope {
 public:
  // `listener` is empty for a client.
  Scope(const config::Properties& properties, std::string_view listener, std::string_view mechanism,
        const JvmSettings& jvm)
      : properties_(properties), jvm_(jvm), listener_(lower_case(listener)), mechanism_(mechanism) {
    if (!listener.empty() && !mechanism.empty())
      prefixes_.push_back(fmt::format("listener.name.{}.{}.", listener_, lower_case(mechanism)));
    if (!listener.empty()) prefixes_.push_back(fmt::format("listener.name.{}.", listener_));
    prefixes_.emplace_back();
  }

  std::string full_name(std::string_view key) const { return prefixes_.front() + std::string(key); }

  std::string text(std::string_view key, std::string_view otherwise = {}) const {
    for (const std::string& prefix : prefixes_) {
      const auto found = properties_.find(prefix + std::string(key));
      if (found != properties_.end()) return std::string(config::trim(found->second));
    }
    return std::string(otherwise);
  }

  Result<int64_t> number(std::string_view key, int64_t otherwise, int64_t min = 0) const {
    const std::string value = text(key);
    const auto parsed = value.empty() ? std::optional(otherwise) : config::parse_integer(value);
    if (parsed && *parsed >= min) return *parsed;
    return invalid_config(
        fmt::format("{} is {}; set a whole number of at least {}.", key, quote(value), min));
  }

  Result<Duration> duration(std::string_view key, int64_t otherwise_ms, int64_t min_ms = 0) const {
    TRY_ASSIGN(const int64_t ms, number(key, otherwise_ms, min_ms));
    return from_ms(ms);
  }

  bool flag(std::string_view key) const { return config::parse_boolean(text(key)).value_or(false); }

  // Checks the classes, and reads the JAAS entries.
  Status load() {
    for (const auto& standard : kStandardClasses) TRY(check_class(standard.first));
    TRY_ASSIGN(entries_, read_entries());
    for (const JaasEntry& entry : entries_) {
      constexpr std::array kModules = {kPlainModule, kScramModule, kOAuthModule, kKerberosModule};
      if (std::ranges::find(kModules, entry.module) == kModules.end()) {
        return invalid_config(fmt::format(
            "the JAAS login module {} is not supported: Moldau cannot load Java classes. Use {} for {}.",
            quote(entry.module), module(), mechanism_));
      }
    }
    return {};
  }

  Result<config::Properties> options() const { return options_of(module()); }

  // In Java, the modules of PLAIN and SCRAM both supply a user name and a password to either mechanism.
  Result<config::Properties> password_options() const {
    if (has_entry(module())) return options();
    return options_of(mechanism_ == kPlain ? kScramModule : kPlainModule);
  }

  bool has_entries() const { return !entries_.empty(); }
  bool has_entry(std::string_view name) const {
    return std::ranges::count(entries_, name, &JaasEntry::module) > 0;
  }

  Result<config::Properties> options_of(std::string_view name) const {
    config::Properties merged;
    for (const JaasEntry& entry : entries_) {
      if (entry.module != name) continue;
      if (!entry.expanded)
        return invalid_config(fmt::format("the JAAS file is invalid: {}.", entry.expanded.error().message));
      merged.insert(entry.options.begin(), entry.options.end());  // the first value counts
    }
    if (has_entry(name)) return merged;
    return invalid_config(fmt::format(
        "{} needs a JAAS entry with {}. Set {}, or name a file with a section {} by -D{}=FILE in KAFKA_OPTS.",
        mechanism_, module(), full_name("sasl.jaas.config"), section(), kJaasFileProperty));
  }

  // Kafka's allow-list: a URL in a configuration is used only if the process was started with it.
  Result<http::Url> allowed_url(std::string_view key) const {
    const std::string value = text(key);
    auto url = http::parse_url(value);
    if (!url) return invalid_config(fmt::format("{} is invalid: {}.", key, url.error().message));
    const std::string list = value_of(jvm_.system_properties, kAllowedUrlsProperty);
    const auto allowed = config::split_list(list);
    if (std::ranges::find(allowed, value) != allowed.end()) return url;
    return invalid_config(fmt::format("{} is not allowed as {}. Add it to -D{}=URL,... in KAFKA_OPTS.",
                                      url->text(), key, kAllowedUrlsProperty));
  }

 private:
  std::string_view section() const { return listener_.empty() ? "KafkaClient" : "KafkaServer"; }

  std::string_view module() const {
    if (mechanism_ == kPlain) return kPlainModule;
    if (mechanism_ == kOAuthBearer) return kOAuthModule;
    return mechanism_ == kGssapi ? kKerberosModule : kScramModule;
  }

  Status check_class(std::string_view key) const {
    const std::string name = text(key);
    const auto is_it = [&](const auto& standard) {
      return standard.first == key && name == fmt::format("{}{}", kKafkaPackage, standard.second);
    };
    if (name.empty() || std::ranges::any_of(kStandardClasses, is_it)) return {};
    return invalid_config(
        fmt::format("{}={} is not supported: Moldau cannot load Java classes. Remove the key, or set one of "
                    "the classes in docs/deploy/sasl.md.",
                    key, escape_controls(name)));
  }

  Result<std::vector<JaasEntry>> read_entries() const {
    const std::string key = full_name("sasl.jaas.config");
    if (const auto own = properties_.find(key); own != properties_.end()) {
      auto entry = parse_jaas_config(own->second);
      if (!entry) return invalid_config(fmt::format("{} is invalid: {}.", key, entry.error().message));
      return std::vector{*std::move(entry)};
    }
    if (!jvm_.jaas_file) return std::unexpected(jvm_.jaas_file.error());
    for (const std::string& name : {fmt::format("{}.{}", listener_, section()), std::string(section())})
      if (const auto found = jvm_.jaas_file->find(name); found != jvm_.jaas_file->end()) return found->second;
    return std::vector<JaasEntry>();
  }

  const config::Properties& properties_;
  const JvmSettings& jvm_;
  std::string listener_, mechanism_;
  std::vector<std::string> prefixes_;  // the most specific first
  std::vector<JaasEntry> entries_;
};

Status check_mechanism(std::string_view name) {
  if (name == kPlain || name == kOAuthBearer || name == kGssapi || scram_mechanism_named(name)) return {};
  return invalid_config(
      fmt::format("the SASL mechanism {} is not supported. Use PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, "
                  "OAUTHBEARER or GSSAPI.",
                  quote(name)));
}

// The options whose names begin with `prefix`, without it.
config::Properties options_below(const config::Properties& options, std::string_view prefix) {
  config::Properties found;
  for (const auto& [name, value] : options)
    if (name.starts_with(prefix)) found[name.substr(prefix.size())] = value;
  return found;
}

Result<HttpSettings> read_http(const Scope& scope, std::string_view url_key) {
  HttpSettings http;
  TRY_ASSIGN(http.url, scope.allowed_url(url_key));
  TRY_ASSIGN(const config::Properties options, scope.options());
  for (const auto& [name, value] : options_below(options, "ssl.")) http.ssl["ssl." + name] = value;
  TRY_ASSIGN(const Duration connect, scope.duration("sasl.login.connect.timeout.ms", 5000, 1));
  TRY_ASSIGN(const Duration read, scope.duration("sasl.login.read.timeout.ms", 5000, 1));
  http.timeout = connect + read;
  return http;
}

Result<KerberosSettings> read_kerberos(const Scope& scope) {
  TRY_ASSIGN(const config::Properties options, scope.options());
  KerberosSettings kerberos{value_of(options, "principal"), is_true(options, "useKeyTab"),
                            value_of(options, "keyTab"), value_of(options, "ticketCache"),
                            value_of(options, "serviceName", scope.text("sasl.kerberos.service.name"))};
  if (kerberos.keytab.starts_with("file:")) {
    TRY_ASSIGN(const http::Url url, http::parse_url(kerberos.keytab));
    kerberos.keytab = url.path;
  }
  if (!kerberos.use_keytab && !is_true(options, "useTicketCache"))
    return invalid_config("the JAAS entry for GSSAPI needs useKeyTab=true or useTicketCache=true.");
  if (kerberos.use_keytab && kerberos.principal.empty())
    return invalid_config("the JAAS entry for GSSAPI needs the option principal.");
  if (kerberos.service_name != scope.text("sasl.kerberos.service.name", kerberos.service_name))
    return invalid_config("the JAAS option serviceName differs from sasl.kerberos.service.name; remove one.");
  return kerberos;
}

// ---- a listener

Result<KerberosService> read_kerberos_service(const Scope& scope) {
  KerberosService service;
  TRY_ASSIGN(service.kerberos, read_kerberos(scope));
  if (!service.kerberos.use_keytab)
    return invalid_config("the JAAS entry for GSSAPI needs useKeyTab=true and the service's keyTab.");
  TRY_ASSIGN(service.rules,
             KerberosRules::parse(scope.text("sasl.kerberos.principal.to.local.rules", "DEFAULT")));
  return service;
}

Result<SignedTokens> read_signed_tokens(const Scope& scope) {
  constexpr std::string_view kUrlKey = "sasl.oauthbearer.jwks.endpoint.url";
  if (scope.text(kUrlKey).empty())
    return invalid_config(fmt::format("set {}: without it, no token's signature can be verified.", kUrlKey));
  SignedTokens tokens;
  TRY_ASSIGN(tokens.key_set, read_http(scope, kUrlKey));
  TRY_ASSIGN(tokens.retry_backoff, scope.duration("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", 100));
  TRY_ASSIGN(tokens.retry_backoff_max,
             scope.duration("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", 10000));
  TRY_ASSIGN(tokens.refresh, scope.duration("sasl.oauthbearer.jwks.endpoint.refresh.ms", 3600000, 1));
  const std::string audiences = scope.text("sasl.oauthbearer.expected.audience");
  for (const std::string_view audience : config::split_list(audiences))
    tokens.rules.audiences.emplace_back(audience);
  if (std::string issuer = scope.text("sasl.oauthbearer.expected.issuer"); !issuer.empty())
    tokens.rules.issuer = std::move(issuer);
  for (const std::string claim : {"audience", "issuer"}) {
    if (scope.text("sasl.oauthbearer.expected." + claim).empty() &&
        !scope.flag("sasl.oauthbearer.allow.unverified." + claim)) {
      return invalid_config(
          fmt::format("set sasl.oauthbearer.expected.{0}, or accept tokens of any {0} with "
                      "sasl.oauthbearer.allow.unverified.{0}=true.",
                      claim));
    }
  }
  tokens.rules.subject_claim = scope.text("sasl.oauthbearer.sub.claim.name", "sub");
  TRY_ASSIGN(const int64_t skew, scope.number("sasl.oauthbearer.clock.skew.seconds", 30));
  tokens.rules.clock_skew_ms = to_ms(from_seconds(static_cast<double>(skew)));
  return tokens;
}

Result<UnsecuredTokens> read_unsecured_tokens(const Scope& scope) {
  const std::string handler = scope.text("sasl.server.callback.handler.class");
  if (!handler.empty() && !handler.ends_with(".OAuthBearerUnsecuredValidatorCallbackHandler")) {
    return invalid_config(fmt::format(
        "{} cannot check OAUTHBEARER tokens. Set {}={}oauthbearer.OAuthBearerValidatorCallbackHandler.",
        handler, scope.full_name("sasl.server.callback.handler.class"), kKafkaPackage));
  }
  if (handler.empty()) {
    return invalid_config(
        fmt::format("OAUTHBEARER has no validator, so any client could log in as any user. Set "
                    "{0}={1}oauthbearer.OAuthBearerValidatorCallbackHandler and "
                    "sasl.oauthbearer.jwks.endpoint.url. Only for development, the class "
                    "{1}oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler accepts "
                    "unsigned tokens.",
                    scope.full_name("sasl.server.callback.handler.class"), kKafkaPackage));
  }
  TRY_ASSIGN(const config::Properties options, scope.options());
  JwtRules rules;
  rules.subject_claim = value_of(options, "unsecuredValidatorPrincipalClaimName", "sub");
  rules.scope_claim = value_of(options, "unsecuredValidatorScopeClaimName", "scope");
  const std::string scopes = value_of(options, "unsecuredValidatorRequiredScope");
  for (const std::string_view required : split(scopes, ' ', scopes.size() + 1))
    if (!required.empty()) rules.required_scopes.emplace_back(required);
  rules.clock_skew_ms =
      config::parse_integer(value_of(options, "unsecuredValidatorAllowableClockSkewMs", "0")).value_or(-1);
  if (rules.clock_skew_ms < 0)
    return invalid_config(
        "the JAAS option unsecuredValidatorAllowableClockSkewMs is not a number of at least 0.");
  return UnsecuredTokens{std::move(rules)};
}

Result<MechanismSettings> read_mechanism(Scope scope, std::string_view name) {
  TRY(check_mechanism(name));
  TRY(scope.load());
  MechanismSettings mechanism{.name = std::string(name)};
  TRY_ASSIGN(const Duration max_session, scope.duration("connections.max.reauth.ms", 0, INT64_MIN));
  mechanism.max_session = std::max(max_session, Duration::zero());
  if (const auto scram = scram_mechanism_named(name)) {
    mechanism.details = *scram;
  } else if (name == kPlain && scope.has_entries() && !scope.has_entry(kPlainModule)) {
    mechanism.details = PlainUsers{};
  } else if (name == kPlain) {
    TRY_ASSIGN(const config::Properties options, scope.options());
    mechanism.details = PlainUsers{options_below(options, "user_")};
  } else if (name == kGssapi) {
    TRY_ASSIGN(mechanism.details, read_kerberos_service(scope));
  } else if (scope.text("sasl.server.callback.handler.class")
                 .ends_with(".OAuthBearerValidatorCallbackHandler")) {
    TRY_ASSIGN(mechanism.details, read_signed_tokens(scope));
  } else {
    TRY_ASSIGN(mechanism.details, read_unsecured_tokens(scope));
  }
  return mechanism;
}

void add_warnings(ListenerSettings& settings, std::string_view listener) {
  const auto warn = [&](std::string_view text) {
    settings.warnings.push_back(fmt::format("the listener {} accepts {}", listener, text));
  };
  for (const MechanismSettings& mechanism : settings.mechanisms) {
    if (std::holds_alternative<UnsecuredTokens>(mechanism.details))
      warn("unsigned OAUTHBEARER tokens, so any client can be any user; use this only for development");
    if (const auto* users = std::get_if<PlainUsers>(&mechanism.details); users && users->passwords.empty())
      warn(fmt::format("no PLAIN user; add user_NAME=\"PASSWORD\" to a JAAS entry with {}", kPlainModule));
    const auto* tokens = std::get_if<SignedTokens>(&mechanism.details);
    if (tokens && tokens->rules.audiences.empty()) warn("OAUTHBEARER tokens for any audience");
    if (tokens && !tokens->rules.issuer) warn("OAUTHBEARER tokens of any issuer");
    if (tokens && tokens->key_set.url.scheme == http::Url::Scheme::kHttp)
      warn("OAUTHBEARER keys that it fetches without TLS; use an https URL");
  }
}

// ---- a login

Status read_client_credentials(const Scope& scope, const config::Properties& options, TokenSource& source) {
  for (const std::string_view key :
       {"sasl.oauthbearer.assertion.file", "sasl.oauthbearer.assertion.private.key.file",
        "sasl.oauthbearer.assertion.claim.iss"}) {
    if (!scope.text(key).empty())
      return invalid_config(fmt::format("{} is not supported; use a client id and a client secret.", key));
  }
  std::string id = scope.text("sasl.oauthbearer.client.credentials.client.id", value_of(options, "clientId"));
  std::string secret =
      scope.text("sasl.oauthbearer.client.credentials.client.secret", value_of(options, "clientSecret"));
  if (id.empty() || secret.empty()) {
    return invalid_config(
        "set sasl.oauthbearer.client.credentials.client.id and "
        "sasl.oauthbearer.client.credentials.client.secret.");
  }
  const bool encodes = scope.flag("sasl.oauthbearer.header.urlencode");
  if (encodes) id = http::form_encode(id), secret = http::form_encode(secret);
  source.authorization = "Basic " + base64(id + ":" + secret);
  source.form = "grant_type=client_credentials";
  // Without that flag Kafka sends the scope as it is written, so its users may have encoded it themselves.
  const std::string wanted = scope.text("sasl.oauthbearer.scope", value_of(options, "scope"));
  if (!wanted.empty())
    source.form +=
        "&scope=" + (!encodes && http::has_percent_escape(wanted) ? wanted : http::form_encode(wanted));
  return {};
}

Result<TokenSource> read_token_source(const Scope& scope) {
  TRY_ASSIGN(const config::Properties options, scope.options());
  TokenSource source;
  const bool secured =
      scope.text("sasl.login.callback.handler.class").ends_with(".OAuthBearerLoginCallbackHandler");
  source.extensions = options_below(options, secured ? "extension_" : "unsecuredLoginExtension_");
  for (const auto& [name, value] : source.extensions) {
    if (!is_valid_extension(name, value))
      return invalid_config(
          fmt::format("the OAUTHBEARER extension {} has an invalid name or value.", quote(name)));
  }
  source.refresh_factor =
      config::parse_number(scope.text("sasl.login.refresh.window.factor", "0.8")).value_or(0);
  if (!(source.refresh_factor >= 0.5 && source.refresh_factor <= 1))
    return invalid_config("sasl.login.refresh.window.factor is not a number from 0.5 to 1.");
  if (!secured) {
    if (const auto token = make_unsecured_jwt(options, 0); !token) {
      return invalid_config(fmt::format(
          "{}. For a token endpoint, set {}={}oauthbearer.OAuthBearerLoginCallbackHandler.",
          token.error().message, scope.full_name("sasl.login.callback.handler.class"), kKafkaPackage));
    }
    source.unsecured = options;
    return source;
  }
  TRY_ASSIGN(source.endpoint, read_http(scope, "sasl.oauthbearer.token.endpoint.url"));
  if (source.endpoint->url.scheme != http::Url::Scheme::kFile)
    TRY(read_client_credentials(scope, options, source));
  return source;
}

// Whether there is a JAAS entry for the mechanism, but only for accepting clients.
bool omits_credentials(const Scope& scope, std::string_view mechanism) {
  if (mechanism == kGssapi) return false;
  if (mechanism == kOAuthBearer) {
    const auto options = scope.options();
    return options && options_below(*options, "unsecuredLogin").empty() &&
           scope.text("sasl.login.callback.handler.class").empty();
  }
  const auto options = scope.password_options();
  return options && !options->contains("username") && !options->contains("password");
}

Result<LoginSettings> read_login(Scope& scope, std::string_view mechanism) {
  TRY(check_mechanism(mechanism));
  TRY(scope.load());
  LoginSettings login{.mechanism = std::string(mechanism)};
  if (mechanism == kOAuthBearer) {
    TRY_ASSIGN(login.details, read_token_source(scope));
  } else if (mechanism == kGssapi) {
    TRY_ASSIGN(KerberosSettings kerberos, read_kerberos(scope));
    if (kerberos.service_name.empty()) return invalid_config("GSSAPI needs sasl.kerberos.service.name.");
    login.details = std::move(kerberos);
  } else {
    TRY_ASSIGN(const config::Properties options, scope.password_options());
    ScramLogin user{value_of(options, "username"), value_of(options, "password"),
                    is_true(options, "tokenauth")};
    if (user.user.empty() || user.password.empty())
      return invalid_config(
          fmt::format("the JAAS entry for {} needs the options username and password.", mechanism));
    login.details = std::move(user);
  }
  return login;
}

Result<ListenerSettings> read_listener(const config::Properties& node, std::string_view listener,
                                       const JvmSettings& jvm) {
  const Scope scope(node, listener, "", jvm);
  ListenerSettings settings;
  const std::string enabled = scope.text("sasl.enabled.mechanisms", kGssapi);
  for (const std::string_view name : config::split_list(enabled)) {
    if (std::ranges::count(settings.mechanisms, name, &MechanismSettings::name) > 0) continue;
    TRY_ASSIGN(MechanismSettings mechanism, read_mechanism(Scope(node, listener, name, jvm), name));
    settings.mechanisms.push_back(std::move(mechanism));
  }
  if (settings.mechanisms.empty()) return invalid_config("sasl.enabled.mechanisms is empty.");
  TRY_ASSIGN(const int64_t max_size, scope.number("sasl.server.max.receive.size", 524288, 1));
  settings.max_receive_size = static_cast<size_t>(max_size);
  TRY_ASSIGN(settings.failure_delay, scope.duration("connection.failed.authentication.delay.ms", 100));
  // A lower value is meant for the node's own connections, and a client may need time to get a ticket or a token.
  TRY_ASSIGN(const Duration setup_limit,
             scope.duration("socket.connection.setup.timeout.max.ms", 0, INT64_MIN));
  settings.exchange_limit = std::max<Duration>(setup_limit, std::chrono::seconds(30));
  if (!scope.text("sasl.jaas.config").empty()) {
    settings.warnings.push_back(fmt::format("the listener {} ignores sasl.jaas.config without the prefix {}",
                                            listener, scope.full_name("MECHANISM.")));
  }
  add_warnings(settings, listener);
  return settings;
}

}  // namespace

Result<NodeSettings> read_node_settings(const config::Properties& node, const ListenerUse& use,
                                        const JvmSettings& jvm) {
  NodeSettings settings;
  if (use.accepts) {
    auto listener = read_listener(node, use.name, jvm);
    if (!listener)
      return invalid_config(fmt::format("the listener {}: {}", use.name, listener.error().message));
    settings.listener = *std::move(listener);
  }
  if (!use.to_brokers && !use.to_controllers) return settings;
  const std::string_view key =
      use.to_brokers ? "sasl.mechanism.inter.broker.protocol" : "sasl.mechanism.controller.protocol";
  const std::string mechanism(config::trim(value_of(node, key, kGssapi)));
  if (use.accepts &&
      std::ranges::count(settings.listener->mechanisms, mechanism, &MechanismSettings::name) == 0) {
    return invalid_config(fmt::format("{} is {}, which is not in sasl.enabled.mechanisms of the listener {}.",
                                      key, quote(mechanism), use.name));
  }
  Scope scope(node, use.name, mechanism, jvm);
  auto login = read_login(scope, mechanism);
  if (login) {
    settings.login = *std::move(login);
    return settings;
  }
  const std::string reason =
      fmt::format("this node's login on the listener {} ({}): {}", use.name, key, login.error().message);
  if (!use.accepts || use.to_controllers || !omits_credentials(scope, mechanism))
    return invalid_config(reason);
  settings.listener->warnings.push_back(reason + " Until then, this node cannot connect to other brokers.");
  settings.login = LoginSettings{mechanism, MissingLogin{reason}};
  return settings;
}

Result<LoginSettings> read_client_login(const config::Properties& client, const JvmSettings& jvm) {
  const std::string mechanism(config::trim(value_of(client, "sasl.mechanism", kGssapi)));
  Scope scope(client, "", mechanism, jvm);
  return read_login(scope, mechanism);
}

}  // namespace moldau::sasl
