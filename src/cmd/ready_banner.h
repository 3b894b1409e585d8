// The text that a node prints when it has started.
#pragma once
#include <string>

#include "server/node.h"

namespace moldau::cmd {

// `one_line`: for a JSON log, without the hints for a person at a terminal.
std::string ready_banner(const server::Node& node, bool one_line);

}  // namespace moldau::cmd
