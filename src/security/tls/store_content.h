// What a key store or trust store holds, and a parser for each of the three formats. The parsers take any bytes.
// Their errors are INVALID_CONFIG; the caller adds the key and the file.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "security/tls/openssl.h"

namespace moldau::tls {

struct KeyEntry {
  PrivateKey key;                  // null if keys were not asked for
  std::vector<Certificate> chain;  // the key's own certificate first; never empty
};

struct StoreContent {
  std::vector<KeyEntry> keys;
  std::vector<Certificate> trusted;
  std::vector<RevocationList> revocations;  // of a PEM trust store
};

struct StoreAccess {
  std::optional<std::string> password;  // nullopt: the store's integrity is not checked, as in Java
  bool wants_keys = false;
  std::optional<std::string> key_password;  // nullopt: the store's
};

inline constexpr std::string_view kWrongStorePassword = "the password is wrong, or the file is damaged";
inline constexpr std::string_view kWrongKeyPassword =
    "the private key cannot be decrypted; check ssl.key.password";

// Why a private key cannot be decrypted: OpenSSL lacks its cipher, or else kWrongKeyPassword. `key` may be null.
std::unexpected<Error> undecryptable_key(const X509_SIG* key);

bool is_jks(std::string_view bytes);
Result<StoreContent> parse_jks(std::string_view bytes, const StoreAccess& access);
Result<StoreContent> parse_pkcs12(std::string_view bytes, const StoreAccess& access);
// As Kafka does, it also takes text whose line breaks have become blanks, as in a properties file.
Result<StoreContent> parse_pem(std::string_view text, const StoreAccess& access);

}  // namespace moldau::tls
