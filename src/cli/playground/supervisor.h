// Supervisor: runs nodes in the foreground. It serves the control socket and the forwarded ports, and takes over the process's
// signals. No node outlives it.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "cli/playground/forwarder.h"
#include "cli/playground/nodes.h"

namespace moldau::cli::playground {

class Supervisor {
 public:
  struct Events {
    std::function<void(const std::string&)> on_change, on_failure;
  };

  Supervisor(const Setup& setup, Events events) : setup_(setup), events_(std::move(events)), nodes_(setup) {}

  // These two return early, without an error, once there is a stop_signal().
  Status start_nodes();
  // Runs a client command of this program against a node. The error is the last line of its output.
  Status run_client(std::vector<std::string> arguments, int node = 1);

  // Accepts the actions of `moldau playground` until `is_done`, which is called at least once a second. Signals go to `command`,
  // if there is one.
  void serve(const std::function<bool()>& is_done, const ChildProcess* command = nullptr);
  // Cleanly, unless another signal comes.
  void stop_nodes();

  int stop_signal() const { return stop_signal_; }  // 0: none has come
  const Snapshot& snapshot() const { return seen_; }

 private:
  enum class Phase : uint8_t { kStarting, kRunning, kEnding };

  Status open();
  int64_t count(NodeState state) const;
  void turn(const ChildProcess* command = nullptr);
  void read_signals(const ChildProcess* command);
  void forward(io::Descriptor client, int port);
  void serve_control();
  Result<Snapshot> respond(std::string_view text);
  void report_changes();

  const Setup& setup_;
  const Events events_;
  io::Descriptor lock_, signals_, control_, bootstrap_, admin_, registry_;
  Nodes nodes_;  // ends before the lock is released
  Forwarder forwarder_;
  Snapshot seen_;
  Phase phase_ = Phase::kStarting;
  int stop_signal_ = 0;
};

}  // namespace moldau::cli::playground
