// Runs a playground in the foreground: starts the nodes, serves the control socket and the two forwarded ports, and ends the
// nodes at SIGINT, SIGTERM, SIGQUIT or SIGHUP. It takes over the process's signals.
#pragma once
#include <functional>
#include <string>

#include "cli/playground/nodes.h"

namespace moldau::cli::playground {

struct SupervisorEvents {
  std::function<void(const Snapshot&)> on_ready;  // all nodes run, for the first time
  std::function<void(const std::string&)> on_event;
};

// No node is left when this returns.
Status supervise(const Setup& setup, const SupervisorEvents& events);

}  // namespace moldau::cli::playground
