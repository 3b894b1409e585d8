#include "registry/listener/http_login.h"

#include <absl/strings/escaping.h>

#include "base/ascii.h"
#include "net/login_audit.h"
#include "security/sasl/driver/nonce.h"
#include "security/sasl/mechanisms/oauthbearer.h"
#include "security/sasl/mechanisms/plain.h"
#include "security/sasl/mechanisms/scram.h"

namespace moldau::registry {

struct HttpCredentials {
  std::string user;
  std::string secret;                   // the password, or the token
  std::vector<std::string> mechanisms;  // that could check them; the last one is tried first
};

namespace {

constexpr size_t kMaxRememberedLogins = 4096;

HttpCredentials read_credentials(std::string_view authorization) {
  const size_t space = std::min(authorization.find(' '), authorization.size());
  const std::string scheme = lower_case(std::string(authorization.substr(0, space)));
  const std::string rest(authorization.substr(std::min(space + 1, authorization.size())));
  if (scheme == "bearer") return {"", rest, {std::string(sasl::kOAuthBearer)}};
  std::string pair;
  if (scheme != "basic" || !absl::Base64Unescape(rest, &pair) || !pair.contains(':')) return {};
  return {pair.substr(0, pair.find(':')),
          pair.substr(pair.find(':') + 1),
          {"SCRAM-SHA-256", "SCRAM-SHA-512", std::string(sasl::kPlain)}};
}

}  // namespace

struct HttpLogin::Exchange {
  std::string key;
  HttpCredentials credentials;
  ports::Client client;
  Done done;
  std::string mechanism = "HTTP";
  std::string cause = "the header Authorization has no login for a mechanism of this listener";
  std::unique_ptr<sasl::ClientMechanism> client_side = nullptr;
  std::unique_ptr<sasl::ServerMechanism> server_side = nullptr;
  sasl::ServerResult last = {};

  // In the pool, if either side blocks.
  void step(WallMs now) {
    const sasl::ClientResult message = client_side->step(last->response.value_or(""));
    last = message && *message ? server_side->step(**message, now) : sasl::reject("the exchange has failed");
  }
};

void HttpLogin::check(std::string_view authorization, const ports::Client& client, Done done) {
  if (const auto& current = p_.images.current(p_.lane).security().scram_credentials;
      !credentials_.same_as(current) || remembered_.size() >= kMaxRememberedLogins) {
    credentials_ = current;
    remembered_.clear();
  }
  std::string key = sasl::scram_hash(sasl::ScramMechanism::kSha256, authorization);
  if (const auto known = remembered_.find(key);
      known != remembered_.end() && p_.lane.clock().now() < known->second.until)
    return done(known->second.principal);
  HttpCredentials credentials = read_credentials(authorization);
  std::erase_if(credentials.mechanisms,
                [&](const std::string& name) { return !p_.mechanisms.options().max_session.contains(name); });
  try_next_mechanism(
      std::make_shared<Exchange>(std::move(key), std::move(credentials), client, std::move(done)));
}

void HttpLogin::try_next_mechanism(const std::shared_ptr<Exchange>& exchange) {
  HttpCredentials& given = exchange->credentials;
  if (given.mechanisms.empty()) return reject(exchange);
  exchange->mechanism = given.mechanisms.back();
  given.mechanisms.pop_back();
  if (const auto scram = sasl::scram_mechanism_named(exchange->mechanism))
    exchange->client_side =
        sasl::scram_client(*scram, {given.user, given.secret}, sasl::make_nonce(p_.runtime.random()));
  else if (exchange->mechanism == sasl::kPlain)
    exchange->client_side = sasl::plain_client(given.user, given.secret);
  else
    exchange->client_side = sasl::oauthbearer_client(given.secret, {});
  exchange->last = {};
  p_.mechanisms.start(exchange->mechanism, p_.lane,
                      lifetime_.guard([this, exchange](std::unique_ptr<sasl::ServerMechanism> started) {
                        exchange->server_side = std::move(started);
                        take_step(exchange);
                      }));
}

void HttpLogin::take_step(const std::shared_ptr<Exchange>& exchange) {
  const WallMs now = p_.lane.clock().wall_ms();
  if (!exchange->client_side->blocks() && !exchange->server_side->blocks()) {
    exchange->step(now);
    return after_step(exchange);
  }
  if (steps_.is_full())
    return exchange->done(fail(ErrorCode::kBrokerNotAvailable, "Too many logins are waiting. Try again."));
  steps_.add([exchange, now] { exchange->step(now); }, [this, exchange] { after_step(exchange); });
}

void HttpLogin::after_step(const std::shared_ptr<Exchange>& exchange) {
  if (exchange->last && exchange->last->identity) return accept(*exchange, *exchange->last->identity);
  if (exchange->last) return take_step(exchange);
  if (exchange->last.error().retriable)
    return exchange->done(
        fail(ErrorCode::kBrokerNotAvailable, "The login cannot be checked now. Try again."));
  exchange->cause = exchange->last.error().cause;
  try_next_mechanism(exchange);
}

void HttpLogin::accept(Exchange& exchange, const sasl::Identity& identity) {
  exchange.client.principal = {.name = identity.name};
  Duration lasts = kRemembered;
  if (identity.expires)
    lasts = std::min(lasts, from_ms(std::max<int64_t>(*identity.expires - p_.lane.clock().wall_ms(), 0)));
  remembered_[exchange.key] = {exchange.client.principal, p_.lane.clock().now() + lasts};
  net::audit_login(p_.audit, exchange.client, kHttpClientId, exchange.mechanism);
  exchange.done(exchange.client.principal);
}

// After connection.failed.authentication.delay.ms, as on the listener itself.
void HttpLogin::reject(const std::shared_ptr<Exchange>& exchange) {
  net::audit_login(p_.audit, exchange->client, kHttpClientId, exchange->mechanism, exchange->cause);
  delays_[exchange.get()] = p_.lane.after(p_.mechanisms.options().failure_delay, [this, exchange] {
    Done done = std::move(exchange->done);
    delays_.erase(exchange.get());  // it may destroy this closure
    done(sasl::login_failed("Unauthorized"));
  });
}

}  // namespace moldau::registry
