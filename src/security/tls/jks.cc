// Java's JKS format: entries with big-endian lengths, then a SHA-1 over the password and all that precedes it.
#include <openssl/sha.h>

#include <array>
#include <initializer_list>

#include "base/java_text.h"
#include "base/reader.h"
#include "security/tls/store_content.h"

namespace moldau::tls {
namespace {

constexpr std::string_view kJksMagic = "\xfe\xed\xfe\xed";
constexpr uint32_t kKeyEntryTag = 1, kCertificateEntryTag = 2;
constexpr std::string_view kDamagedJks = "the JKS file is truncated or damaged";

using Sha1 = std::array<uint8_t, SHA_DIGEST_LENGTH>;

Result<Sha1> sha1_of(std::initializer_list<Bytes> parts) {
  const Owned<EVP_MD_CTX, EVP_MD_CTX_free> digest(EVP_MD_CTX_new());
  bool ok = digest && EVP_DigestInit_ex(digest.get(), EVP_sha1(), nullptr) == 1;
  for (const Bytes part : parts) ok = ok && EVP_DigestUpdate(digest.get(), part.data(), part.size()) == 1;
  Sha1 sum{};
  if (!ok || EVP_DigestFinal_ex(digest.get(), sum.data(), nullptr) != 1)
    return invalid_config(take_openssl_error());
  return sum;
}

std::string utf16_bytes(std::string_view password) {
  std::string bytes;
  for (const char16_t unit : java_chars(password))
    bytes += {static_cast<char>(unit >> 8), static_cast<char>(unit)};
  return bytes;
}

// Sun's KeyProtector: a salt, the PKCS#8 key XORed with a chain of SHA-1 sums, and a checksum.
Result<PrivateKey> recover_key(Bytes encoded, std::string_view password) {
  const uint8_t* cursor = encoded.data();
  const Owned<X509_SIG, X509_SIG_free> envelope(d2i_X509_SIG(nullptr, &cursor, std::ssize(encoded)));
  if (!envelope) return invalid_config(std::string(kDamagedJks));
  const ASN1_OCTET_STRING* content = nullptr;
  X509_SIG_get0(envelope.get(), nullptr, &content);
  const Bytes data(ASN1_STRING_get0_data(content), static_cast<size_t>(ASN1_STRING_length(content)));
  Sha1 pad{};
  if (data.size() <= 2 * pad.size()) return invalid_config(std::string(kDamagedJks));
  const std::string secret = utf16_bytes(password);
  std::copy_n(data.begin(), pad.size(), pad.begin());
  const Bytes hidden = data.subspan(pad.size(), data.size() - 2 * pad.size());
  std::vector<uint8_t> plain(hidden.begin(), hidden.end());
  for (size_t i = 0; i < plain.size(); ++i) {
    if (i % pad.size() == 0) {
      TRY_ASSIGN(pad, sha1_of({as_bytes(secret), pad}));
    }
    plain[i] ^= pad[i % pad.size()];
  }
  TRY_ASSIGN(const Sha1 sum, sha1_of({as_bytes(secret), plain}));
  if (CRYPTO_memcmp(sum.data(), data.last(sum.size()).data(), sum.size()) != 0)
    return invalid_config(std::string(kWrongKeyPassword));
  cursor = plain.data();
  PrivateKey key(d2i_AutoPrivateKey(nullptr, &cursor, std::ssize(plain)));
  OPENSSL_cleanse(plain.data(), plain.size());
  if (!key) return invalid_config("a private key cannot be read: " + take_openssl_error());
  return key;
}

Result<Certificate> read_jks_certificate(Reader& in, uint32_t version) {
  if (version == 2) in.skip(in.u16());  // "X.509"
  const Bytes encoded = in.bytes(in.u32());
  const uint8_t* cursor = encoded.data();
  Certificate certificate(encoded.empty() ? nullptr : d2i_X509(nullptr, &cursor, std::ssize(encoded)));
  if (!certificate) return invalid_config(std::string(kDamagedJks));
  return certificate;
}

Result<KeyEntry> read_jks_key(Reader& in, uint32_t version, const StoreAccess& access) {
  KeyEntry entry;
  const Bytes encoded = in.bytes(in.u32());
  for (uint32_t left = in.u32(); left > 0; --left) {
    TRY_ASSIGN(Certificate certificate, read_jks_certificate(in, version));
    entry.chain.push_back(std::move(certificate));
  }
  if (encoded.empty() || entry.chain.empty()) return invalid_config(std::string(kDamagedJks));
  if (!access.wants_keys) return entry;
  TRY_ASSIGN(entry.key, recover_key(encoded, access.key_password.value_or(access.password.value_or(""))));
  return entry;
}

}  // namespace

bool is_jks(std::string_view bytes) {
  return bytes.starts_with(kJksMagic);
}

Result<StoreContent> parse_jks(std::string_view bytes, const StoreAccess& access) {
  if (!is_jks(bytes) || bytes.size() < 12 + SHA_DIGEST_LENGTH)
    return invalid_config(std::string(kDamagedJks));
  const Bytes body = as_bytes(bytes).first(bytes.size() - SHA_DIGEST_LENGTH);
  if (access.password) {
    TRY_ASSIGN(const Sha1 sum,
               sha1_of({as_bytes(utf16_bytes(*access.password)), as_bytes("Mighty Aphrodite"), body}));
    if (CRYPTO_memcmp(sum.data(), bytes.data() + body.size(), sum.size()) != 0)
      return invalid_config(std::string(kWrongStorePassword));
  }
  Reader in(body.subspan(kJksMagic.size()));
  const uint32_t version = in.u32();
  if (version != 1 && version != 2) return invalid_config("the version of the JKS file is not known");
  StoreContent content;
  for (uint32_t left = in.u32(); left > 0; --left) {
    const uint32_t tag = in.u32();
    in.skip(in.u16());  // the alias
    in.i64();           // the date
    if (tag == kKeyEntryTag) {
      TRY_ASSIGN(KeyEntry entry, read_jks_key(in, version, access));
      content.keys.push_back(std::move(entry));
    } else if (tag == kCertificateEntryTag) {
      TRY_ASSIGN(Certificate certificate, read_jks_certificate(in, version));
      content.trusted.push_back(std::move(certificate));
    } else {
      return invalid_config(std::string(kDamagedJks));
    }
  }
  return content;
}

}  // namespace moldau::tls
