// NodeOptions: what a node is started with. The only place that turns configuration keys into options; every
// other folder gets its own struct, filled here.
#pragma once
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "config/properties.h"
#include "metadata/defaults.h"
#include "server/options/listener.h"

namespace moldau::ports {
struct FaultTable;
}

namespace moldau::server {

// An HTTP port of ours, for metrics and health: host:port, or none.
inline constexpr std::string_view kAdminListenerKey = "moldau.admin.listener";
// NAME://host:port, where NAME is the broker listener whose TLS and SASL settings apply.
inline constexpr std::string_view kRegistryListenerKey = "moldau.schema.registry.listener";
inline constexpr std::string_view kLogFormatKey = "moldau.log.format";  // text or json

struct Voter {
  BrokerId id;
  io::Endpoint address;
};

struct NodeOptions {
  BrokerId node_id;
  bool is_broker = false;
  bool is_controller = false;
  std::vector<Listener> listeners;               // those to bind, the controller's among them
  std::vector<Listener> advertised;              // what clients are told; the brokers' only
  std::vector<Listener> advertised_controllers;  // what other nodes are told; the controllers' only
  std::vector<std::string> controller_listener_names;
  SecurityProtocol controller_protocol = SecurityProtocol::kPlaintext;  // of the first of them
  std::string inter_broker_listener_name;
  std::vector<Voter> voters;                        // controller.quorum.voters
  std::vector<io::Endpoint> bootstrap_controllers;  // controller.quorum.bootstrap.servers
  std::vector<std::string> log_dirs;                // at least one
  std::string metadata_log_dir;                     // one of them
  std::optional<std::string> rack;
  std::optional<Listener> registry_listener;  // its name is that of one of `listeners`
  std::optional<io::Endpoint> admin_listener;
  bool is_admin_listener_default = true;  // if so, the node starts even if the port is in use
  std::string version = "unknown";        // of this program; whoever starts the node knows it
  size_t descriptor_limit = 0;            // of the process, likewise; 0: none
  bool in_container = false;              // likewise
  std::string console_token;              // likewise; empty: no request has it
  ports::FaultTable* faults =
      nullptr;  // likewise; null unless it is a node of `moldau run` or the playground
  // The arguments that give `moldau storage` this configuration, for commands in error messages.
  std::string config_arguments;

  std::optional<std::string> cluster_id;  // of a cluster that is new; nullopt: any
  std::vector<std::pair<std::string, std::string>>
      log_levels;  // logger and level; what isn't one is left out

  config::Properties given;           // every key that was set, for DescribeConfigs; unknown ones too
  std::vector<std::string> warnings;  // one sentence each, e.g. an unknown key with a suggestion

  // Whether nobody but this node can lead the quorum.
  bool is_only_voter() const { return is_controller && voters.size() == 1; }
  DefaultsWish defaults_wish() const;
  // A key's value, Kafka's default if it isn't set. The key exists and the value is valid: both were checked.
  std::string text(std::string_view key) const;
  int64_t integer(std::string_view key) const;
  double number(std::string_view key) const;
  bool boolean(std::string_view key) const;
  bool is_set(std::string_view key) const { return given.contains(key); }
};

// What `moldau start` uses without a file: one node that is broker and controller on loopback, data in ./data; it is the
// only voter, under its id and where its controller listens.
config::Properties default_properties(config::Properties given = {});

// Checks everything that Kafka's own start checks. A refusal names the key, the value and the way out.
Result<NodeOptions> parse_node_options(config::Properties given);

// The options together with all errors in the configuration. parse_node_options() returns only the first error.
struct CheckedOptions {
  NodeOptions options;  // if there are errors, only `warnings` is meaningful
  std::vector<std::string> errors;
};

CheckedOptions check_node_options(config::Properties given);
// For the settings that a running broker describes. They lack its passwords and JAAS lines, so TLS and SASL are not checked.
CheckedOptions check_described_options(config::Properties described);

}  // namespace moldau::server
