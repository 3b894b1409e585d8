// The options of `moldau consume` and `moldau produce` that name schemas and say where they are.
#pragma once
#include <memory>

#include "config/properties.h"
#include "formats/serde/serde.h"

namespace CLI {
class App;
}

namespace moldau::client {
class Cluster;
}

namespace moldau::cli {

struct SchemaOptions {
  std::string registry_url;
  std::vector<std::string> protos, import_dirs;
  registry::SchemaChoice key, value;

  bool is_set() const { return !registry_url.empty() || !protos.empty() || key.is_set() || value.is_set(); }
};

void add_decoding_options(CLI::App& app, SchemaOptions& options);
void add_encoding_options(CLI::App& app, SchemaOptions& options);

// What a command knows besides those options.
struct SchemaEnvironment {
  std::string registry_url;                                       // of the context; empty: none
  std::function<Result<config::Properties>()> client_properties;  // with the values of their providers
  std::function<void(std::string_view)> warn;
};

struct OpenSchemas {
  std::shared_ptr<registry::Serde> serde;
  registry::SchemaChoice key, value;  // resolved or not set
};

// If nothing names a registry, the schemas come from the built-in one of `cluster`, which outlives the result.
Result<OpenSchemas> open_schemas(const SchemaEnvironment& environment, client::Cluster& cluster,
                                 const SchemaOptions& options);

}  // namespace moldau::cli
