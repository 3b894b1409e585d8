#include "security/tls/authority.h"

#include <openssl/pem.h>

#include <initializer_list>
#include <utility>

#include "base/bytes.h"
#include "security/tls/store_content.h"

namespace moldau::tls {
namespace {

using Extensions = std::initializer_list<std::pair<int, std::string>>;

std::unexpected<Error> cannot_issue() {
  return invalid_config("cannot make a certificate: " + take_openssl_error());
}

Result<std::string> as_pem(EVP_PKEY* key, X509* certificate) {
  const Bio out(BIO_new(BIO_s_mem()));
  if (!out || (key && PEM_write_bio_PrivateKey(out.get(), key, nullptr, nullptr, 0, nullptr, nullptr) != 1) ||
      PEM_write_bio_X509(out.get(), certificate) != 1)
    return cannot_issue();
  char* text = nullptr;
  const long size = BIO_get_mem_data(out.get(), &text);
  return std::string(text, static_cast<size_t>(size));
}

Result<KeyEntry> read_authority(std::string_view text) {
  TRY_ASSIGN(StoreContent content, parse_pem(text, {.wants_keys = true}));
  if (content.keys.empty() ||
      X509_check_private_key(content.keys.front().chain.front().get(), content.keys.front().key.get()) != 1)
    return invalid_config("it does not have a private key and its certificate");
  return std::move(content.keys.front());
}

// Without an issuer, the certificate signs itself.
Result<std::string> issue(std::string_view name, int days, Extensions extensions, const KeyEntry* issuer) {
  constexpr long kClockSkewSeconds = 24 * 3600;
  constexpr int kSerialBits = 127;
  const PrivateKey key(EVP_EC_gen("P-256"));
  const Certificate made(X509_new());
  const Owned<BIGNUM, BN_free> serial(BN_new());
  if (!key || !made || !serial) return cannot_issue();
  X509* signer = issuer ? issuer->chain.front().get() : made.get();
  bool ok = X509_set_version(made.get(), X509_VERSION_3) == 1 &&
            BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
            BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(made.get())) != nullptr &&
            X509_NAME_add_entry_by_NID(X509_get_subject_name(made.get()), NID_commonName, MBSTRING_UTF8,
                                       as_bytes(name).data(), static_cast<int>(name.size()), -1, 0) == 1 &&
            X509_set_issuer_name(made.get(), X509_get_subject_name(signer)) == 1 &&
            X509_gmtime_adj(X509_getm_notBefore(made.get()), -kClockSkewSeconds) != nullptr &&
            X509_time_adj_ex(X509_getm_notAfter(made.get()), days, 0, nullptr) != nullptr &&
            X509_set_pubkey(made.get(), key.get()) == 1;
  if (ok && ASN1_TIME_compare(X509_get0_notAfter(signer), X509_get0_notAfter(made.get())) < 0)
    ok = X509_set1_notAfter(made.get(), X509_get0_notAfter(signer)) == 1;
  X509V3_CTX context{};
  X509V3_set_ctx(&context, signer, made.get(), nullptr, nullptr, 0);
  for (const auto& [nid, value] : extensions) {
    const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
        X509V3_EXT_conf_nid(nullptr, &context, nid, value.c_str()));
    ok = ok && extension && X509_add_ext(made.get(), extension.get(), -1) == 1;
  }
  if (!ok || X509_sign(made.get(), issuer ? issuer->key.get() : key.get(), EVP_sha256()) <= 0)
    return cannot_issue();
  return as_pem(key.get(), made.get());
}

}  // namespace

Result<std::string> make_authority(std::string_view cluster) {
  constexpr size_t kMaxCommonName = 64;
  return issue(("Moldau CA of " + std::string(cluster)).substr(0, kMaxCommonName), kAuthorityDays,
               {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                {NID_key_usage, "critical,keyCertSign,cRLSign"},
                {NID_subject_key_identifier, "hash"}},
               nullptr);
}

Result<std::string> authority_certificate(std::string_view authority) {
  TRY_ASSIGN(const KeyEntry entry, read_authority(authority));
  return as_pem(nullptr, entry.chain.front().get());
}

// A node checks its certificate in a handshake with itself, so it is a client's too.
Result<std::string> issue_node_certificate(std::string_view authority, const std::string& host,
                                           bool is_address) {
  TRY_ASSIGN(const KeyEntry entry, read_authority(authority));
  if (X509_cmp_current_time(X509_get0_notAfter(entry.chain.front().get())) <= 0)
    return invalid_config("the authority's certificate has expired");
  return issue("node", kNodeCertificateDays,
               {{NID_basic_constraints, "critical,CA:FALSE"},
                {NID_key_usage, "critical,digitalSignature"},
                {NID_ext_key_usage, "serverAuth,clientAuth"},
                {NID_subject_alt_name, (is_address ? "IP:" : "DNS:") + host},
                {NID_subject_key_identifier, "hash"},
                {NID_authority_key_identifier, "keyid:always"}},
               &entry);
}

}  // namespace moldau::tls
