// A node's options together with all errors in its configuration. parse_node_options() returns only the first error.
#pragma once
#include <string>
#include <vector>

#include "server/node_options.h"

namespace moldau::server {

struct CheckedOptions {
  NodeOptions options;  // if there are errors, only `warnings` is meaningful
  std::vector<std::string> errors;
};

CheckedOptions check_node_options(config::Properties given);
// For the settings that a running broker describes. They lack its passwords and JAAS lines, so TLS and SASL are not checked.
CheckedOptions check_described_options(config::Properties described);

}  // namespace moldau::server
