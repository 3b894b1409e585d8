// Which schema registry a command uses: that of --schema-registry, of the context, of --command-config, or else the built-in one.
#pragma once
#include "cli/schemas/schema_options.h"
#include "client/registry/connection.h"

namespace moldau::cli {

struct RegistryChoice {
  registry::Settings settings;
  registry::Connect connect;
};

void add_registry_option(CLI::App& app, std::string& url);
// `url` is the value of that option. `cluster` outlives the result.
Result<RegistryChoice> choose_registry(const SchemaEnvironment& environment, client::Cluster& cluster,
                                       const std::string& url);

}  // namespace moldau::cli
