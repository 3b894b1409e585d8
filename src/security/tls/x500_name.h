// A certificate's subject as Java's X500Principal.getName() writes it (RFC 2253). ACLs and super.users contain this text.
#pragma once
#include <string>

#include "security/tls/openssl.h"

namespace moldau::tls {

std::string java_name(const X509_NAME& name);

}  // namespace moldau::tls
