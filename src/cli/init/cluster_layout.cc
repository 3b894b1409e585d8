#include "cli/init/cluster_layout.h"

#include <absl/strings/str_split.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/ascii.h"
#include "base/quote.h"
#include "cli/context/jaas_login.h"
#include "config/properties.h"
#include "config/value.h"
#include "io/transport.h"
#include "protocol/base64.h"
#include "security/authorizer/host_pattern.h"
#include "security/sasl/scram_keys.h"

namespace moldau::cli {
namespace {

constexpr int kInitClientPort = 9092, kInitControllerPort = 9093, kInitBrokerPort = 9094,
              kInitRegistryPort = 8081, kInitAdminPort = 9404;

std::string at_port(const std::string& host, int port) {
  return io::Endpoint{host, static_cast<uint16_t>(port)}.text();
}

bool is_host_name(std::string_view host) {
  constexpr size_t kMaxName = 253, kMaxLabel = 63;
  const std::vector<std::string> labels = absl::StrSplit(std::string(host), '.');
  return host.size() <= kMaxName && labels.back().find_first_not_of("0123456789") != std::string_view::npos &&
         std::ranges::all_of(labels, [](std::string_view label) {
           return !label.empty() && label.size() <= kMaxLabel && !label.starts_with('-') &&
                  !label.ends_with('-') &&
                  label.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == label.npos;
         });
}

}  // namespace

bool is_ip_address(std::string_view host) {
  return authorizer::Address::parse(host).bits != 0;
}

Result<std::string> normalize_host(std::string_view given) {
  std::string host = lower_case(config::trim(given));
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (host != "0.0.0.0" && host != "::" && !host.contains('%') && (is_ip_address(host) || is_host_name(host)))
    return host;
  return invalid_request(
      fmt::format("{} is not a host name or an IP address of one machine. Give it without a port; a name has "
                  "only letters, digits, "
                  "hyphens and periods",
                  quote(given)));
}

Result<ClusterLayout> ClusterLayout::parse(std::string_view text) {
  TRY_ASSIGN(auto file, config::read_properties_file(text));
  ClusterLayout layout{.config_dir = file.properties["config.dir"], .data_dir = file.properties["data.dir"]};
  for (const std::string_view entry : config::split_list(file.properties["hosts"])) {
    TRY_ASSIGN(layout.hosts.emplace_back(), normalize_host(entry));
  }
  const int64_t controllers = config::parse_integer(file.properties["controllers"]).value_or(0);
  if (controllers < 1 || controllers > std::ssize(layout.hosts))
    return invalid_config("controllers must be a number from 1 to that of the hosts");
  layout.controllers = static_cast<size_t>(controllers);
  return layout;
}

std::string ClusterLayout::text() const {
  return fmt::format(
      "# moldau cluster init keeps this file. A node's id is the place of its host in the list, from 1.\n"
      "hosts={}\ncontrollers={}\nconfig.dir={}\ndata.dir={}\n",
      fmt::join(hosts, ","), controllers, as_property(config_dir), as_property(data_dir));
}

std::string ClusterLayout::addresses(std::string_view scheme, int port) const {
  std::string list;
  for (size_t i = 0; i < controllers; ++i)
    list += fmt::format("{}{}{}", i > 0 ? "," : "", scheme, at_port(hosts[i], port));
  return list;
}

std::string ClusterLayout::bootstrap_servers() const {
  return addresses("", kInitClientPort);
}

std::string node_properties(const ClusterLayout& layout, const NodeFile& node) {
  const std::string& host = layout.hosts[node.index];
  const bool is_controller = node.index < layout.controllers, is_here = layout.config_dir.empty();
  const std::string bound = is_here ? host : "";  // nodes on one machine share the ports
  std::string voters;
  for (size_t i = 0; i < layout.controllers; ++i)
    voters += fmt::format("{}{}@{}", i > 0 ? "," : "", i + 1, at_port(layout.hosts[i], kInitControllerPort));
  std::string text = fmt::format(
      R"(# This file has the nodes' password, which gives full access to the cluster.
process.roles={roles}
node.id={id}
controller.quorum.voters={voters}
log.dirs={data}

# CLIENT is for applications, INTERNAL for the brokers, and CONTROLLER for the controllers.
listeners=CLIENT://{client},INTERNAL://{internal}{controller}
advertised.listeners=CLIENT://{client_name},INTERNAL://{internal_name}
listener.security.protocol.map=CLIENT:SASL_SSL,INTERNAL:SASL_SSL,CONTROLLER:SASL_SSL
inter.broker.listener.name=INTERNAL
controller.listener.names=CONTROLLER
moldau.schema.registry.listener=CLIENT://{registry}
moldau.admin.listener={admin}

ssl.keystore.type=PEM
ssl.keystore.location={config}/node.pem
ssl.truststore.type=PEM
ssl.truststore.location={config}/ca.pem

sasl.enabled.mechanisms=SCRAM-SHA-512
sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512
sasl.mechanism.controller.protocol=SCRAM-SHA-512
listener.name.client.scram-sha-512.sasl.jaas.config={entry};
listener.name.internal.scram-sha-512.sasl.jaas.config={login}
listener.name.controller.scram-sha-512.sasl.jaas.config={login}

authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:{node_user};User:{admin_user}
)",
      fmt::arg("roles", is_controller ? "broker,controller" : "broker"), fmt::arg("id", node.index + 1),
      fmt::arg("voters", voters),
      fmt::arg("data", as_property(layout.data_dir.empty() ? node.folder + "/data" : layout.data_dir)),
      fmt::arg("client", at_port(bound, kInitClientPort)),
      fmt::arg("internal", at_port(bound, kInitBrokerPort)),
      fmt::arg("controller", is_controller ? ",CONTROLLER://" + at_port(bound, kInitControllerPort) : ""),
      fmt::arg("client_name", at_port(host, kInitClientPort)),
      fmt::arg("internal_name", at_port(host, kInitBrokerPort)),
      fmt::arg("registry", at_port(bound, kInitRegistryPort)),
      fmt::arg("admin", at_port(is_here ? host : "127.0.0.1", kInitAdminPort)),
      fmt::arg("config", as_property(is_here ? node.folder : layout.config_dir)),
      fmt::arg("entry", kScramEntry),
      fmt::arg("login", jaas_login("SCRAM-SHA-512", kInitNodeUser, node.node_password)),
      fmt::arg("node_user", kInitNodeUser), fmt::arg("admin_user", kInitAdmin));
  if (is_controller)
    text += "# Only a new cluster reads this key.\nmoldau.initial.users=" + node.initial_users + "\n";
  return text;
}

std::string initial_user(std::string_view name, std::string_view password, std::string_view salt) {
  const std::string salted =
      sasl::salted_password(sasl::ScramMechanism::kSha512, password, salt, sasl::kMinScramIterations);
  return fmt::format("SCRAM-SHA-512=[name={},salt={},saltedpassword={}]", name,
                     protocol::to_base64(as_bytes(salt)), protocol::to_base64(as_bytes(salted)));
}

std::string java_properties(const ClusterLayout& layout, const std::string& authority,
                            std::string_view password) {
  return fmt::format(
      R"(# For Java clients, Kafka's tools and moldau commands. It logs in as the administrator.
bootstrap.servers={servers}
security.protocol=SASL_SSL
ssl.truststore.type=PEM
ssl.truststore.location={authority}
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config={login}

schema.registry.url={registry}
schema.registry.ssl.truststore.type=PEM
schema.registry.ssl.truststore.location={authority}
basic.auth.credentials.source=SASL_INHERIT
)",
      fmt::arg("servers", layout.bootstrap_servers()), fmt::arg("authority", as_property(authority)),
      fmt::arg("login", jaas_login("SCRAM-SHA-512", kInitAdmin, password)),
      fmt::arg("registry", layout.addresses("https://", kInitRegistryPort)));
}

std::string librdkafka_properties(const ClusterLayout& layout, const std::string& authority,
                                  std::string_view password) {
  return fmt::format(
      R"(# For kcat -F and other clients of librdkafka. It logs in as the administrator.
bootstrap.servers={}
security.protocol=SASL_SSL
ssl.ca.location={}
ssl.endpoint.identification.algorithm=https
sasl.mechanism=SCRAM-SHA-512
sasl.username={}
sasl.password={}
)",
      layout.bootstrap_servers(), authority, kInitAdmin, password);
}

}  // namespace moldau::cli
