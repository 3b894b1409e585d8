#include "cli/playground/layout.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/ascii.h"
#include "config/value.h"

namespace moldau::cli::playground {

Status check_ports(const Ports& ports) {
  constexpr int kMaxBootstrap = 65535 - 2 * kNodeCount, kMaxAdmin = 65535 - kNodeCount;
  if (ports.bootstrap < 1 || ports.bootstrap > kMaxBootstrap)
    return invalid_request(fmt::format("--port {}: must be from 1 to {}", ports.bootstrap, kMaxBootstrap));
  if (ports.admin < 1 || ports.admin > kMaxAdmin)
    return invalid_request(fmt::format("--admin-port {}: must be from 1 to {}", ports.admin, kMaxAdmin));
  if (ports.bootstrap <= ports.admin_of(kNodeCount) && ports.admin <= ports.controller_of(kNodeCount))
    return invalid_request(fmt::format("--port needs {} to {} and --admin-port needs {} to {}; they overlap",
                                       ports.bootstrap, ports.controller_of(kNodeCount), ports.admin,
                                       ports.admin_of(kNodeCount)));
  return {};
}

Status check_overrides(const std::vector<std::string>& overrides) {
  constexpr std::string_view kOwnKeys[] = {"node.id",
                                           "broker.id",
                                           "process.roles",
                                           "listeners",
                                           "advertised.listeners",
                                           "controller.listener.names",
                                           "controller.quorum.voters",
                                           "moldau.admin.listener",
                                           "log.dir",
                                           "log.dirs",
                                           "metadata.log.dir"};
  for (const std::string_view text : overrides) {
    const size_t equals = text.find('=');
    if (equals == 0 || equals == std::string_view::npos)
      return invalid_request(fmt::format("--override {}: must be key=value", text));
    if (std::ranges::find(kOwnKeys, config::trim(text.substr(0, equals))) != std::end(kOwnKeys))
      return invalid_request(fmt::format(
          "--override {}: this command sets the key itself; see its --help, or use moldau start", text));
  }
  return {};
}

std::optional<std::string> overridden(const std::vector<std::string>& overrides, std::string_view key) {
  std::optional<std::string> value;
  for (const std::string_view text : overrides)
    if (const size_t equals = text.find('='); config::trim(text.substr(0, equals)) == key)
      value = config::trim(text.substr(equals + 1));
  return value;
}

std::string console_token(const std::vector<std::string>& overrides, std::string token) {
  if (!equal_ignoring_case(overridden(overrides, "moldau.console.enable").value_or("true"), "true"))
    return "";
  return overridden(overrides, "moldau.console.token").value_or(std::move(token));
}

std::string loopback_address(int port) {
  return fmt::format("127.0.0.1:{}", port);
}

std::string bootstrap_servers(const Ports& ports) {
  if (ports.forwards()) return loopback_address(ports.bootstrap);
  std::string list;
  for (const NodePorts& node : ports.chosen)
    list += (list.empty() ? "" : ",") + loopback_address(node.broker);
  return list;
}

std::string registry_url(const Ports& ports) {
  const int port = ports.registry > 0 ? ports.registry : ports.of(1).registry;
  return port > 0 ? "http://" + loopback_address(port) : "";
}

std::string node_properties(const Ports& ports, int node) {
  std::string voters;
  for (int id = 1; id <= ports.node_count(); ++id)
    voters += fmt::format("{}{}@{}", id > 1 ? "," : "", id, loopback_address(ports.controller_of(id)));
  const int registry = ports.of(node).registry;
  return fmt::format(
      "# moldau playground rewrites this file at each start.\n"
      "process.roles=broker,controller\n"
      "node.id={0}\n"
      "listeners=PLAINTEXT://{1},CONTROLLER://{2}\n"
      "advertised.listeners=PLAINTEXT://{1}\n"
      "controller.listener.names=CONTROLLER\n"
      "controller.quorum.voters={3}\n"
      "moldau.admin.listener={4}\n"
      "log.dirs=data\n"
      "enable.under.replicated.topic.creation=true\n"
      "broker.heartbeat.interval.ms=500\n"
      "broker.session.timeout.ms=6000\n"
      "log.retention.check.interval.ms=30000\n"
      "{5}",
      node, loopback_address(ports.broker_of(node)), loopback_address(ports.controller_of(node)), voters,
      loopback_address(ports.admin_of(node)),
      registry > 0
          ? fmt::format("moldau.schema.registry.listener=PLAINTEXT://{}\n", loopback_address(registry))
          : "");
}

bool configures_node(std::string_view variable) {
  return variable.starts_with("KAFKA_") || variable.starts_with("CLUSTER_ID=");
}

}  // namespace moldau::cli::playground
