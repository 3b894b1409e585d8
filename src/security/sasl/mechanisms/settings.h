// What Kafka's sasl.* keys and JAAS entries mean for a listener, and for the login of a node or a command.
//
// A node looks for a key as listener.name.LISTENER.MECHANISM.KEY, then as listener.name.LISTENER.KEY, then as KEY.
// A class that is not one of Kafka's standard ones is an error. No error or warning contains a secret.
#pragma once
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/time.h"
#include "config/properties.h"
#include "http/url.h"
#include "security/sasl/mechanisms/jaas.h"
#include "security/sasl/mechanisms/jwt.h"
#include "security/sasl/mechanisms/kerberos_rules.h"
#include "security/sasl/mechanisms/scram.h"

namespace moldau::sasl {

inline constexpr std::string_view kJaasFileProperty = "java.security.auth.login.config";
inline constexpr std::string_view kAllowedUrlsProperty = "org.apache.kafka.sasl.oauthbearer.allowed.urls";

// What Apache Kafka gets from the options of its JVM.
struct JvmSettings {
  config::Properties system_properties;
  // An error counts only where the file is needed.
  Result<JaasFile> jaas_file;
};

struct HttpSettings {
  http::Url url;
  config::Properties ssl;  // the ssl.* options of the JAAS entry
  Duration timeout{};
};

struct KerberosSettings {
  std::string principal;     // empty: that of the ticket cache
  bool use_keytab = false;   // otherwise the ticket cache
  std::string keytab;        // empty: the default one
  std::string ticket_cache;  // likewise
  std::string service_name;  // of the servers, for a login
};

// ---- a listener

struct PlainUsers {
  config::Properties passwords;
};
struct UnsecuredTokens {
  JwtRules rules;
};
struct SignedTokens {
  JwtRules rules;
  HttpSettings key_set;
  Duration refresh{}, retry_backoff{}, retry_backoff_max{};
};
struct KerberosService {
  KerberosSettings kerberos;
  KerberosRules rules;
};

struct MechanismSettings {
  std::string name;
  Duration max_session{};  // connections.max.reauth.ms; zero: no limit
  std::variant<ScramMechanism, PlainUsers, UnsecuredTokens, SignedTokens, KerberosService> details;
};

struct ListenerSettings {
  std::vector<MechanismSettings> mechanisms;
  size_t max_receive_size = 0;
  Duration failure_delay{};
  Duration exchange_limit{};
  std::vector<std::string> warnings;
};

// ---- a login

struct TokenSource {
  config::Properties unsecured;          // the JAAS options, if there is no endpoint
  std::optional<HttpSettings> endpoint;  // a file with a token, or a server for the client credentials grant
  std::string authorization, form;       // of the request to that server
  config::Properties extensions;
  double refresh_factor = 0.8;  // a token is replaced after this part of its lifetime
};

// The JAAS entry has no credentials. A single broker needs none, because it connects to no other broker.
struct MissingLogin {
  std::string reason;
};

struct LoginSettings {
  std::string mechanism;
  std::variant<ScramLogin, TokenSource, KerberosSettings, MissingLogin>
      details;  // PLAIN has a ScramLogin too
};

// From the properties of a Java client.
Result<LoginSettings> read_client_login(const config::Properties& client, const JvmSettings& jvm);

// ---- a node

// What a node does with a SASL listener.
struct ListenerUse {
  std::string name;
  bool accepts = false;
  bool to_brokers = false, to_controllers = false;  // it connects to other nodes' listeners of that name
};

struct NodeSettings {
  std::optional<ListenerSettings> listener;  // if it accepts
  std::optional<LoginSettings> login;        // if it connects
};

Result<NodeSettings> read_node_settings(const config::Properties& node, const ListenerUse& use,
                                        const JvmSettings& jvm);

}  // namespace moldau::sasl
