// Settings: Kafka's ssl.* keys for one listener or client, as values. Reading them opens no file and does not start OpenSSL.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace moldau::tls {

enum class ClientAuth : int8_t { kNone, kRequested, kRequired };

struct StoreSettings {
  bool is_pem = false;   // otherwise JKS or PKCS12: as in Java, the content of the file decides
  std::string location;  // empty: there is no file
  std::optional<std::string> password;
  std::string certificates;  // inline PEM
  std::string key;           // inline PEM; of a key store only
  std::optional<std::string> key_password;

  bool is_set() const { return !location.empty() || !certificates.empty() || !key.empty(); }
  bool operator==(const StoreSettings&) const = default;
};

struct Settings {
  StoreSettings key_store;
  StoreSettings trust_store;  // not set: the system's certificate authorities
  bool tls12 = true, tls13 = true;
  bool client_stays_at_tls12 = false;      // ssl.protocol=TLSv1.2
  std::vector<std::string> cipher_suites;  // Java's names; empty: the defaults
  ClientAuth client_auth = ClientAuth::kNone;
  bool verifies_host = true;
  bool allows_dn_changes = false, allows_san_changes = false;

  bool operator==(const Settings&) const = default;
};

// The value of a key such as "ssl.keystore.location"; nullopt if it is not set.
using Lookup = std::function<std::optional<std::string>(std::string_view key)>;

// INVALID_CONFIG names the key. No message contains a password or a private key.
Result<Settings> read_settings(const Lookup& lookup);

}  // namespace moldau::tls
