// The keys of SCRAM (RFC 5802, KIP-554) and the HMAC of a delegation token (KIP-48), computed by OpenSSL.
// Keys and salts are bytes in a std::string. As in Kafka, a password is used as it is, without SASLprep.
#pragma once
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace moldau::sasl {

// The numbers are those of Kafka's requests and metadata records. 0 means "unknown" there.
enum class ScramMechanism : int8_t { kSha256 = 1, kSha512 = 2 };

inline constexpr std::array kScramMechanisms = {ScramMechanism::kSha256, ScramMechanism::kSha512};
inline constexpr int32_t kMinScramIterations = 4096;
inline constexpr int32_t kMaxScramIterations = 16384;

std::string_view name_of(ScramMechanism mechanism);  // SCRAM-SHA-256 or SCRAM-SHA-512
std::optional<ScramMechanism> scram_mechanism_named(std::string_view name);
std::optional<ScramMechanism> scram_mechanism_of_type(int8_t type);
size_t key_size(ScramMechanism mechanism);

std::string scram_hash(ScramMechanism mechanism, std::string_view data);
std::string scram_hmac(ScramMechanism mechanism, std::string_view key, std::string_view data);

// PBKDF2. It takes some milliseconds: a node calls it in a pool. `iterations` is at least 1.
std::string salted_password(ScramMechanism mechanism, std::string_view password, std::string_view salt,
                            int32_t iterations);
std::string client_key(ScramMechanism mechanism, std::string_view salted_password);
std::string stored_key(ScramMechanism mechanism, std::string_view salted_password);
std::string server_key(ScramMechanism mechanism, std::string_view salted_password);

// HMAC-SHA-512 of the token's id under delegation.token.secret.key. Its base64 is the token's SCRAM password.
std::string token_hmac(std::string_view secret_key, std::string_view token_id);

// Compares secrets. The time depends on the two lengths only.
bool secrets_equal(std::string_view a, std::string_view b);

}  // namespace moldau::sasl
