#include "server/security/listener_tls.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "base/assert.h"
#include "base/escape.h"
#include "security/authorizer/configuration.h"
#include "security/tls/principal_rules.h"
#include "security/tls/validation.h"

namespace moldau::server {
namespace {

using SharedContext = std::shared_ptr<const tls::Context>;

constexpr int64_t kDayMs = 86'400'000;
constexpr int64_t kWarningDays = 14;

tls::Roles roles_of(const ListenerSecurity& listener) {
  return {.accepts = listener.accepts, .connects = listener.to_brokers || listener.to_controllers};
}

Result<SharedContext> load_static(const NodeOptions& options, const ListenerSecurity& listener,
                                  io::FileSystem& files) {
  TRY_ASSIGN(tls::Settings settings, tls_settings(listener, options.given));
  auto context = tls::Context::load(std::move(settings), roles_of(listener), files);
  if (!context) return invalid_config(fmt::format("{}: {}", listener.text(), context.error().message));
  return context;
}

Result<SharedContext> load_replacement(io::Runtime& runtime, const ListenerSecurity& listener,
                                       const SharedContext& before, const tls::Settings& settings) {
  TRY_ASSIGN(SharedContext after, tls::Context::load(settings, roles_of(listener), runtime.files()));
  TRY(tls::check_replacement(before, after, listener.to_brokers, runtime.clock().wall_ms()));
  return after;
}

// Kafka resolves providers in dynamic values too. Here they would be taken literally.
Status refuse_placeholders(const tls::Settings& settings, const tls::Settings& before) {
  const auto texts = [](const tls::Settings& of) {
    std::vector<std::string> all;
    for (const tls::StoreSettings* store : {&of.key_store, &of.trust_store})
      all.insert(all.end(), {store->location, store->password.value_or(""), store->certificates, store->key,
                             store->key_password.value_or("")});
    return all;
  };
  const std::vector<std::string> now = texts(settings), earlier = texts(before);
  for (size_t i = 0; i < now.size(); ++i)
    if (now[i] != earlier[i] && now[i].starts_with("${") && now[i].ends_with('}'))
      return invalid_config(
          "config providers work only in the node's configuration file; set the value itself");
  return {};
}

bool may_withdraw_trust(const tls::Settings& before, const tls::Settings& after) {
  return after.client_auth != tls::ClientAuth::kNone &&
         (after.client_auth != before.client_auth ||
          after.trust_store.location != before.trust_store.location ||
          after.trust_store.certificates != before.trust_store.certificates);
}

// Rounded down, so it is negative from the moment of expiry.
int64_t days_left(const tls::Context::Identity& identity, WallMs now_ms) {
  const int64_t left_ms = identity.expires_ms - now_ms;
  return (left_ms / kDayMs) - (left_ms % kDayMs < 0 ? 1 : 0);
}

bool needs_renewal(const tls::Context::Identity& identity, WallMs now_ms) {
  return days_left(identity, now_ms) < kWarningDays;
}

bool is_valid(const tls::Context::Identity& identity, WallMs now_ms) {
  return identity.valid_from_ms <= now_ms && now_ms <= identity.expires_ms;
}

bool needs_warning(const tls::Context::Identity& identity, WallMs now_ms) {
  return !is_valid(identity, now_ms) || needs_renewal(identity, now_ms);
}

std::string identity_text(const tls::Context::Identity& identity, WallMs now_ms) {
  const bool is_early = now_ms < identity.valid_from_ms;
  const std::string_view expires = identity.expires_ms < now_ms ? "expired on" : "expires on";
  const WallMs date_ms = is_early ? identity.valid_from_ms : identity.expires_ms;
  return fmt::format("certificate of {}, which {} {:%Y-%m-%d %H:%M} UTC", escape_controls(identity.subject),
                     is_early ? "is not valid before" : expires,
                     fmt::gmtime(static_cast<std::time_t>(date_ms / 1000)));
}

std::string certificate_text(const ListenerSecurity& listener, std::string_view action,
                             const tls::Context::Identity& identity, WallMs now_ms) {
  std::string_view advice = needs_renewal(identity, now_ms) ? ". Replace it" : "";
  if (now_ms < identity.valid_from_ms) advice = ". Clients refuse it until then";
  return fmt::format("{} {} the {}{}", listener.text(), action, identity_text(identity, now_ms), advice);
}

std::vector<std::string> authority_texts(const ListenerSecurity& listener, const tls::Context& context,
                                         WallMs now_ms) {
  std::vector<std::string> texts = tls::authority_warnings(context, now_ms, now_ms + (kWarningDays * kDayMs));
  for (std::string& text : tls::identity_warnings(context)) texts.push_back(std::move(text));
  for (std::string& text : texts) text = fmt::format("on {}, {}", listener.text(), text);
  return texts;
}

// The start and `moldau config check` both use this, so that they refuse the same stores.
Result<SharedContext> load_for_start(const NodeOptions& options, const ListenerSecurity& listener,
                                     io::FileSystem& files, WallMs now_ms) {
  TRY_ASSIGN(SharedContext context, load_static(options, listener, files));
  if (!listener.to_brokers) return context;
  const Status usable = tls::check_handshake(context, context, now_ms);
  if (usable) return context;
  std::string reason = "in a handshake of this node with itself, " + usable.error().message;
  const std::string& file = context->settings().key_store.location;
  for (const tls::Context::Identity& identity : context->identities())
    if (!is_valid(identity, now_ms))
      reason = fmt::format("this node's key store {}has the {}", file.empty() ? "" : file + " ",
                           identity_text(identity, now_ms));
  return invalid_config(fmt::format(
      "{} is the inter-broker listener, and brokers with its stores cannot connect to each other: {}",
      listener.text(), reason));
}

Result<tls::PrincipalRules> principal_rules_of(const NodeOptions& options, const ListenerSecurity& listener) {
  return tls::PrincipalRules::parse(
      listener.value(options.given, "ssl.principal.mapping.rules").value_or("DEFAULT"));
}

// Assumes that the other nodes have this node's mapping rules and super users.
void check_own_principal(const NodeOptions& options, const ListenerSecurity& listener,
                         const tls::Context& context, std::vector<std::string>& warnings) {
  if (listener.protocol != SecurityProtocol::kSsl || !listener.accepts || !roles_of(listener).connects ||
      context.settings().client_auth == tls::ClientAuth::kNone)
    return;
  const auto acls = authorizer::read_configuration(options.given, options.controller_listener_names);
  const auto rules = principal_rules_of(options, listener);
  if (!acls || !rules) return;
  for (const tls::Context::Identity& identity : context.identities()) {
    const std::optional<std::string> name = rules->apply(identity.subject);
    if (name && !acls->rules.super_users.contains("User:" + *name))
      warnings.push_back(
          fmt::format("on {}, this node's certificate makes it User:{}, which is not in super.users",
                      listener.text(), escape_controls(*name)));
  }
}

// An empty host stands for the machine's name, and the check may run on another machine.
void check_advertised_host(const NodeOptions& options, const ListenerSecurity& listener,
                           const tls::Context& context, std::vector<std::string>& warnings) {
  if (!listener.accepts || context.identities().empty() ||
      (roles_of(listener).connects && !context.settings().verifies_host))
    return;
  const tls::Context::Identity& identity = context.identities().front();
  const std::string names = identity.alternative_names.empty()
                                ? identity.subject
                                : fmt::to_string(fmt::join(identity.alternative_names, ", "));
  for (const auto* listeners : {&options.advertised, &options.advertised_controllers})
    for (const Listener& advertised : *listeners) {
      const std::string& host = advertised.address.host;
      if (advertised.name == listener.name && !host.empty() && !tls::is_valid_for_host(context, host))
        warnings.push_back(
            escape_controls(fmt::format("{} is advertised as {}, but its certificate is only for {}. Peers "
                                        "that verify host names will refuse "
                                        "it. Add the host to the certificate's subject alternative names",
                                        listener.text(), host, names)));
    }
}

}  // namespace

StoreFindings check_stores(const NodeOptions& options, io::FileSystem& files, WallMs now_ms) {
  std::vector<ListenerSecurity> listeners = listener_securities(options);
  if (options.admin_listener) listeners.push_back(admin_security(options));
  StoreFindings found;
  for (const ListenerSecurity& listener : listeners) {
    if (!uses_tls(listener.protocol)) continue;
    const auto context = load_for_start(options, listener, files, now_ms);
    if (!context) {
      found.errors.push_back(escape_controls(context.error().message));
      continue;
    }
    for (const tls::Context::Identity& identity : (*context)->identities())
      if (needs_warning(identity, now_ms))
        found.warnings.push_back(certificate_text(listener, "has", identity, now_ms));
    for (std::string& text : authority_texts(listener, **context, now_ms))
      found.warnings.push_back(std::move(text));
    check_own_principal(options, listener, **context, found.warnings);
    check_advertised_host(options, listener, **context, found.warnings);
  }
  return found;
}

Result<std::unique_ptr<ListenerTls>> ListenerTls::load(io::Runtime& runtime, const NodeOptions& options,
                                                       const ListenerSecurity& listener) {
  TRY_ASSIGN(SharedContext context,
             load_for_start(options, listener, runtime.files(), runtime.clock().wall_ms()));
  tls::TransportOptions transport{.handshake_limit = from_ms(std::max<int64_t>(
                                      options.integer("socket.connection.setup.timeout.max.ms"), 1000)),
                                  .logs_failed_connects = true};
  if (listener.accepts && listener.protocol == SecurityProtocol::kSsl && !listener.name.empty()) {
    TRY_ASSIGN(tls::PrincipalRules rules, principal_rules_of(options, listener));
    transport.principal_rules = std::make_shared<const tls::PrincipalRules>(std::move(rules));
  }
  return std::make_unique<ListenerTls>(runtime, listener, std::move(context), std::move(transport));
}

ListenerTls::ListenerTls(io::Runtime& runtime, ListenerSecurity listener, SharedContext context,
                         tls::TransportOptions options)
    : runtime_(runtime),
      listener_(std::move(listener)),
      transport_(runtime, std::move(context), std::move(options)),
      wanted_(transport_.context()->settings()),
      expiry_checked_ms_(runtime.clock().wall_ms()) {
  log_certificates("uses");
  schedule_check();
}

void ListenerTls::reconfigure(const config::Properties& properties, bool compares) {
  ASSERT(runtime_.control_lane().inside());
  if (!lifetime_.watch().alive() || listener_.name.empty()) return;
  auto settings = tls_settings(listener_, properties);
  if (!settings)
    return runtime_.logger().error("server",
                                   "ignoring the dynamic TLS configuration of " + settings.error().message);
  if (*settings != wanted_) compares_ = compares;
  wanted_ = *std::move(settings);
  if (!checking_) check();
}

void ListenerTls::when_reconfigured(io::Task done) {
  if (!checking_) return done();
  on_reconfigured_ = std::move(done);
}

Status ListenerTls::validate(const config::Properties& properties) const {
  if (listener_.name.empty()) return {};
  const auto settings = tls_settings(listener_, properties);
  if (!settings) return invalid_request(settings.error().message);
  const SharedContext before = transport_.context();
  // A damaged file must not block changes that have nothing to do with it.
  const auto own = properties.lower_bound(listener_.prefix() + "ssl.");
  const bool has_own_keys = own != properties.end() && own->first.starts_with(listener_.prefix() + "ssl.");
  if (*settings == before->settings() &&
      (!has_own_keys || tls::store_fingerprint(*settings, runtime_.files()) == before->fingerprint()))
    return {};
  Status valid = refuse_placeholders(*settings, before->settings());
  if (valid) {
    if (auto after = load_replacement(runtime_, listener_, before, *settings); !after)
      valid = std::unexpected(std::move(after.error()));
  }
  return valid ? Status() : invalid_request(fmt::format("{}: {}", listener_.text(), valid.error().message));
}

std::optional<WallMs> ListenerTls::expiry() const {
  const SharedContext context = transport_.context();
  if (context->identities().empty()) return std::nullopt;
  return std::ranges::min(context->identities(), {}, &tls::Context::Identity::expires_ms).expires_ms;
}

void ListenerTls::close() {
  timer_.cancel();
  lifetime_.end();
}

void ListenerTls::schedule_check() {
  // A certificate that is not in a file expires too.
  if (!wanted_.key_store.is_set() && wanted_.trust_store.location.empty()) return;
  timer_ = runtime_.control_lane().after(kFileCheckInterval, [this] { check(); });
}

void ListenerTls::check() {
  timer_.cancel();
  checking_ = true;
  auto reload = [&runtime = runtime_, listener = listener_, before = transport_.context(), wanted = wanted_,
                 compares = compares_] {
    Reloaded reloaded{wanted, std::nullopt};
    if (wanted == before->settings() &&
        tls::store_fingerprint(wanted, runtime.files()) == before->fingerprint())
      return reloaded;
    // Stored values apply at the start even with an expired certificate: the file's settings may be less strict.
    reloaded.context = compares || wanted == before->settings()
                           ? load_replacement(runtime, listener, before, wanted)
                           : tls::Context::load(wanted, roles_of(listener), runtime.files());
    return reloaded;
  };
  runtime_.pool().call(runtime_.control_lane(), std::move(reload),
                       lifetime_.guard([this](const Reloaded& reloaded) { on_checked(reloaded); }));
}

void ListenerTls::on_checked(const Reloaded& reloaded) {
  checking_ = false;
  const bool failed = reloaded.context && !*reloaded.context;
  const std::string earlier_error =
      std::exchange(last_error_, failed ? reloaded.context->error().message : "");
  refuses_clients_ = failed && (refuses_clients_ || !compares_) &&
                     may_withdraw_trust(transport_.context()->settings(), reloaded.settings);
  if (reloaded.context && !failed) {
    transport_.replace_context(**reloaded.context);
    log_certificates("reloaded its stores and uses");
  } else if (failed && last_error_ != earlier_error) {
    runtime_.logger().error(
        "server",
        fmt::format("{} {}: {}", listener_.text(),
                    refuses_clients_
                        ? "refuses connections until the stores of its dynamic configuration can be loaded"
                        : "keeps its previous certificates",
                    reloaded.context->error().message));
  }
  transport_.refuse_clients(refuses_clients_);
  warn_of_expiry();
  if (reloaded.settings != wanted_) return check();
  schedule_check();
  if (on_reconfigured_) std::exchange(on_reconfigured_, nullptr)();
}

void ListenerTls::log_certificates(std::string_view action) const {
  const SharedContext context = transport_.context();
  warn_of_authorities();
  if (context->identities().empty())
    return runtime_.logger().info("server",
                                  fmt::format("{} {} TLS without a certificate", listener_.text(), action));
  const WallMs now_ms = runtime_.clock().wall_ms();
  for (const tls::Context::Identity& identity : context->identities()) {
    const std::string line = certificate_text(listener_, action, identity, now_ms);
    if (needs_warning(identity, now_ms))
      runtime_.logger().warn("server", line);
    else
      runtime_.logger().info("server", line);
  }
}

void ListenerTls::warn_of_authorities() const {
  for (const std::string& text :
       authority_texts(listener_, *transport_.context(), runtime_.clock().wall_ms()))
    runtime_.logger().warn("server", text);
}

// Once a day, at the time of day of the expiry.
void ListenerTls::warn_of_expiry() {
  const WallMs now_ms = runtime_.clock().wall_ms();
  const WallMs before_ms = std::exchange(expiry_checked_ms_, now_ms);
  if (now_ms / kDayMs != before_ms / kDayMs) warn_of_authorities();
  const SharedContext context = transport_.context();
  for (const tls::Context::Identity& identity : context->identities())
    if (needs_renewal(identity, now_ms) && days_left(identity, now_ms) != days_left(identity, before_ms))
      runtime_.logger().warn("server", certificate_text(listener_, "uses", identity, now_ms));
}

}  // namespace moldau::server
