#include "cmd/ready_banner.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>
#include <utility>
#include <vector>

#include "base/escape.h"
#include "cmd/version.h"
#include "server/options/access_options.h"
#include "server/options/security_options.h"

namespace moldau::cmd {
namespace {

using BannerRows = std::vector<std::pair<std::string_view, std::string>>;

std::string url_of(const io::Endpoint& bound, server::SecurityProtocol protocol, std::string_view path) {
  const std::string_view scheme = server::uses_tls(protocol) ? "https" : "http";
  if (!bound.host.empty() && bound.host != "0.0.0.0" && bound.host != "::")
    return fmt::format("{}://{}{}", scheme, bound.text(), path);
  return fmt::format("{}://localhost:{}{} (listening on all addresses)", scheme, bound.port, path);
}

std::string admin_url(const server::Node& node, std::string_view path) {
  const auto admin = node.admin_bound();
  return admin ? url_of(*admin, server::admin_security(node.options()).protocol, path) : "off";
}

std::string local_console_link(const server::Node& node) {
  std::string link = server::console_link(node.options(), *node.admin_bound());
  if (!link.contains("://:")) return link;
  return absl::StrReplaceAll(link, {{"://:", "://localhost:"}}) + " (listening on all addresses)";
}

// The first advertised listener, with the port that was bound if it asked for any.
std::string client_address(const server::Node& node) {
  const server::NodeOptions& options = node.options();
  io::Endpoint address = options.advertised.front().address;
  for (size_t i = 0; i < options.listeners.size(); ++i)
    if (address.port == 0 && options.listeners[i].name == options.advertised.front().name)
      address.port = node.bound()[i].port;
  return address.text();
}

BannerRows node_rows(const server::Node& node) {
  const server::NodeOptions& options = node.options();
  std::vector<std::string> roles, listeners, directories;
  if (options.is_broker) roles.emplace_back("broker");
  if (options.is_controller) roles.emplace_back("controller");
  const auto bound = node.bound();
  for (size_t i = 0; i < bound.size(); ++i) {
    const io::Endpoint address{bound[i].host.empty() ? "0.0.0.0" : bound[i].host, bound[i].port};
    listeners.push_back(fmt::format("{}://{}", options.listeners[i].name, address.text()));
  }
  directories.reserve(options.log_dirs.size());
  for (const std::string& directory : options.log_dirs)
    directories.push_back(std::filesystem::absolute(directory).string());
  std::string metadata = "version " + node.metadata_version();
  if (node.metadata_version().starts_with("moldau-"))
    metadata +=
        " (Apache Kafka nodes cannot join; for a mixed cluster, run moldau storage format before the first "
        "start)";
  BannerRows rows{{"node id", fmt::format("{} ({})", options.node_id.value, fmt::join(roles, ", "))},
                  {"cluster id", node.cluster_id()},
                  {"metadata", metadata},
                  {"listeners", fmt::to_string(fmt::join(listeners, ", "))},
                  {"data", fmt::to_string(fmt::join(directories, ", "))},
                  {"metrics", admin_url(node, "/metrics")}};
  if (node.admin_bound() && options.boolean("moldau.console.enable"))
    rows.emplace_back("console", local_console_link(node));
  if (const auto registry = node.registry_bound())
    rows.emplace_back("schemas", url_of(*registry, options.registry_listener->protocol, ""));
  if (!server::open_listeners(options).empty())
    rows.emplace_back("no login", "accepts " + node.trusted_peers());
  return rows;
}

}  // namespace

std::string ready_banner(const server::Node& node, bool one_line) {
  BannerRows rows = node_rows(node);
  std::string banner = fmt::format("Moldau {} is ready", kVersion);
  if (one_line) {
    for (const auto& [name, value] : rows) banner += fmt::format("; {}: {}", name, value);
    return banner;
  }
  rows.emplace_back("to stop", fmt::format("press Ctrl-C, or run kill {}", ::getpid()));
  if (node.options().is_broker &&
      node.options().advertised.front().protocol == server::SecurityProtocol::kPlaintext) {
    const std::string address = client_address(node);
    rows.emplace_back("to try it", fmt::format("echo hello | kcat -b {} -P -t greetings", address));
    rows.emplace_back("", fmt::format("kcat -b {} -C -t greetings -o beginning -e", address));
  }
  for (const auto& [name, value] : rows) banner += fmt::format("\n  {:<12}{}", name, escape_controls(value));
  return "\n" + banner + "\n";
}

std::array<std::string, 2> kafka_ready_lines(BrokerId node) {
  return {fmt::format("[KafkaRaftServer nodeId={}] Kafka Server started (kafka.server.KafkaRaftServer)",
                      node.value),
          fmt::format("[KafkaServer id={}] started (kafka.server.KafkaServer)", node.value)};
}

}  // namespace moldau::cmd
