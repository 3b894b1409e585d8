// Nodes: the node processes of a playground or a test run, and their states.
#pragma once
#include <array>
#include <optional>
#include <string>
#include <vector>

#include "cli/playground/child_process.h"
#include "cli/playground/control.h"
#include "http/http.h"
#include "io/posix/posix_runtime.h"
#include "io/posix/posix_sources.h"

namespace moldau::cli::playground {

struct Setup {
  std::string program;     // the path of this program
  std::string properties;  // more lines for each node's file
  std::string folder;
  Ports ports;
  std::vector<std::string> overrides;  // key=value, for each node
  bool fresh = false;
  // One for all nodes, because the playground's admin port leads to any of them.
  std::string console_token = io::PosixRandom().uuid().text();
};

class Nodes {
 public:
  explicit Nodes(const Setup& setup) : setup_(setup) {}

  Status check_ports_are_free(int node) const;
  // Begins the action; snapshot() shows when it is done.
  Status perform(const Request& request);
  // Takes notice of processes that have paused or ended, and probes the nodes that are starting.
  void update();
  Snapshot snapshot() const;

  // Where new connections go: a running node, or the active controller if there is one.
  std::optional<int> any_running() const;
  std::optional<int> active_controller() const;

 private:
  struct Node {
    ChildProcess process;
    NodeState state = NodeState::kStopped;  // never kPaused: the process knows that
  };
  Status start(int id);
  http::Response probe(int id, const std::string& target) const;  // the status is 0 if there is no response
  Node& node(int id) { return nodes_.at(static_cast<size_t>(id - 1)); }

  const Setup& setup_;
  // For probes. It starts no thread, so fork() stays safe.
  std::unique_ptr<io::PosixRuntime> runtime_ = io::make_posix_runtime({.lanes = 1});
  std::array<Node, kNodeCount> nodes_;
};

}  // namespace moldau::cli::playground
