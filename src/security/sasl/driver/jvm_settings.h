// The JVM options that configure Apache Kafka's SASL, from KAFKA_OPTS and the other variables of security/tls/jvm_options.h.
#pragma once
#include <functional>

#include "io/file_system.h"
#include "security/sasl/mechanisms/settings.h"

namespace moldau::sasl {

using ReadFile = std::function<Result<std::string>(const std::string& path)>;

// Also reads the JAAS file that they name.
JvmSettings read_jvm_settings(const ReadFile& read_file);
JvmSettings read_jvm_settings(io::FileSystem& files);

// Passes java.security.krb5.conf on to MIT Kerberos, which reads KRB5_CONFIG. Call it before any thread starts.
void export_kerberos_config();

}  // namespace moldau::sasl
