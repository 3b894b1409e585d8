#include "security/tls/verification.h"

#include <fmt/format.h>

#include "base/escape.h"
#include "security/tls/x500_name.h"

namespace moldau::tls {
namespace {

// Replaces OpenSSL's code for a self-signed certificate. OpenSSL itself never reports this one.
constexpr int kHasIssuersName = X509_V_ERR_SUBJECT_ISSUER_MISMATCH;

// The verification checks the issuer's key usage later, and names that cause.
bool names_issuer(X509* certificate, X509* issuer) {
  const int result = X509_check_issued(issuer, certificate);
  return result == X509_V_OK || result == X509_V_ERR_KEYUSAGE_NO_CERTSIGN;
}

// OpenSSL takes the first candidate that passes, and never tries another.
int check_candidate_issuer(X509_STORE_CTX* verification, X509* certificate, X509* issuer) {
  // Among its own certificates, a peer could cause a signature check for each pair.
  const STACK_OF(X509)* sent = X509_STORE_CTX_get0_untrusted(verification);
  for (int i = 0; i < sk_X509_num(sent); ++i)
    if (sk_X509_value(sent, i) == issuer) return names_issuer(certificate, issuer) ? 1 : 0;
  return is_issued_by(certificate, issuer) ? 1 : 0;
}

// RFC 5280 4.2.1.12. The other extensions that limit a certificate's purpose still count.
bool allows_any_usage(X509* certificate, bool is_leaf) {
  return (X509_get_extension_flags(certificate) & (EXFLAG_XKUSAGE | EXFLAG_NSCERT)) == EXFLAG_XKUSAGE &&
         (X509_get_extended_key_usage(certificate) & XKU_ANYEKU) != 0 &&
         (X509_get_key_usage(certificate) & (is_leaf ? KU_DIGITAL_SIGNATURE : KU_KEY_CERT_SIGN)) != 0 &&
         X509_get0_reject_objects(certificate) == nullptr && X509_get0_trust_objects(certificate) == nullptr;
}

std::string refusal_text(int error, const X509* certificate, bool is_leaf, bool is_of_client) {
  const std::string name =
      fmt::format("the certificate of {}{}", is_leaf ? "" : "its authority ", printable_subject(certificate));
  switch (error) {
    case X509_V_ERR_CERT_HAS_EXPIRED: return name + " has expired. Renew it";
    case X509_V_ERR_CA_MD_TOO_WEAK: return name + " is signed with SHA-1 or MD5. Issue it again with SHA-256";
    case kHasIssuersName: return fmt::format("{} {}", name, kIssuersNameAdvice);
    case X509_V_ERR_INVALID_PURPOSE:
      return fmt::format("the key usage in {} does not allow {}", name,
                         is_of_client ? "clientAuth" : "serverAuth");
    default: return fmt::format("{} ({})", X509_verify_cert_error_string(error), name);
  }
}

int on_verified(int ok, X509_STORE_CTX* verification) {
  if (ok == 1) return 1;
  int error = X509_STORE_CTX_get_error(verification);
  X509* certificate = X509_STORE_CTX_get_current_cert(verification);
  if (!certificate) return 0;
  const bool is_leaf = X509_STORE_CTX_get_error_depth(verification) == 0;
  // A revocation list only takes trust away: an authority without a list, or with an outdated one, stays trusted.
  if (error == X509_V_ERR_UNABLE_TO_GET_CRL || error == X509_V_ERR_CRL_HAS_EXPIRED ||
      (error == X509_V_ERR_INVALID_PURPOSE && allows_any_usage(certificate, is_leaf))) {
    X509_STORE_CTX_set_error(verification, X509_V_OK);
    return 1;
  }
  if ((error == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT || error == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN) &&
      only_seems_self_signed(certificate)) {
    error = kHasIssuersName;
    X509_STORE_CTX_set_error(verification, error);
  }
  if (const auto* ssl = static_cast<const SSL*>(
          X509_STORE_CTX_get_ex_data(verification, SSL_get_ex_data_X509_STORE_CTX_idx())))
    *static_cast<std::string*>(SSL_get_ex_data(ssl, 0)) =
        refusal_text(error, certificate, is_leaf, SSL_is_server(ssl) == 1);
  return 0;
}

}  // namespace

void verify_peers(SSL_CTX* context, int mode) {
  X509_STORE_set_check_issued(SSL_CTX_get_cert_store(context), check_candidate_issuer);
  SSL_CTX_set_verify(context, mode, on_verified);
}

bool is_issued_by(X509* certificate, X509* issuer) {
  if (!names_issuer(certificate, issuer)) return false;
  if (X509_get0_authority_key_id(certificate) && X509_get0_subject_key_id(issuer))
    return true;  // they are equal
  if (X509_cmp(certificate, issuer) == 0) return true;
  ERR_set_mark();
  const bool is_signed = X509_verify(certificate, X509_get0_pubkey(issuer)) == 1;
  ERR_pop_to_mark();
  return is_signed;
}

bool only_seems_self_signed(X509* certificate) {
  ERR_set_mark();
  const bool seems = X509_self_signed(certificate, 0) == 1 && X509_self_signed(certificate, 1) != 1;
  ERR_pop_to_mark();
  return seems;
}

bool has_weak_signature(X509* certificate) {
  int digest = NID_undef;
  return X509_get_signature_info(certificate, &digest, nullptr, nullptr, nullptr) == 1 &&
         (digest == NID_sha1 || digest == NID_md5);
}

std::string printable_subject(const X509* certificate) {
  constexpr size_t kMaxBytes = 256;  // the peer chooses it
  return escape_controls(java_name(*X509_get_subject_name(certificate)).substr(0, kMaxBytes));
}

}  // namespace moldau::tls
