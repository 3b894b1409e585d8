#include "cli/playground/control.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

namespace moldau::cli::playground {
namespace {

constexpr std::string_view kStateNames[] = {"starting", "running", "paused", "stopping",
                                            "stopped",  "killed",  "failed"};
constexpr std::string_view kVerbNames[] = {"status", "start", "stop", "kill", "pause", "resume"};
constexpr std::string_view kErrorPrefix = "error ";

}  // namespace

std::string_view name_of(NodeState state) {
  return kStateNames[static_cast<size_t>(state)];
}

std::string_view name_of(Verb verb) {
  return kVerbNames[static_cast<size_t>(verb)];
}

bool has_process(NodeState state) {
  return state != NodeState::kStopped && state != NodeState::kKilled && state != NodeState::kFailed;
}

std::string encode_request(const Request& request) {
  return request.verb == Verb::kStatus ? "status" : fmt::format("{} {}", name_of(request.verb), request.node);
}

std::optional<Request> decode_request(std::string_view text) {
  if (text == encode_request({})) return Request{};
  for (const Verb verb : {Verb::kStart, Verb::kStop, Verb::kKill, Verb::kPause, Verb::kResume})
    for (int node = 1; node <= kNodeCount; ++node)
      if (text == encode_request({verb, node})) return Request{verb, node};
  return std::nullopt;
}

std::string encode_response(const Result<Snapshot>& response) {
  if (!response) return std::string(kErrorPrefix) + response.error().message;
  std::string text =
      fmt::format("ok {} {} {}", response->ports.bootstrap, response->ports.admin, response->ports.registry);
  for (const Snapshot::Node& node : response->nodes)
    text += fmt::format(" {} {}", name_of(node.state), node.pid);
  text += " console=" + response->console_token;
  for (const NodePorts& node : response->ports.chosen)
    text += fmt::format(" {} {} {} {}", node.broker, node.controller, node.admin, node.registry);
  return text;
}

Result<Snapshot> decode_response(std::string_view text) {
  if (text.starts_with(kErrorPrefix))
    return fail(ErrorCode::kPolicyViolation, std::string(text.substr(kErrorPrefix.size())));
  std::istringstream in{std::string(text)};
  std::string word;
  Snapshot snapshot;
  in >> word >> snapshot.ports.bootstrap >> snapshot.ports.admin >> snapshot.ports.registry;
  bool valid = word == "ok" && check_ports(snapshot.ports).has_value();
  for (Snapshot::Node& node : snapshot.nodes) {
    in >> word >> node.pid;
    const auto* name = std::ranges::find(kStateNames, word);
    valid = valid && in && name != std::end(kStateNames);
    if (valid) node.state = static_cast<NodeState>(name - std::begin(kStateNames));
  }
  if (in >> word && word.starts_with("console=")) snapshot.console_token = word.substr(word.find('=') + 1);
  for (NodePorts node; in >> node.broker >> node.controller >> node.admin >> node.registry;)
    snapshot.ports.chosen.push_back(node);
  if (!valid || snapshot.ports.node_count() > kNodeCount)
    return fail(ErrorCode::kCorruptMessage,
                "the playground's response cannot be read; is it of another release?");
  return snapshot;
}

Result<bool> needs_action(const Request& request, NodeState state) {
  const auto refuse = [&](std::string_view first) {
    return fail(ErrorCode::kPolicyViolation,
                fmt::format("node {0} is {1}; run `moldau playground {2} {0}`", request.node,
                            has_process(state) ? name_of(state) : "not running", first));
  };
  switch (request.verb) {
    case Verb::kStatus: return false;
    case Verb::kStart:
      if (state == NodeState::kPaused) return refuse("resume");
      if (state == NodeState::kStopping) return refuse("kill");
      return !has_process(state);
    case Verb::kStop:
    case Verb::kKill: return has_process(state);
    case Verb::kPause:
    case Verb::kResume:
      if (!has_process(state)) return refuse("start");
      return (state == NodeState::kPaused) == (request.verb == Verb::kResume);
  }
  return false;
}

Progress progress_of(const Request& request, const Snapshot& snapshot) {
  if (request.verb == Verb::kStatus) return Progress::kDone;
  const auto done_if = [](bool done) { return done ? Progress::kDone : Progress::kPending; };
  const NodeState state = snapshot.node(request.node).state;
  if (request.verb == Verb::kStop || request.verb == Verb::kKill) return done_if(!has_process(state));
  if (!has_process(state)) return Progress::kEnded;
  if (request.verb != Verb::kStart)
    return done_if((state == NodeState::kPaused) == (request.verb == Verb::kPause));
  if (state == NodeState::kRunning) return Progress::kDone;
  const auto active = std::ranges::count_if(snapshot.nodes, [](const Snapshot::Node& node) {
    return node.state == NodeState::kStarting || node.state == NodeState::kRunning;
  });
  return active > snapshot.ports.node_count() / 2 ? Progress::kPending : Progress::kNeedsMajority;
}

}  // namespace moldau::cli::playground
