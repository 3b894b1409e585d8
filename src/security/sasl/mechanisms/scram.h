// SCRAM-SHA-256 and SCRAM-SHA-512 (RFC 5802, KIP-84), also with delegation tokens (`tokenauth=true`, KIP-48).
//
// Invariants
//   S1  an unknown user or token gets a challenge like a known one, and fails where a wrong password fails
//   S2  the client's final nonce is the whole nonce of the challenge. librdkafka before 2.6.1 puts its own part before it again
//   S3  the client accepts a bounded number of iterations, and completes only after it has verified the server's signature
#pragma once
#include <memory>

#include "security/sasl/mechanism.h"
#include "security/sasl/scram_keys.h"

namespace moldau::sasl {

inline constexpr int32_t kMaxClientIterations = 8 * kMaxScramIterations;

struct ScramKeys {
  std::string salt, stored_key, server_key;
  int32_t iterations = kMinScramIterations;
};
ScramKeys derive_scram_keys(ScramMechanism mechanism, std::string_view password, std::string salt,
                            int32_t iterations);

struct TokenSecret {
  std::string owner;  // the principal's name
  std::string hmac;
  WallMs expires = 0;
};

// Used only by the first step, which does not block.
class ScramUsers {
 public:
  virtual ~ScramUsers() = default;
  virtual std::optional<ScramKeys> user(ScramMechanism mechanism, const std::string& name) const = 0;
  virtual std::optional<TokenSecret> token(const std::string& id) const = 0;
};

// What the challenges for unknown users are made from. The key also makes the salts of tokens.
struct ScramDecoy {
  std::string key;  // a secret
  int32_t iterations = kMinScramIterations;
};

// Nonces are random, printable and without commas.
std::unique_ptr<ServerMechanism> scram_server(ScramMechanism mechanism, std::unique_ptr<ScramUsers> users,
                                              std::string nonce, ScramDecoy decoy);

struct ScramLogin {
  std::string user, password;
  bool is_token = false;
};
std::unique_ptr<ClientMechanism> scram_client(ScramMechanism mechanism, ScramLogin login, std::string nonce);

}  // namespace moldau::sasl
