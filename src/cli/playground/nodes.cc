#include "cli/playground/nodes.h"

#include <sys/wait.h>

#include <csignal>

#include "cli/playground/fault_file.h"
#include "cli/playground/folder.h"
#include "cli/playground/sockets.h"
#include "client/socket_wire.h"

namespace moldau::cli::playground {
namespace {

constexpr Duration kProbeLimit = std::chrono::seconds(2);

NodeState state_after(int wait_status) {
  if (WIFEXITED(wait_status)) return WEXITSTATUS(wait_status) == 0 ? NodeState::kStopped : NodeState::kFailed;
  if (WTERMSIG(wait_status) == SIGTERM) return NodeState::kStopped;  // before it had a handler
  return WTERMSIG(wait_status) == SIGKILL ? NodeState::kKilled : NodeState::kFailed;
}

}  // namespace

Status Nodes::check_ports_are_free(int node) const {
  const Ports& ports = setup_.ports;
  for (const int port :
       {ports.broker_of(node), ports.controller_of(node), ports.admin_of(node), ports.of(node).registry})
    if (port > 0) TRY(listen_on_loopback(port));
  return {};
}

Status Nodes::start(int id) {
  TRY(check_ports_are_free(id));
  const std::string folder = node_folder(setup_.folder, id);
  std::vector<std::string> arguments{setup_.program, "start", folder + "/server.properties", kFaultsOption,
                                     setup_.folder};
  for (const std::string& setting : setup_.overrides) arguments.push_back("--override=" + setting);
  TRY(node(id).process.start(std::move(arguments), folder, node_log(setup_.folder, id)));
  node(id).state = NodeState::kStarting;
  return {};
}

Status Nodes::perform(const Request& request) {
  if (request.verb == Verb::kStatus) return {};
  if (request.node > setup_.ports.node_count())
    return invalid_request("there is no node " + std::to_string(request.node));
  TRY_ASSIGN(const bool needed, needs_action(request, snapshot().node(request.node).state));
  if (!needed) return {};
  Node& target = node(request.node);
  switch (request.verb) {
    case Verb::kStatus: break;
    case Verb::kStart: return start(request.node);
    case Verb::kStop:
      target.state = NodeState::kStopping;
      target.process.signal(SIGTERM);
      target.process.signal(SIGCONT);  // a paused process cannot stop
      break;
    case Verb::kKill: target.process.signal(SIGKILL); break;
    case Verb::kPause: target.process.signal(SIGSTOP); break;
    case Verb::kResume: target.process.signal(SIGCONT); break;
  }
  return {};
}

http::Response Nodes::probe(int id, const std::string& target) const {
  client::SocketWire wire(*runtime_, client::ClientSecurity(*runtime_),
                          [this](const auto& done) { runtime_->run_until(done); });
  const io::Endpoint admin{"127.0.0.1", static_cast<uint16_t>(setup_.ports.admin_of(id))};
  return wire.get(admin, target, kProbeLimit).value_or(http::Response{.status = 0});
}

void Nodes::update() {
  for (int id = 1; id <= kNodeCount; ++id) {
    Node& each = node(id);
    if (const auto status = each.process.update()) each.state = state_after(*status);
    if (each.state == NodeState::kStarting && !each.process.is_paused() && probe(id, "/ready").status == 204)
      each.state = NodeState::kRunning;
  }
}

Snapshot Nodes::snapshot() const {
  Snapshot snapshot{setup_.ports, {}, console_token(setup_.overrides, setup_.console_token)};
  for (size_t i = 0; i < nodes_.size(); ++i)
    snapshot.nodes[i] = {nodes_[i].process.is_paused() ? NodeState::kPaused : nodes_[i].state,
                         nodes_[i].process.pid()};
  return snapshot;
}

std::optional<int> Nodes::any_running() const {
  const Snapshot now = snapshot();
  for (int id = 1; id <= kNodeCount; ++id)
    if (now.node(id).state == NodeState::kRunning) return id;
  return std::nullopt;
}

std::optional<int> Nodes::active_controller() const {
  const Snapshot now = snapshot();
  for (int id = 1; id <= kNodeCount; ++id) {
    const NodeState state = now.node(id).state;
    if (has_process(state) && state != NodeState::kPaused &&
        probe(id, "/controller").body.contains(R"("active":true)"))
      return id;
  }
  return std::nullopt;
}

}  // namespace moldau::cli::playground
