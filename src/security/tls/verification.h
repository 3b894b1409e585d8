// Where the verification of a peer's certificate differs from OpenSSL's default, and the words for its refusals.
#pragma once
#include <string>
#include <string_view>

#include "security/tls/openssl.h"

namespace moldau::tls {

// `mode`: SSL_VERIFY_*. The application data of each SSL must point to a std::string, which gets the cause of a refusal.
void verify_peers(SSL_CTX* context, int mode);

// Unlike a comparison of names, this tells two authorities with one subject apart.
bool is_issued_by(X509* certificate, X509* issuer);

// Whether it has its authority's subject, and no key identifier that tells the two apart. Java accepts such a certificate.
// OpenSSL takes it for a root and ends the chain there, so overriding its refusal would skip the checks of the authority
// and of its revocation list.
bool only_seems_self_signed(X509* certificate);
inline constexpr std::string_view kIssuersNameAdvice =
    "has the same subject as the authority that signed it, so OpenSSL takes it for self-signed. Issue it "
    "again with another subject";

// Whether it is signed with SHA-1 or MD5.
bool has_weak_signature(X509* certificate);

std::string printable_subject(const X509* certificate);

}  // namespace moldau::tls
