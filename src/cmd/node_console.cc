#include "cmd/node_console.h"

#include <unistd.h>

#include <array>
#include <climits>
#include <future>

#include "base/escape.h"
#include "client/registry/records/record_serde.h"
#include "cmd/console_clients.h"
#include "config/value.h"
#include "console/routes.h"
#include "metadata/schemas_topic.h"
#include "ports/registry.h"
#include "security/authorizer/configuration.h"
#include "server/options/security_options.h"

namespace moldau::cmd {
namespace {

std::vector<std::string> console_hosts(const server::NodeOptions& options) {
  std::vector<std::string> hosts{options.admin_listener->host};
  for (const auto* listeners : {&options.listeners, &options.advertised, &options.advertised_controllers})
    for (const server::Listener& listener : *listeners) hosts.push_back(listener.address.host);
  const std::string configured = options.text("moldau.console.hosts");
  for (const std::string_view host : config::split_list(configured)) hosts.emplace_back(host);
  std::array<char, HOST_NAME_MAX + 1> machine{};
  if (::gethostname(machine.data(), machine.size() - 1) == 0) hosts.emplace_back(machine.data());
  return hosts;
}

console::ConsoleOptions console_options(const server::NodeOptions& options, audit::AuditLog* audit,
                                        std::shared_ptr<registry::Serde> serde) {
  return {options.node_id,
          options.version,
          {.hosts = console_hosts(options),
           .is_https = server::uses_tls(server::admin_security(options).protocol),
           .allow_remote = options.boolean("moldau.console.allow.remote"),
           .token = options.console_token},
          std::move(serde),
          audit};
}

Result<console::ClusterView> cluster_view(const server::Node& node) {
  TRY_ASSIGN(auto image, node.image());
  const server::NodeOptions& options = node.options();
  const std::string listener = options.text("moldau.console.listener.name");
  const bool has_authorizer =
      authorizer::read_configuration(options.given, options.controller_listener_names).has_value();
  TRY_ASSIGN(auto target,
             client::choose_target(
                 *image, {options.node_id, listener, options.inter_broker_listener_name, has_authorizer}));
  return console::ClusterView{std::move(image), std::move(target)};
}

// As the node itself: all users share the decoder's cache, and the console checks each user's right to a schema.
http::ClientResult call_own_registry(ports::RegistryPort& registry, const http::ClientRequest& request) {
  const auto promise = std::make_shared<std::promise<ports::RegistryReply>>();
  std::future<ports::RegistryReply> future = promise->get_future();
  registry.execute({request.method, request.target},
                   [promise](Result<ports::RegistryReply> reply) { promise->set_value(*std::move(reply)); });
  if (future.wait_for(request.timeout) != std::future_status::ready)
    return std::unexpected(http::ClientError{http::ClientError::Kind::kTimeout});
  ports::RegistryReply reply = future.get();
  return http::Response{reply.status, {}, std::move(reply.body)};
}

}  // namespace

NodeConsole::NodeConsole(io::Runtime& runtime, server::Node& node, std::shared_ptr<registry::Serde> serde)
    : clients_(make_console_clients(runtime, [&node]() -> const server::Node& { return node; })),
      console_(runtime, console_options(node.options(), node.audit_log(), std::move(serde)),
               console::api_routes(), *clients_, [&node] { return cluster_view(node); }) {
  node.serve_console(console_);
}

Result<std::shared_ptr<registry::Serde>> open_console_serde(server::NodeOptions& options,
                                                            const std::unique_ptr<server::Node>& node) {
  const std::string key = "moldau.console.proto.dir";
  TRY_ASSIGN(auto settings, registry::read_node_settings(options.given));
  std::vector<std::string> paths, warnings;
  if (const std::string directory(config::trim(options.text(key))); !directory.empty())
    paths.push_back(directory);
  auto protos = registry::LocalProtos::scan(paths, {}, warnings);
  if (!protos) return invalid_config(key + ": " + escape_controls(protos.error().message));
  for (const std::string& warning : warnings)
    options.warnings.push_back(key + ": " + escape_controls(warning));
  if (!settings.urls.empty())
    return registry::open_serde(std::move(settings), registry::open_connection, *std::move(protos));
  const auto is_on = [&node] {
    const auto image = node->image();
    return image && is_registry_on(**image) && node->registry() != nullptr;
  };
  const auto connect = [&node](const registry::Settings& /*settings*/) -> Result<registry::Connection> {
    return std::bind_front(call_own_registry, std::ref(*node->registry()));
  };
  return registry::open_serde(registry::built_in_settings(is_on), connect, *std::move(protos));
}

std::unique_ptr<NodeConsole> attach_console(io::Runtime& runtime, server::Node& node,
                                            std::shared_ptr<registry::Serde> serde) {
  if (!node.options().admin_listener || !node.options().boolean("moldau.console.enable")) return nullptr;
  return std::make_unique<NodeConsole>(runtime, node, std::move(serde));
}

}  // namespace moldau::cmd
