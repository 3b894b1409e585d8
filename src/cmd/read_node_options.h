// A node's configuration, as a command line names it: a file, the environment, what stands over both.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "config/tier/tier_options.h"
#include "server/options/node_options.h"

namespace moldau::cmd {

struct NodeConfiguration {
  std::string file;                           // server.properties; empty: the defaults of one node
  std::vector<std::string> overrides;         // key=value
  std::vector<std::string_view> environment;  // NAME=value: between the file and the overrides
  bool in_container = false;
};

Result<server::NodeOptions> read_node_options(const NodeConfiguration& configuration);
// All checks of read_node_options(), without its name lookup. Errors and warnings are safe to print.
server::CheckedOptions check_node_configuration(const NodeConfiguration& configuration);
// Only the keys of tiered storage, so the file needs no others.
Result<config::TierOptions> read_tier_configuration(const NodeConfiguration& configuration,
                                                    std::vector<std::string>& warnings);
// Whether the configuration asks for a JSON log, as far as it can be read: errors are reported in that format too.
bool wants_json_log(const NodeConfiguration& configuration);

}  // namespace moldau::cmd
