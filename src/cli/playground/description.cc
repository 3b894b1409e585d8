#include "cli/playground/description.h"

#include "cli/playground/folder.h"
#include "cli/playground/logins.h"
#include "http/url.h"

namespace moldau::cli::playground {

Description describe_nodes(const Snapshot& snapshot, const std::string& folder) {
  const Ports& ports = snapshot.ports;
  Table nodes{"nodes", {"node", "state", "pid", "broker", "admin", "log"}, {}};
  for (int id = 1; id <= ports.node_count(); ++id) {
    const Snapshot::Node& node = snapshot.node(id);
    nodes.rows.push_back({id, name_of(node.state), node.pid > 0 ? Cell(node.pid) : Cell(),
                          loopback_address(ports.broker_of(id)), loopback_address(ports.admin_of(id)),
                          node_log(folder, id)});
  }
  const std::string admin = loopback_address(ports.forwards() ? ports.admin : ports.admin_of(1));
  const std::string registry = registry_url(ports);
  return {
      {{"bootstrap_server", bootstrap_servers(ports)},
       {"admin", admin},
       {"console", snapshot.console_token.empty()
                       ? Cell()
                       : Cell("http://" + admin + "/#token=" + http::form_encode(snapshot.console_token))},
       {"schema_registry_url", registry.empty() ? Cell() : Cell(registry)},
       {"logins", has_logins(folder) ? Cell(logins_folder(folder)) : Cell()},
       {"folder", folder}},
      {std::move(nodes)}};
}

}  // namespace moldau::cli::playground
