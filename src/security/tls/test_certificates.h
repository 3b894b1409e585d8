// For tests: a certificate authority in memory. Its Ed25519 keys are quick to make, and their signatures have one length, so
// a simulated run takes the same course every time.
#pragma once
#include <openssl/pem.h>

#include <map>
#include <string>

#include "base/assert.h"
#include "base/bytes.h"
#include "security/tls/openssl.h"

namespace moldau::tls::test {

using Keys = std::map<std::string, std::string, std::less<>>;

class Authority {
 public:
  // Around the simulator's date.
  static constexpr const char* kFrom = "20200101000000Z";
  static constexpr const char* kUntil = "20300101000000Z";

  explicit Authority(const std::string& name = "Test CA")
      : key_(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519")),
        certificate_(sign(name, key_.get(), "", kFrom, kUntil)) {}

  Keys trust_store() const {
    return {{"ssl.truststore.type", "PEM"},
            {"ssl.truststore.certificates", pem_of(nullptr, certificate_.get())}};
  }

  // The trust store, and a key store for CN=`name` that is valid for the host `host`.
  Keys stores(const std::string& name, const std::string& host, const char* from = kFrom,
              const char* until = kUntil) const {
    const PrivateKey key(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"));
    Keys keys = trust_store();
    keys["ssl.keystore.type"] = "PEM";
    keys["ssl.keystore.key"] = pem_of(key.get(), nullptr);
    keys["ssl.keystore.certificate.chain"] = pem_of(nullptr, sign(name, key.get(), host, from, until).get());
    return keys;
  }

 private:
  static std::string pem_of(EVP_PKEY* key, X509* certificate) {
    const Bio out(BIO_new(BIO_s_mem()));
    ASSERT(key ? PEM_write_bio_PrivateKey(out.get(), key, nullptr, nullptr, 0, nullptr, nullptr)
               : PEM_write_bio_X509(out.get(), certificate));
    char* text = nullptr;
    const long size = BIO_get_mem_data(out.get(), &text);
    return {text, static_cast<size_t>(size)};
  }

  // Without a host: the authority's own certificate.
  Certificate sign(const std::string& name, EVP_PKEY* key, const std::string& host, const char* from,
                   const char* until) const {
    Certificate made(X509_new());
    X509_set_version(made.get(), X509_VERSION_3);
    X509_NAME_add_entry_by_NID(X509_get_subject_name(made.get()), NID_commonName, MBSTRING_UTF8,
                               as_bytes(name).data(), static_cast<int>(name.size()), -1, 0);
    X509_set_issuer_name(made.get(), X509_get_subject_name(host.empty() ? made.get() : certificate_.get()));
    ASN1_TIME_set_string_X509(X509_getm_notBefore(made.get()), from);
    ASN1_TIME_set_string_X509(X509_getm_notAfter(made.get()), until);
    X509_set_pubkey(made.get(), key);
    const std::string value = host.empty() ? "critical,CA:TRUE" : "DNS:" + host;
    const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(X509V3_EXT_conf_nid(
        nullptr, nullptr, host.empty() ? NID_basic_constraints : NID_subject_alt_name, value.c_str()));
    X509_add_ext(made.get(), extension.get(), -1);
    ASSERT(X509_sign(made.get(), key_.get(), nullptr) > 0);
    return made;
  }

  PrivateKey key_;
  Certificate certificate_;
};

}  // namespace moldau::tls::test
