// The ports, files and configuration of the nodes of a playground or a test run. Pure.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace moldau::cli::playground {

inline constexpr int kRegistryPort = 8081;  // as Confluent's registry has it
inline constexpr int kNodeCount = 3;        // their ids are 1, 2 and 3; a test run may have only the first

// Lines for a node's file: tiered storage, in the folder `bucket` beside the nodes' own.
inline constexpr std::string_view kTieringProperties =
    "remote.log.storage.system.enable=true\n"
    "rsm.config.storage.root=../bucket\n"
    "rlmm.config.remote.log.metadata.topic.num.partitions=3\n";

struct NodePorts {
  int broker = 0, controller = 0, admin = 0;
  int registry = 0;  // 0: the schema registry is off
  bool operator==(const NodePorts&) const = default;
};

// The playground itself listens on the three first ports and forwards to a node that runs. The nodes use the ports that follow.
// A test run has ports that the system chose, and forwards only that of the registry, if it has three nodes.
struct Ports {
  int bootstrap = 9092;
  int admin = 9404;
  int registry = 0;  // 0: nothing is forwarded to a schema registry
  std::vector<NodePorts> chosen;

  bool forwards() const { return chosen.empty(); }
  int node_count() const { return forwards() ? kNodeCount : static_cast<int>(chosen.size()); }
  NodePorts of(int node) const {
    return forwards() ? NodePorts{bootstrap + node, bootstrap + kNodeCount + node, admin + node,
                                  registry > 0 ? registry + node : 0}
                      : chosen.at(static_cast<size_t>(node - 1));
  }
  int broker_of(int node) const { return of(node).broker; }
  int controller_of(int node) const { return of(node).controller; }
  int admin_of(int node) const { return of(node).admin; }
  bool operator==(const Ports&) const = default;
};

// INVALID_REQUEST: the two ranges overlap or leave 1 to 65535.
Status check_ports(const Ports& ports);
// INVALID_REQUEST: an override is not key=value, or sets a key that the layout depends on.
Status check_overrides(const std::vector<std::string>& overrides);
std::optional<std::string> overridden(const std::vector<std::string>& overrides, std::string_view key);
// `token`, unless an override sets another one. Empty if the console is off.
std::string console_token(const std::vector<std::string>& overrides, std::string token);

std::string loopback_address(int port);
std::string bootstrap_servers(const Ports& ports);
std::string registry_url(const Ports& ports);  // empty: the schema registry is off
// Paths in it are relative to the node's folder.
std::string node_properties(const Ports& ports, int node);
// Whether the environment entry (NAME=value) would configure a node. The nodes don't inherit those.
bool configures_node(std::string_view variable);

}  // namespace moldau::cli::playground
