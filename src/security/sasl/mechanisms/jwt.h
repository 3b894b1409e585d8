// JSON Web Tokens (RFC 7519) as Kafka's OAUTHBEARER handlers check them (KIP-255, KIP-768).
//
// Invariants
//   J1  verify_jwt reads no claim before a key of the key set has verified the signature
//   J2  only RSA, ECDSA and EdDSA algorithms are accepted, each with a key of its kind. Keys and URLs in a token's header are not used
//   J3  no error quotes the token
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "config/properties.h"
#include "security/sasl/mechanism.h"

namespace moldau::sasl {

inline constexpr size_t kMaxJwtBytes = 64 << 10;

struct JwtRules {
  std::vector<std::string> audiences;  // empty: any
  std::optional<std::string> issuer;   // none: any
  std::string subject_claim = "sub", scope_claim = "scope";
  std::vector<std::string> required_scopes;
  int64_t clock_skew_ms = 0;
};

struct SigningKey;

// The public keys of a JWKS document (RFC 7517). Immutable; any thread may use it.
class KeySet {
 public:
  // Skips keys that cannot verify signatures. The set may be empty: a provider can withdraw all its keys.
  static Result<std::shared_ptr<const KeySet>> parse(std::string_view document);
  const std::vector<std::shared_ptr<const SigningKey>>& keys() const { return keys_; }

 private:
  std::vector<std::shared_ptr<const SigningKey>> keys_;
};

// Errors: RESOURCE_NOT_FOUND if the set has no key for the token, otherwise SASL_AUTHENTICATION_FAILED.
Result<Identity> verify_jwt(std::string_view token, const KeySet& keys, const JwtRules& rules, WallMs now);
// For development: the token has the algorithm "none", and proves nothing.
Result<Identity> read_unsecured_jwt(std::string_view token, const JwtRules& rules, WallMs now);

// For a client. `options` are the unsecuredLogin... options of its JAAS entry.
Result<std::string> make_unsecured_jwt(const config::Properties& options, WallMs now);
std::optional<WallMs> jwt_expiry(std::string_view token);

}  // namespace moldau::sasl
