#include "security/tls/jvm_options.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>

#include "base/ascii.h"
#include "config/value.h"

namespace moldau::tls {
namespace {

// A later one overrides an earlier one.
constexpr std::string_view kJvmVariables[] = {
    "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "KAFKA_HEAP_OPTS",  "KAFKA_JVM_PERFORMANCE_OPTS",
    "KAFKA_GC_LOG_OPTS", "KAFKA_JMX_OPTS",   "KAFKA_LOG4J_OPTS", "KAFKA_OPTS",
    "EXTRA_ARGS",        "_JAVA_OPTIONS"};
constexpr std::string_view kJvmRestrictions[] = {"jdk.tls.namedGroups",
                                                 "jdk.tls.client.SignatureSchemes",
                                                 "jdk.tls.server.SignatureSchemes",
                                                 "jdk.tls.maxCertificateChainLength",
                                                 "jdk.tls.client.maxInboundCertificateChainLength",
                                                 "jdk.tls.server.maxInboundCertificateChainLength"};
constexpr std::string_view kSecurityFilePrefixes[] = {"jdk.certpath.", "jdk.tls.", "jdk.disabled.",
                                                      "jdk.security.caDistrust", "ssl."};

// The JVM reads quotes in its own variables. Kafka's scripts split the others at every blank.
std::vector<std::string> jvm_words(std::string_view text, bool reads_quotes) {
  // An env file of Docker leaves these quotes in the value.
  if (!reads_quotes && text.size() > 1 && text.front() == text.back() &&
      (text.front() == '"' || text.front() == '\''))
    text = text.substr(1, text.size() - 2);
  std::vector<std::string> words(1);
  char quote = '\0';
  for (const char c : text) {
    if (quote == '\0' && std::isspace(static_cast<unsigned char>(c)) != 0)
      words.emplace_back();
    else if (quote == '\0' && reads_quotes && (c == '"' || c == '\''))
      quote = c;
    else if (c == quote)
      quote = '\0';
    else
      words.back() += c;
  }
  return words;
}

std::string jvm_value(const config::Properties& jvm, std::string_view name) {
  const auto found = jvm.find(name);
  return found == jvm.end() ? "" : found->second;
}

std::unexpected<Error> refuse_jvm_option(std::string_view name, std::string_view advice) {
  return invalid_config(fmt::format(
      "Moldau cannot obey the JVM option -D{} in KAFKA_OPTS or a similar variable. {}", name, advice));
}

// Such a file often sets only the lifetime of DNS entries.
Status check_security_file(const config::Properties& jvm, io::FileSystem& files) {
  constexpr std::string_view kOption = "java.security.properties";
  constexpr int64_t kMaxBytes = 1 << 20;
  std::string path = jvm_value(jvm, kOption);
  for (const std::string_view prefix : {"=", "file:"})
    if (path.starts_with(prefix)) path.erase(0, prefix.size());
  if (path.empty()) return {};
  const auto bytes = files.read_whole(path, kMaxBytes);
  if (!bytes) return refuse_jvm_option(kOption, "Its file cannot be read: " + bytes.error().message);
  const auto file = config::read_properties_file(*bytes);
  if (!file) return refuse_jvm_option(kOption, "Its file cannot be read: " + file.error().message);
  for (const auto& [key, value] : file->properties)
    for (const std::string_view prefix : kSecurityFilePrefixes)
      if (key.starts_with(prefix) || key == "include")
        return refuse_jvm_option(
            kOption,
            fmt::format("Remove {} from {}, and use ssl.enabled.protocols and ssl.cipher.suites", key, path));
  return {};
}

}  // namespace

config::Properties jvm_properties() {
  return jvm_properties([](std::string_view name) {
    const char* value = std::getenv(std::string(name).c_str());
    return value ? std::optional<std::string>(value) : std::nullopt;
  });
}

config::Properties jvm_properties(const Lookup& variable) {
  config::Properties jvm;
  for (const std::string_view name : kJvmVariables) {
    const std::string text = variable(name).value_or("");
    for (const std::string& word : jvm_words(config::trim(text), name.contains("JAVA"))) {
      if (word.starts_with('@') || word.starts_with("-XX:VMOptionsFile=")) jvm["@"] = name;
      if (!word.starts_with("-D")) continue;
      const size_t equals = std::min(word.find('='), word.size());
      jvm[word.substr(2, equals - 2)] = word.substr(std::min(equals + 1, word.size()));
    }
  }
  return jvm;
}

Status check_jvm_properties(const config::Properties& jvm, const Settings& settings, io::FileSystem& files) {
  if (jvm.contains("@"))
    return invalid_config(fmt::format(
        "{} names a file of JVM options, which Moldau does not read. Put its -D options into the variable",
        jvm_value(jvm, "@")));
  constexpr std::string_view kRevocation = "com.sun.net.ssl.checkRevocation";
  if (equal_ignoring_case(jvm_value(jvm, kRevocation), "true"))
    return refuse_jvm_option(kRevocation, "Remove it, and add the revocation lists to a PEM trust store");
  for (const std::string_view name : kJvmRestrictions)
    if (!jvm_value(jvm, name).empty()) return refuse_jvm_option(name, "Remove it");
  for (const std::string_view name : {"jdk.tls.client.cipherSuites", "jdk.tls.server.cipherSuites"})
    if (settings.cipher_suites.empty() && !jvm_value(jvm, name).empty())
      return refuse_jvm_option(name, "Set ssl.cipher.suites");
  return check_security_file(jvm, files);
}

Result<StoreSettings> jvm_trust_store(const config::Properties& jvm) {
  constexpr std::string_view kType = "javax.net.ssl.trustStoreType";
  const std::string type = jvm_value(jvm, kType);
  if (!type.empty() && !equal_ignoring_case(type, "JKS") && !equal_ignoring_case(type, "PKCS12"))
    return refuse_jvm_option(kType, "Use JKS or PKCS12, or set ssl.truststore.location");
  StoreSettings store{.location = jvm_value(jvm, "javax.net.ssl.trustStore")};
  const std::string password = jvm_value(jvm, "javax.net.ssl.trustStorePassword");
  if (store.is_set() && !password.empty()) store.password = password;
  return store;
}

}  // namespace moldau::tls
