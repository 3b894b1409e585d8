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

}  // namespace moldau::server
