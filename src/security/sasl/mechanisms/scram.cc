#include "security/sasl/mechanisms/scram.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/ascii.h"
#include "base/quote.h"
#include "config/value.h"
#include "protocol/base64.h"
#include "security/sasl/mechanisms/text.h"
#include "security/sasl/scram_salt.h"

namespace moldau::sasl {
namespace {

constexpr size_t kMaxScramMessage = 4 << 10;  // the server keeps the first one before authentication
constexpr size_t kMaxAttributes = 32;

// NAME=VALUE, separated by commas.
using Attributes = std::vector<std::pair<std::string_view, std::string_view>>;

// None if the text is malformed, repeats a name, or does not begin with the one-letter names in `first`.
std::optional<Attributes> parse_attributes(std::string_view text, std::string_view first) {
  const auto fields = split(text, ',', kMaxAttributes + 1);
  if (text.size() > kMaxScramMessage || fields.size() > kMaxAttributes || fields.size() < first.size())
    return std::nullopt;
  Attributes attributes;
  std::set<std::string_view> names;
  for (const std::string_view field : fields) {
    const auto parts = split(field, '=', 2);
    if (parts.size() != 2 || parts[0].empty() || parts[1].empty() || !names.insert(parts[0]).second)
      return std::nullopt;
    if (attributes.size() < first.size() && parts[0] != first.substr(attributes.size(), 1))
      return std::nullopt;
    attributes.emplace_back(parts[0], parts[1]);
  }
  return attributes;
}

bool is_printable(std::string_view nonce) {
  return std::ranges::all_of(nonce, [](char c) { return c > ' ' && c < 127; });
}

std::string exclusive_or(std::string a, std::string_view b) {
  for (size_t i = 0; i < a.size(); ++i) a[i] = static_cast<char>(a[i] ^ b[i]);
  return a;
}

class ScramServer final : public ServerMechanism {
 public:
  ScramServer(ScramMechanism mechanism, std::unique_ptr<ScramUsers> users, std::string nonce,
              ScramDecoy decoy)
      : mechanism_(mechanism), users_(std::move(users)), nonce_(std::move(nonce)), decoy_(std::move(decoy)) {}

  ServerResult step(std::string_view message, WallMs now) override {
    return transcript_.empty() ? challenge(message) : verify(message, now);
  }
  bool blocks() const override {
    return identity_.token_authenticated && known_;
  }  // its keys have to be derived

 private:
  ServerResult challenge(std::string_view message) {
    const auto header = parse_gs2_header(message);
    const std::string_view bare = header ? message.substr(header->size) : std::string_view();
    const auto attributes = parse_attributes(bare, "nr");
    const auto name = attributes ? parse_sasl_name((*attributes)[0].second) : std::nullopt;
    if (!name || !is_printable((*attributes)[1].second))
      return reject("the first SCRAM message is malformed");
    if (!header->authorization_id.empty() && header->authorization_id != *name) {
      return reject(
          "the client requested another authorization id",
          "Authentication failed: Client requested an authorization id that is different from username");
    }
    identity_.token_authenticated = std::ranges::any_of(*attributes, [](const auto& attribute) {
      return attribute.first == "tokenauth" && equal_ignoring_case(attribute.second, "true");
    });
    look_up(*name);
    channel_binding_ = base64(message.substr(0, header->size));
    client_nonce_ = (*attributes)[1].second;
    nonce_.insert(0, client_nonce_);
    std::string response = fmt::format("r={},s={},i={}", nonce_, base64(keys_.salt), keys_.iterations);
    transcript_ = fmt::format("{},{},", bare, response);
    return ServerStep{std::move(response), std::nullopt};
  }

  void look_up(const std::string& name) {
    const std::string no_key(key_size(mechanism_), '\0');
    keys_ = {made_up_salt(name), no_key, no_key,
             identity_.token_authenticated ? kMinScramIterations : decoy_.iterations};  // S1
    if (identity_.token_authenticated) {
      const auto token = users_->token(name);
      if (!token) return;
      identity_.name = token->owner;
      identity_.expires = token->expires;
      identity_.credential = name;
      token_password_ = base64(token->hmac);
      known_ = true;
    } else if (auto keys = users_->user(mechanism_, name); keys && keys->iterations >= kMinScramIterations) {
      identity_.name = name;
      keys_ = *std::move(keys);
      identity_.credential = keys_.stored_key;
      known_ = true;
    }
  }

  std::string made_up_salt(std::string_view name) const {
    return scram_salt(
        scram_hmac(mechanism_, decoy_.key,
                   fmt::format("{}:{}", identity_.token_authenticated ? "token" : "user", name)));
  }

  ServerResult verify(std::string_view message, WallMs now) {
    const auto attributes = parse_attributes(message, "cr");
    const auto proof = attributes && attributes->back().first == "p"
                           ? protocol::parse_base64(attributes->back().second)
                           : std::nullopt;
    if (!proof || proof->size() != key_size(mechanism_))
      return reject("the final SCRAM message is malformed");
    // Some clients send "n,," here although their first message had an authorization id.
    if ((*attributes)[0].second != channel_binding_ && (*attributes)[0].second != base64("n,,"))
      return reject("the final SCRAM message has a wrong channel binding");
    if ((*attributes)[1].second != nonce_ && (*attributes)[1].second != client_nonce_ + nonce_)  // S2
      return reject("the final SCRAM message has a wrong nonce");
    // Token ids are random, so an unknown one need not cost the same time.
    if (identity_.token_authenticated && known_)
      keys_ = derive_scram_keys(mechanism_, token_password_, keys_.salt, keys_.iterations);
    transcript_ += message.substr(0, message.rfind(','));
    const std::string key = exclusive_or(*proof, scram_hmac(mechanism_, keys_.stored_key, transcript_));
    if (!secrets_equal(scram_hash(mechanism_, key), keys_.stored_key) || !known_) return reject(failure());
    if (identity_.expires && *identity_.expires <= now)
      return reject(fmt::format("the delegation token of user {} has expired", quote(identity_.name)));
    return ServerStep{"v=" + base64(scram_hmac(mechanism_, keys_.server_key, transcript_)), identity_};
  }

  std::string failure() const {
    if (identity_.token_authenticated)
      return known_ ? "wrong HMAC for a delegation token of user " + quote(identity_.name)
                    : "the delegation token is unknown";
    return known_ ? "wrong password for user " + quote(identity_.name)
                  : "this node knows no credential of the user for this mechanism";
  }

  ScramMechanism mechanism_;
  std::unique_ptr<ScramUsers> users_;
  std::string nonce_, client_nonce_;
  ScramDecoy decoy_;
  std::string transcript_;  // RFC 5802's AuthMessage so far
  std::string channel_binding_;
  std::string token_password_;
  ScramKeys keys_;
  Identity identity_;
  bool known_ = false;
};

class ScramClient final : public ClientMechanism {
 public:
  ScramClient(ScramMechanism mechanism, ScramLogin login, std::string nonce)
      : mechanism_(mechanism), login_(std::move(login)), nonce_(std::move(nonce)) {}

  ClientResult step(std::string_view challenge) override {
    if (first_.empty()) {
      first_ = fmt::format("n={},r={}{}", to_sasl_name(login_.user), nonce_,
                           login_.is_token ? ",tokenauth=true" : "");
      return "n,," + first_;
    }
    if (server_signature_.empty()) return prove(challenge);
    const auto attributes = parse_attributes(challenge, "v");
    if (!attributes || !secrets_equal(attributes->front().second, server_signature_))
      return login_failed("the server did not prove that it has the user's SCRAM credential");
    return std::nullopt;
  }
  bool blocks() const override { return !first_.empty() && server_signature_.empty(); }

 private:
  ClientResult prove(std::string_view challenge) {
    const auto attributes = parse_attributes(challenge, "rsi");
    const auto salt = attributes ? protocol::parse_base64((*attributes)[1].second) : std::nullopt;
    if (!salt) return login_failed("the server's SCRAM challenge is malformed");
    const std::string_view nonce = (*attributes)[0].second;
    if (!nonce.starts_with(nonce_) || nonce.size() == nonce_.size())
      return login_failed("the server's SCRAM challenge has a wrong nonce");
    const int64_t iterations = config::parse_integer((*attributes)[2].second).value_or(0);
    if (iterations < kMinScramIterations || iterations > kMaxClientIterations) {
      return login_failed(fmt::format("the server requests {} SCRAM iterations; {} to {} are accepted",
                                      iterations, kMinScramIterations, kMaxClientIterations));
    }
    const std::string salted =
        salted_password(mechanism_, login_.password, *salt, static_cast<int32_t>(iterations));
    const std::string without_proof = fmt::format("c={},r={}", base64("n,,"), nonce);
    const std::string transcript = fmt::format("{},{},{}", first_, challenge, without_proof);
    server_signature_ = base64(scram_hmac(mechanism_, server_key(mechanism_, salted), transcript));
    const std::string signature = scram_hmac(mechanism_, stored_key(mechanism_, salted), transcript);
    return without_proof + ",p=" + base64(exclusive_or(client_key(mechanism_, salted), signature));
  }

  ScramMechanism mechanism_;
  ScramLogin login_;
  std::string nonce_;
  std::string first_;  // without the header
  std::string server_signature_;
};

}  // namespace

ScramKeys derive_scram_keys(ScramMechanism mechanism, std::string_view password, std::string salt,
                            int32_t iterations) {
  const std::string salted = salted_password(mechanism, password, salt, iterations);
  return {std::move(salt), stored_key(mechanism, salted), server_key(mechanism, salted), iterations};
}

std::unique_ptr<ServerMechanism> scram_server(ScramMechanism mechanism, std::unique_ptr<ScramUsers> users,
                                              std::string nonce, ScramDecoy decoy) {
  return std::make_unique<ScramServer>(mechanism, std::move(users), std::move(nonce), std::move(decoy));
}

std::unique_ptr<ClientMechanism> scram_client(ScramMechanism mechanism, ScramLogin login, std::string nonce) {
  return std::make_unique<ScramClient>(mechanism, std::move(login), std::move(nonce));
}

}  // namespace moldau::sasl
