// What `moldau migrate check` knows about a cluster and a node. Values only.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace moldau::cli {

// The result of `moldau config check` for one configuration.
struct ConfigProblems {
  std::vector<std::string> errors, warnings;
};

struct BrokerFacts {
  int32_t id = -1;
  ConfigProblems config;                  // of the settings that it runs with
  std::vector<std::string> dynamic_keys;  // set for this broker while it runs
  bool verifies_clients = false;          // a listener asks for client certificates
  bool tiers = false;
  bool gets_moldau_defaults = false;  // its file does not set moldau.defaults
};

// From a node's properties file, and the metadata log that it names.
struct NodeFacts {
  std::string file;
  ConfigProblems config;
  std::string metadata_log_dir;  // empty if the file is too broken to name one
  bool has_metadata_log = false;
  std::string unsupported_record;  // why the log cannot be replayed; empty if it can
};

struct MigrationFacts {
  std::string bootstrap_server, command_config;  // for the suggested commands
  bool uses_zookeeper = false;
  std::map<std::string, int16_t, std::less<>> features;  // finalized levels
  std::vector<BrokerFacts> brokers;
  std::vector<std::string> tiered_topics;
  std::vector<std::string> telemetry_subscriptions;
  std::vector<std::string> unread;  // one message for each lookup that failed
  std::optional<NodeFacts> node;
};

}  // namespace moldau::cli
