#include "security/sasl/driver/login.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "base/json/json.h"
#include "base/text_decoder.h"
#include "config/value.h"
#include "security/sasl/driver/gssapi.h"
#include "security/sasl/driver/layered_transport.h"
#include "security/sasl/driver/nonce.h"
#include "security/sasl/driver/url_reader.h"
#include "security/sasl/mechanisms/oauthbearer.h"
#include "security/sasl/mechanisms/plain.h"

namespace moldau::sasl {
namespace {

constexpr int64_t kMinUsefulLifetimeMs = 5000;
constexpr int64_t kRefreshRetryMs = 10000;

struct AccessToken {
  std::string text;
  WallMs refresh_at = 0, expires = 0;
};

// `body` is a token endpoint's response, or the content of a file.
Result<AccessToken> read_access_token(const TokenSource& source, const std::string& body, WallMs now) {
  AccessToken token;
  const bool is_file = source.endpoint->url.scheme == http::Url::Scheme::kFile;
  if (is_file) {
    token.text = config::trim(decode_text(body).value_or(""));
  } else if (const auto response = json::parse(body)) {
    for (const char* name : {"access_token", "id_token"})
      if (token.text.empty())
        token.text = config::trim(json::as_string(json::find(&*response, name)).value_or(""));
  }
  const auto expires = jwt_expiry(token.text);
  if (!expires) return login_failed(source.endpoint->url.text() + " gave no JWT with the claim exp");
  token.expires = *expires;
  const double lifetime_ms = static_cast<double>(ms_between(now, *expires));
  // Another program replaces the file, so each exchange reads it.
  token.refresh_at = is_file ? 0 : wall_after(now, static_cast<int64_t>(lifetime_ms * source.refresh_factor));
  return token;
}

class LoginTransport final : public LayeredTransport {
 public:
  LoginTransport(io::Runtime& runtime, io::Transport& below, LoginSettings settings,
                 std::unique_ptr<UrlReader> endpoint, bool logs_failures)
      : LayeredTransport(runtime, below),
        settings_(std::move(settings)),
        endpoint_(std::move(endpoint)),
        logs_failures_(logs_failures) {}

  const std::string& mechanism() const override { return settings_.mechanism; }
  void report_failure(std::string_view message) override {
    if (logs_failures_) runtime().logger().limited(io::Level::kError, "net", message);
  }

  std::shared_ptr<void> start(io::Lane& lane, const io::Endpoint& server, Started started) override {
    if (const auto* source = std::get_if<TokenSource>(&settings_.details))
      return start_with_token(lane, *source, std::move(started));
    if (const auto* kerberos = std::get_if<KerberosSettings>(&settings_.details)) {
      started(gssapi_client(*kerberos, server.host));
      return nullptr;
    }
    if (const auto* missing = std::get_if<MissingLogin>(&settings_.details)) {
      started(login_failed(missing->reason));
      return nullptr;
    }
    const auto& login = std::get<ScramLogin>(settings_.details);
    const auto scram = scram_mechanism_named(settings_.mechanism);
    started(scram ? scram_client(*scram, login, make_nonce(runtime().random()))
                  : plain_client(login.user, login.password));
    return nullptr;
  }

 private:
  std::shared_ptr<void> start_with_token(io::Lane& lane, const TokenSource& source, Started started) {
    const auto with_token =
        [&source](const Result<std::string>& token) -> Result<std::unique_ptr<ClientMechanism>> {
      if (!token) return std::unexpected(token.error());
      return oauthbearer_client(*token, source.extensions);
    };
    const WallMs now = runtime().clock().wall_ms();
    if (!endpoint_) {
      started(with_token(make_unsecured_jwt(source.unsecured, now)));
      return nullptr;
    }
    if (const AccessToken token = cached(); now < token.refresh_at) {
      started(with_token(token.text));
      return nullptr;
    }
    const UrlReader::Post post{source.authorization, source.form};
    if (const auto token = begin_background_refresh(now)) {
      // The connection owns this request, but does not wait for it.
      auto request = endpoint_->read(lane, &post, [this, &source](const Result<std::string>& body) {
        if (const auto newest = newest_token(source, body); !newest) report_failure(newest.error().message);
      });
      started(with_token(*token));
      return request;
    }
    return endpoint_->read(
        lane, &post,
        [this, &source, with_token, started = std::move(started)](const Result<std::string>& body) mutable {
          started(with_token(newest_token(source, body)));
        });
  }

  // Returns the present token if it can serve meanwhile. Other connections then begin no refresh for a while.
  std::optional<std::string> begin_background_refresh(WallMs now) {
    const std::scoped_lock lock(mutex_);
    const WallMs useful_until = wall_after(token_.expires, -kMinUsefulLifetimeMs);
    if (token_.refresh_at == 0 || now >= useful_until) return std::nullopt;
    token_.refresh_at = std::min(wall_after(now, kRefreshRetryMs), useful_until);
    return token_.text;
  }

  // While the endpoint fails, the previous token serves until it expires.
  Result<std::string> newest_token(const TokenSource& source, const Result<std::string>& body) {
    const WallMs now = runtime().clock().wall_ms();
    const auto fetched = body ? read_access_token(source, *body, now) : std::unexpected(body.error());
    if (fetched) {
      const std::scoped_lock lock(mutex_);
      token_ = *fetched;
      return fetched->text;
    }
    AccessToken previous = cached();
    if (now >= previous.expires) return std::unexpected(fetched.error());
    report_failure("cannot refresh this node's OAUTHBEARER token: " + fetched.error().message);
    return std::move(previous.text);
  }

  AccessToken cached() const {
    const std::scoped_lock lock(mutex_);
    return token_;
  }

  const LoginSettings settings_;
  const std::unique_ptr<UrlReader> endpoint_;  // of tokens, or null
  const bool logs_failures_;
  mutable std::mutex mutex_;
  AccessToken token_;
};

}  // namespace

Result<std::unique_ptr<io::Transport>> make_login_transport(io::Runtime& runtime, io::Transport& below,
                                                            LoginSettings settings, bool logs_failures) {
  if (std::holds_alternative<KerberosSettings>(settings.details)) TRY(load_kerberos());
  std::unique_ptr<UrlReader> endpoint;
  if (const auto* source = std::get_if<TokenSource>(&settings.details); source && source->endpoint) {
    TRY_ASSIGN(endpoint, UrlReader::load(runtime, *source->endpoint));
  }
  return std::make_unique<LoginTransport>(runtime, below, std::move(settings), std::move(endpoint),
                                          logs_failures);
}

}  // namespace moldau::sasl
