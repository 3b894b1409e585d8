// The JVM options that change what Apache Kafka's TLS accepts. Each is obeyed or refused.
#pragma once
#include "config/properties.h"
#include "io/file_system.h"
#include "security/tls/settings.h"

namespace moldau::tls {

// The -DNAME=VALUE options of all environment variables that reach Kafka's JVM, with the JVM's precedence.
// An option that names a file of further options appears under the name "@".
config::Properties jvm_properties();
config::Properties jvm_properties(const Lookup& variable);

// Refuses an option that restricts TLS in Java and would have no effect here.
Status check_jvm_properties(const config::Properties& jvm, const Settings& settings, io::FileSystem& files);

// The store that replaces the system's authorities. It is not set if the options name none.
Result<StoreSettings> jvm_trust_store(const config::Properties& jvm);

}  // namespace moldau::tls
