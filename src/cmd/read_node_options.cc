#include "cmd/read_node_options.h"

#include <fmt/format.h>

#include <fstream>
#include <iterator>

#include "cmd/machine_options.h"
#include "config/environment.h"
#include "config/value.h"

namespace moldau::cmd {
namespace {

// The file, or what one node needs, then the environment, then the command line. An environment that says what
// the node's roles are stands for a whole file, as in Kafka's container.
Result<config::Properties> read_properties(const NodeConfiguration& command,
                                           const config::Environment& environment) {
  config::Properties properties;
  const bool one_node = command.file.empty() && !environment.properties.contains("process.roles");
  if (!command.file.empty()) {
    std::ifstream in(command.file);
    in.peek();  // a directory opens, but can't be read
    if (!in && !in.eof()) {
      return fail(ErrorCode::kInvalidConfig,
                  fmt::format("{} can't be read. Give the path of a server.properties file, or none for one "
                              "node with defaults.",
                              command.file));
    }
    properties = config::parse_properties(std::string(std::istreambuf_iterator<char>(in), {}));
  }
  for (const auto& [key, value] : environment.properties) properties.insert_or_assign(key, value);
  for (const std::string& override : command.overrides) {
    const size_t equals = override.find('=');
    if (equals == std::string::npos || equals == 0) {
      return fail(ErrorCode::kInvalidConfig,
                  fmt::format("--override {}: must be of the form key=value", override));
    }
    properties.insert_or_assign(std::string(config::trim(override.substr(0, equals))),
                                std::string(config::trim(override.substr(equals + 1))));
  }
  return one_node ? server::default_properties(std::move(properties)) : properties;
}

}  // namespace

Result<server::NodeOptions> read_node_options(const NodeConfiguration& configuration) {
  TRY_ASSIGN(const config::Environment environment, config::read_environment(configuration.environment));
  TRY_ASSIGN(config::Properties properties, read_properties(configuration, environment));
  TRY_ASSIGN(server::NodeOptions options, server::parse_node_options(std::move(properties)));
  TRY(adapt_to_machine(options));
  options.cluster_id = environment.cluster_id;
  options.log_levels = environment.log_levels;
  return options;
}

}  // namespace moldau::cmd
