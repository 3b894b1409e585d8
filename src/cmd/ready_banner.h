// The text that a node prints when it has started.
#pragma once
#include <array>
#include <string>

#include "server/node.h"

namespace moldau::cmd {

// `one_line`: for a JSON log, without the hints for a person at a terminal.
std::string ready_banner(const server::Node& node, bool one_line);
// What Kafka logs when it has started, with KRaft and with ZooKeeper. Testcontainers and scripts wait for these lines.
std::array<std::string, 2> kafka_ready_lines(BrokerId node);

}  // namespace moldau::cmd
