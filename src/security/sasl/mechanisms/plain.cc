#include "security/sasl/mechanisms/plain.h"

#include <fmt/format.h>

#include "base/quote.h"
#include "base/utf8.h"
#include "security/sasl/mechanisms/text.h"
#include "security/sasl/scram_keys.h"

namespace moldau::sasl {
namespace {

class PlainServer final : public ServerMechanism {
 public:
  explicit PlainServer(const config::Properties& passwords) : passwords_(passwords) {}

  ServerResult step(std::string_view message, WallMs /*now*/) override {
    const auto fields = split(message, '\0', 4);
    if (fields.size() != 3) {
      return reject("the PLAIN message is malformed",
                    fmt::format("Invalid SASL/PLAIN response: expected 3 tokens, got {}", fields.size()));
    }
    const std::string_view authorization_id = fields[0], user = fields[1], password = fields[2];
    if (user.empty())
      return reject("the user name is empty", "Authentication failed: username not specified");
    if (password.empty())
      return reject("the password is empty", "Authentication failed: password not specified");
    const auto known = passwords_.find(user);
    // An unknown user costs the same comparison.
    const bool matches =
        secrets_equal(password, known == passwords_.end() ? std::string_view() : known->second);
    if (!matches || known == passwords_.end() || !is_utf8(message)) {
      // An unknown name is not logged: it may be a password in the wrong field.
      return reject(
          known == passwords_.end() ? "the user is unknown" : "wrong password for user " + quote(user),
          "Authentication failed: Invalid username or password");
    }
    if (!authorization_id.empty() && authorization_id != user) {
      return reject(
          fmt::format("user {} requested another authorization id", quote(user)),
          "Authentication failed: Client requested an authorization id that is different from username");
    }
    return ServerStep{"", Identity{.name = std::string(user)}};
  }

 private:
  const config::Properties& passwords_;
};

class PlainClient final : public ClientMechanism {
 public:
  explicit PlainClient(std::string message) : message_(std::move(message)) {}
  ClientResult step(std::string_view /*challenge*/) override { return std::exchange(message_, std::nullopt); }

 private:
  std::optional<std::string> message_;
};

}  // namespace

std::unique_ptr<ServerMechanism> plain_server(const config::Properties& passwords) {
  return std::make_unique<PlainServer>(passwords);
}

std::unique_ptr<ClientMechanism> plain_client(std::string_view user, std::string_view password) {
  return std::make_unique<PlainClient>(fmt::format("{0}{1}{0}{2}", '\0', user, password));
}

}  // namespace moldau::sasl
