// A small certificate authority for `moldau cluster init`. Keys are P-256, which every Kafka client supports. All texts are PEM.
#pragma once
#include <string>
#include <string_view>

#include "base/result.h"

namespace moldau::tls {

inline constexpr int kAuthorityDays = 3650, kNodeCertificateDays = 730;

// A private key and its self-signed certificate.
Result<std::string> make_authority(std::string_view cluster);
Result<std::string> authority_certificate(std::string_view authority);
// A key store: a new private key, and a certificate for the host name or IP address. It ends no later than the authority's.
Result<std::string> issue_node_certificate(std::string_view authority, const std::string& host,
                                           bool is_address);

}  // namespace moldau::tls
