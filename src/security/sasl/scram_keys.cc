#include "security/sasl/scram_keys.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "base/assert.h"

namespace moldau::sasl {
namespace {

const EVP_MD* digest_of(ScramMechanism mechanism) {
  return mechanism == ScramMechanism::kSha256 ? EVP_sha256() : EVP_sha512();
}

// Never null: OpenSSL gives a null key a meaning of its own.
const unsigned char* input(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.empty() ? "" : text.data());
}
unsigned char* output(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

}  // namespace

std::string_view name_of(ScramMechanism mechanism) {
  return mechanism == ScramMechanism::kSha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512";
}

std::optional<ScramMechanism> scram_mechanism_named(std::string_view name) {
  for (const ScramMechanism mechanism : kScramMechanisms)
    if (name_of(mechanism) == name) return mechanism;
  return std::nullopt;
}

std::optional<ScramMechanism> scram_mechanism_of_type(int8_t type) {
  for (const ScramMechanism mechanism : kScramMechanisms)
    if (static_cast<int8_t>(mechanism) == type) return mechanism;
  return std::nullopt;
}

size_t key_size(ScramMechanism mechanism) {
  return mechanism == ScramMechanism::kSha256 ? 32 : 64;
}

std::string scram_hash(ScramMechanism mechanism, std::string_view data) {
  std::string hash(key_size(mechanism), '\0');
  const int ok = EVP_Digest(input(data), data.size(), output(hash), nullptr, digest_of(mechanism), nullptr);
  ASSERT(ok == 1, "OpenSSL has SHA-2");
  return hash;
}

std::string scram_hmac(ScramMechanism mechanism, std::string_view key, std::string_view data) {
  std::string mac(key_size(mechanism), '\0');
  const unsigned char* made = HMAC(digest_of(mechanism), input(key), static_cast<int>(key.size()),
                                   input(data), data.size(), output(mac), nullptr);
  ASSERT(made != nullptr, "OpenSSL has HMAC");
  return mac;
}

std::string salted_password(ScramMechanism mechanism, std::string_view password, std::string_view salt,
                            int32_t iterations) {
  std::string key(key_size(mechanism), '\0');
  const int ok =
      PKCS5_PBKDF2_HMAC(reinterpret_cast<const char*>(input(password)), static_cast<int>(password.size()),
                        input(salt), static_cast<int>(salt.size()), iterations, digest_of(mechanism),
                        static_cast<int>(key.size()), output(key));
  ASSERT(ok == 1, "OpenSSL has PBKDF2");
  return key;
}

std::string client_key(ScramMechanism mechanism, std::string_view salted_password) {
  return scram_hmac(mechanism, salted_password, "Client Key");
}

std::string stored_key(ScramMechanism mechanism, std::string_view salted_password) {
  return scram_hash(mechanism, client_key(mechanism, salted_password));
}

std::string server_key(ScramMechanism mechanism, std::string_view salted_password) {
  return scram_hmac(mechanism, salted_password, "Server Key");
}

std::string token_hmac(std::string_view secret_key, std::string_view token_id) {
  return scram_hmac(ScramMechanism::kSha512, secret_key, token_id);
}

bool secrets_equal(std::string_view a, std::string_view b) {
  // The hashes have equal lengths, so a wrong length takes no shorter path.
  const std::string hash_a = scram_hash(ScramMechanism::kSha256, a);
  const std::string hash_b = scram_hash(ScramMechanism::kSha256, b);
  return CRYPTO_memcmp(hash_a.data(), hash_b.data(), hash_a.size()) == 0;
}

}  // namespace moldau::sasl
