// Assembles a node's web console.
#pragma once
#include <memory>

#include "console/console.h"
#include "server/node.h"

namespace moldau::cmd {

class NodeConsole {
 public:
  NodeConsole(io::Runtime& runtime, server::Node& node, std::shared_ptr<registry::Serde> serde);

 private:
  std::unique_ptr<client::Clients> clients_;
  console::Console console_;
};

// Reads the .proto files and the stores for the schema registry, and adds to the warnings. It sends no request.
// Without an external registry, the result uses the built-in one of `node`, which must exist by its first use.
Result<std::shared_ptr<registry::Serde>> open_console_serde(server::NodeOptions& options,
                                                            const std::unique_ptr<server::Node>& node);

// Call it before the node starts, and destroy the result after it has stopped. Null: the node has no console.
std::unique_ptr<NodeConsole> attach_console(io::Runtime& runtime, server::Node& node,
                                            std::shared_ptr<registry::Serde> serde);

}  // namespace moldau::cmd
