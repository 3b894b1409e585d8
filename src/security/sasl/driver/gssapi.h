// GSSAPI (RFC 4752) on MIT Kerberos, with the quality of protection "auth": it authenticates, and encrypts nothing.
// The library is loaded when it is first needed, so the program starts without it. All steps may wait for a file or the KDC.
// MIT Kerberos keeps the replay cache, and renews a client's tickets from its keytab.
#pragma once
#include <memory>
#include <string>

#include "security/sasl/mechanism.h"
#include "security/sasl/mechanisms/settings.h"

namespace moldau::sasl {

// Loads the library, and checks that the keytab has the service's key. Returns the default realm, or an empty text.
Result<std::string> check_kerberos_service(const KerberosSettings& service);
Status load_kerberos();

// Call one of the above first.
std::unique_ptr<ServerMechanism> gssapi_server(KerberosService service, std::string default_realm);
std::unique_ptr<ClientMechanism> gssapi_client(KerberosSettings login, std::string host);

}  // namespace moldau::sasl
