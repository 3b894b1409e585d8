// Feeds a sequence of messages to each mechanism. The first byte chooses it, and 0xff separates the messages.
// No input may authenticate with SCRAM or a signed token, because none knows the secret.
#include "base/assert.h"
#include "base/bytes.h"
#include "security/sasl/mechanisms/jwt.h"
#include "security/sasl/mechanisms/oauthbearer.h"
#include "security/sasl/mechanisms/plain.h"
#include "security/sasl/mechanisms/scram.h"
#include "security/sasl/mechanisms/text.h"

namespace moldau::sasl {
namespace {

class OneUser final : public ScramUsers {
 public:
  std::optional<ScramKeys> user(ScramMechanism mechanism, const std::string& name) const override {
    const std::string key = scram_hash(mechanism, "no password has this key");
    return name == "u" ? std::optional(ScramKeys{"salt", key, key}) : std::nullopt;
  }
  std::optional<TokenSecret> token(const std::string& /*id*/) const override { return std::nullopt; }
};

const KeySet& example_keys() {  // the base point of P-256
  static const auto kKeys = KeySet::parse(R"({"keys":[{"kty":"EC","crv":"P-256",
      "x":"axfR8uEsQkf4vOblY6RA8ncDfYEt6zOg9KE5RdiYwpY","y":"T-NC4v4af5uO5-tKfA-eFivOM1drMV7Oy7ZAaDe_UfU"}]})");
  return *kKeys.value();
}

bool authenticates(ServerMechanism& server, const std::vector<std::string_view>& messages) {
  for (const std::string_view message : messages) {
    const ServerResult result = server.step(message, 0);
    if (!result || result->identity) return result.has_value();
  }
  return false;
}

void fuzz_messages(uint8_t choice, std::string_view input) {
  const auto messages = split(input, '\xff', 4);
  const auto unsecured = [](std::string_view token, WallMs now) {
    return read_unsecured_jwt(token, {}, now);
  };
  const config::Properties passwords{{"u", "p"}};
  switch (choice % 7) {
    case 0: authenticates(*plain_server(passwords), messages); break;
    case 1:
    case 2: {
      const auto server = scram_server(ScramMechanism::kSha256, std::make_unique<OneUser>(), "s", {"k"});
      if (choice % 7 == 2) ASSERT(server->step("n,,n=u,r=c", 0).has_value());
      ASSERT(!authenticates(*server, messages));
      break;
    }
    case 3: authenticates(*oauthbearer_server(unsecured), messages); break;
    case 4: {
      const auto client = scram_client(ScramMechanism::kSha256, {"u", "p"}, "c");
      ASSERT(client->step("").has_value());
      for (const std::string_view message : messages)
        if (!client->step(message)) break;
      break;
    }
    case 5: {
      const std::string header = messages.size() > 2 ? std::string(messages[2]) : R"({"alg":"ES256"})";
      const std::string claims = base64url(messages.front());
      ASSERT(!verify_jwt(base64url(header) + "." + claims + "." + base64url(messages.back()), example_keys(),
                         {}, 0));
      static_cast<void>(unsecured(base64url(R"({"alg":"none"})") + "." + claims + ".", 0));
      break;
    }
    default: static_cast<void>(KeySet::parse(input));
  }
}

}  // namespace
}  // namespace moldau::sasl

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size > 0) moldau::sasl::fuzz_messages(data[0], moldau::as_text({data + 1, size - 1}));
  return 0;
}
