#include "security/sasl/mechanisms/oauthbearer.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/ascii.h"
#include "base/quote.h"
#include "config/value.h"
#include "security/sasl/mechanisms/text.h"

namespace moldau::sasl {
namespace {

constexpr std::string_view kSeparator = "\x01";
constexpr size_t kMaxPairs = 256;

bool is_pair(std::string_view name, std::string_view value) {
  const auto visible = [](char c) { return (c >= ' ' && c < 127) || c == '\t' || c == '\r' || c == '\n'; };
  return !name.empty() && !value.empty() && std::ranges::all_of(name, absl::ascii_isalpha) &&
         std::ranges::all_of(value, visible);
}

// `text` is what follows the header: ^A NAME=VALUE^A ... ^A
std::optional<std::string_view> bearer_token(std::string_view text) {
  if (text.size() < 3 || !text.starts_with(kSeparator) || !text.ends_with("\x01\x01")) return std::nullopt;
  std::optional<std::string_view> auth;
  for (const std::string_view pair : split(text.substr(1, text.size() - 3), kSeparator[0], kMaxPairs)) {
    const auto parts = split(pair, '=', 2);
    if (parts.size() != 2 || !is_pair(parts[0], parts[1])) return std::nullopt;
    if (parts[0] == "auth" && std::exchange(auth, parts[1])) return std::nullopt;
  }
  const auto words = split(auth.value_or(""), ' ', 2);
  if (words.size() != 2 || !equal_ignoring_case(words[0], "bearer")) return std::nullopt;
  return config::trim(words[1]);
}

class OAuthBearerServer final : public ServerMechanism {
 public:
  explicit OAuthBearerServer(TokenValidator validator) : validator_(std::move(validator)) {}

  ServerResult step(std::string_view message, WallMs now) override {
    if (rejection_) return std::unexpected(*rejection_);
    const auto header = parse_gs2_header(message);
    const auto token = header ? bearer_token(message.substr(header->size)) : std::nullopt;
    if (!token) return reject("the OAUTHBEARER message is malformed");
    auto identity = validator_(*token, now);
    if (!identity) {
      const bool scope = identity.error().code == ErrorCode::kClusterAuthorizationFailed;
      rejection_ = {identity.error().message,
                    fmt::format(R"({{"status":"{}"}})", scope ? "insufficient_scope" : "invalid_token")};
      return ServerStep{rejection_->for_client, std::nullopt};
    }
    if (!header->authorization_id.empty() && header->authorization_id != identity->name) {
      return reject(fmt::format("user {} requested another authorization id", quote(identity->name)),
                    fmt::format("Authentication failed: Client requested an authorization id ({}) that is "
                                "different from the token's principal name ({})",
                                header->authorization_id.substr(0, 1000), identity->name.substr(0, 1000)));
    }
    return ServerStep{"", *std::move(identity)};
  }

 private:
  TokenValidator validator_;
  std::optional<Rejection> rejection_;
};

class OAuthBearerClient final : public ClientMechanism {
 public:
  explicit OAuthBearerClient(std::string message) : message_(std::move(message)) {}

  ClientResult step(std::string_view challenge) override {
    if (message_) return std::exchange(message_, std::nullopt);
    if (std::exchange(rejected_, true)) return login_failed("the server rejected the token");
    if (challenge.empty()) return std::nullopt;
    return std::string(kSeparator);
  }

 private:
  std::optional<std::string> message_;
  bool rejected_ = false;
};

}  // namespace

bool is_valid_extension(std::string_view name, std::string_view value) {
  return name != "auth" && is_pair(name, value);
}

std::unique_ptr<ServerMechanism> oauthbearer_server(TokenValidator validator) {
  return std::make_unique<OAuthBearerServer>(std::move(validator));
}

std::unique_ptr<ClientMechanism> oauthbearer_client(std::string_view token,
                                                    const config::Properties& extensions) {
  std::string message = fmt::format("n,,{0}auth=Bearer {1}{0}", kSeparator, token);
  for (const auto& [name, value] : extensions) message += fmt::format("{}={}{}", name, value, kSeparator);
  message += kSeparator;
  return std::make_unique<OAuthBearerClient>(std::move(message));
}

}  // namespace moldau::sasl
