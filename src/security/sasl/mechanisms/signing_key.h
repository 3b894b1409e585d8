// SigningKey: one public key of a key set (RFC 7517). Immutable; any thread may use it.
// cjose verifies RSA and ECDSA signatures. It lacks EdDSA (RFC 8037), so OpenSSL verifies that.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/json/json.h"

namespace moldau::sasl {

struct SigningKey {
  // `token` has three parts, and `algorithm` needs a key of this kind.
  using Verifier = std::function<bool(std::string_view token, std::string_view algorithm)>;

  std::string id, algorithm;  // empty if the document has none
  std::string kind;           // RSA, OKP, or the curve of an EC key
  Verifier has_signed;
};

// None if the key is malformed, too weak, or not meant for verifying signatures.
std::optional<SigningKey> import_signing_key(const json::Value& jwk);
// The kind of key that an algorithm needs. Empty: the algorithm is not accepted.
std::string_view key_kind_of(std::string_view algorithm);

// Empty if the member is absent or not a string.
std::string text_member(const json::Value& object, std::string_view name);

}  // namespace moldau::sasl
