// PKCS#12, bag by bag. OpenSSL's PKCS12_parse() knows one key and one password, and needs a loadable module for the RC2 that
// Java encrypted certificates with until 2021.
#include <openssl/pkcs12.h>
#include <openssl/rc2.h>

#include <algorithm>
#include <array>

#include "base/bytes.h"
#include "security/tls/store_content.h"
#include "security/tls/verification.h"

namespace moldau::tls {
namespace {

constexpr size_t kMaxChainLength = 16;
constexpr long kMaxRc2Iterations = 5'000'000;  // Java's limit

void free_bags(STACK_OF(PKCS12_SAFEBAG) * bags) {
  sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
}
void free_safes(STACK_OF(PKCS7) * safes) {
  sk_PKCS7_pop_free(safes, PKCS7_free);
}
using Bags = Owned<STACK_OF(PKCS12_SAFEBAG), free_bags>;

int length_of(const std::string& password) {
  return static_cast<int>(password.size());
}

Bags decrypt_rc2_bags(const PKCS7_ENC_CONTENT& content, const std::string& password, int key_bytes) {
  const Owned<PBEPARAM, PBEPARAM_free> parameters(static_cast<PBEPARAM*>(
      ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(PBEPARAM), content.algorithm->parameter)));
  const long iterations = parameters ? ASN1_INTEGER_get(parameters->iter) : 0;
  const int size = content.enc_data->length;
  if (iterations < 1 || iterations > kMaxRc2Iterations || size == 0 || size % RC2_BLOCK != 0) return nullptr;
  const auto derive = [&](int id, int bytes, uint8_t* out) {
    return PKCS12_key_gen_utf8(password.data(), length_of(password), parameters->salt->data,
                               parameters->salt->length, id, static_cast<int>(iterations), bytes, out,
                               EVP_sha1()) == 1;
  };
  std::array<uint8_t, 16> key{};
  std::array<uint8_t, RC2_BLOCK> iv{};
  if (!derive(PKCS12_KEY_ID, key_bytes, key.data()) || !derive(PKCS12_IV_ID, RC2_BLOCK, iv.data()))
    return nullptr;
  std::vector<uint8_t> plain(static_cast<size_t>(size));
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  RC2_KEY schedule;
  RC2_set_key(&schedule, key_bytes, key.data(), key_bytes * 8);
  RC2_cbc_encrypt(content.enc_data->data, plain.data(), size, &schedule, iv.data(), RC2_DECRYPT);
#pragma GCC diagnostic pop
  const uint8_t* cursor = plain.data();  // the padding follows the value, and is not read
  return Bags(reinterpret_cast<STACK_OF(PKCS12_SAFEBAG)*>(
      ASN1_item_d2i(nullptr, &cursor, size, ASN1_ITEM_rptr(PKCS12_SAFEBAGS))));
}

Result<Bags> unpack_bags(PKCS7& safe, const StoreAccess& access) {
  Bags bags;
  const int type = OBJ_obj2nid(safe.type);
  if (type == NID_pkcs7_data && safe.d.data) {
    bags.reset(PKCS12_unpack_p7data(&safe));
  } else if (type == NID_pkcs7_encrypted && safe.d.encrypted && safe.d.encrypted->enc_data->enc_data) {
    const std::string password = access.password.value_or("");
    const PKCS7_ENC_CONTENT& content = *safe.d.encrypted->enc_data;
    const int cipher = OBJ_obj2nid(content.algorithm->algorithm);
    if (cipher == NID_pbe_WithSHA1And40BitRC2_CBC || cipher == NID_pbe_WithSHA1And128BitRC2_CBC)
      bags = decrypt_rc2_bags(content, password, cipher == NID_pbe_WithSHA1And40BitRC2_CBC ? 5 : 16);
    else
      bags.reset(PKCS12_unpack_p7encdata(&safe, password.data(), length_of(password)));
    if (!bags && !access.password)
      return invalid_config("its certificates are encrypted; set the store's password");
  }
  if (!bags) return invalid_config("a part of the PKCS12 file cannot be read: " + take_openssl_error());
  return bags;
}

Result<PrivateKey> key_of_bag(const PKCS12_SAFEBAG& bag, const StoreAccess& access) {
  const std::string password = access.key_password.value_or(access.password.value_or(""));
  Owned<PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free> decrypted;
  const PKCS8_PRIV_KEY_INFO* info = PKCS12_SAFEBAG_get0_p8inf(&bag);
  if (!info) {
    decrypted.reset(PKCS12_decrypt_skey(&bag, password.data(), length_of(password)));
    info = decrypted.get();
  }
  PrivateKey key(info ? EVP_PKCS82PKEY(info) : nullptr);
  if (!key) return undecryptable_key(PKCS12_SAFEBAG_get0_pkcs8(&bag));
  return key;
}

Certificate share(X509* certificate) {
  X509_up_ref(certificate);
  return Certificate(certificate);
}

class Pkcs12Content {
 public:
  Status add(const PKCS12_SAFEBAG& bag, const StoreAccess& access) {
    const int type = PKCS12_SAFEBAG_get_nid(&bag);
    if (type == NID_certBag) {
      Certificate certificate(PKCS12_SAFEBAG_get1_cert(&bag));
      if (!certificate) return invalid_config("a certificate cannot be read: " + take_openssl_error());
      const Owned<ASN1_OBJECT, ASN1_OBJECT_free> java_trust(OBJ_txt2obj("2.16.840.1.113894.746875.1.1", 1));
      if (X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(&bag), java_trust.get(), -1) >= 0)
        content_.trusted.push_back(share(certificate.get()));
      else if (PKCS12_SAFEBAG_get0_attr(&bag, NID_localKeyID))
        of_keys_.push_back(certificate.get());
      certificates_.push_back(std::move(certificate));
    } else if (access.wants_keys && (type == NID_keyBag || type == NID_pkcs8ShroudedKeyBag)) {
      TRY_ASSIGN(PrivateKey key, key_of_bag(bag, access));
      keys_.push_back(std::move(key));
    }
    return {};
  }

  Result<StoreContent> finish(const StoreAccess& access) && {
    for (PrivateKey& key : keys_) {
      const auto fits = [&](X509* certificate) {
        return X509_check_private_key(certificate, key.get()) == 1;
      };
      X509* own = nullptr;
      for (const Certificate& certificate : certificates_)
        if (fits(certificate.get()) && (!own || std::ranges::count(of_keys_, certificate.get()) > 0))
          own = certificate.get();
      if (!own) return invalid_config("a private key has no certificate");
      content_.keys.push_back({std::move(key), chain_of(own)});
    }
    if (access.wants_keys) return std::move(content_);
    for (X509* own : of_keys_) content_.keys.push_back({nullptr, chain_of(own)});
    // Java trusts only certificates that keytool has marked. A file without any was made by another tool.
    if (content_.keys.empty() && content_.trusted.empty()) content_.trusted = std::move(certificates_);
    return std::move(content_);
  }

 private:
  std::vector<Certificate> chain_of(X509* own) const {
    std::vector<Certificate> chain;
    chain.push_back(share(own));
    while (chain.size() < kMaxChainLength && X509_self_signed(chain.back().get(), 0) != 1) {
      const auto issuer = std::ranges::find_if(certificates_, [&](const Certificate& candidate) {
        return is_issued_by(chain.back().get(), candidate.get());
      });
      if (issuer == certificates_.end()) break;
      chain.push_back(share(issuer->get()));
    }
    return chain;
  }

  StoreContent content_;
  std::vector<PrivateKey> keys_;
  std::vector<Certificate> certificates_;
  std::vector<X509*> of_keys_;  // those of certificates_ that belong to a key
};

}  // namespace

Result<StoreContent> parse_pkcs12(std::string_view bytes, const StoreAccess& access) {
  const uint8_t* cursor = as_bytes(bytes).data();
  const Owned<PKCS12, PKCS12_free> file(bytes.empty() ? nullptr
                                                      : d2i_PKCS12(nullptr, &cursor, std::ssize(bytes)));
  const Owned<STACK_OF(PKCS7), free_safes> safes(file ? PKCS12_unpack_authsafes(file.get()) : nullptr);
  if (!safes) return invalid_config("the file is neither JKS nor PKCS12");
  if (access.password && PKCS12_mac_present(file.get()) == 1 &&
      PKCS12_verify_mac(file.get(), access.password->data(), length_of(*access.password)) != 1)
    return invalid_config(std::string(kWrongStorePassword));
  Pkcs12Content content;
  for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i) {
    TRY_ASSIGN(const Bags bags, unpack_bags(*sk_PKCS7_value(safes.get(), i), access));
    for (int k = 0; k < sk_PKCS12_SAFEBAG_num(bags.get()); ++k)
      TRY(content.add(*sk_PKCS12_SAFEBAG_value(bags.get(), k), access));
  }
  return std::move(content).finish(access);
}

}  // namespace moldau::tls
