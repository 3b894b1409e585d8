// What a command from another terminal may do to a node, and the messages of the control socket. Pure.
//
// A connection carries one request ("status", "pause 2") and one response ("ok" and a snapshot, or "error" and a message).
// Requests name nodes, never processes: only the playground sends signals, and only to its own children.
#pragma once
#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "cli/playground/layout.h"

namespace moldau::cli::playground {

enum class NodeState : uint8_t { kStarting, kRunning, kPaused, kStopping, kStopped, kKilled, kFailed };
enum class Verb : uint8_t { kStatus, kStart, kStop, kKill, kPause, kResume };

std::string_view name_of(NodeState state);
std::string_view name_of(Verb verb);
bool has_process(NodeState state);

struct Request {
  Verb verb = Verb::kStatus;
  int node = 0;  // 0 with kStatus
  bool operator==(const Request&) const = default;
};

struct Snapshot {
  struct Node {
    NodeState state = NodeState::kStopped;
    int pid = 0;  // 0 without a process
    bool operator==(const Node&) const = default;
  };
  Ports ports;
  std::array<Node, kNodeCount> nodes;  // those beyond ports.node_count() stay stopped
  std::string console_token = {};      // empty: the console is off

  const Node& node(int id) const { return nodes.at(static_cast<size_t>(id - 1)); }
  bool operator==(const Snapshot&) const = default;
};

std::string encode_request(const Request& request);
std::optional<Request> decode_request(std::string_view text);
std::string encode_response(const Result<Snapshot>& response);
Result<Snapshot> decode_response(std::string_view text);

// false: the node is already in the requested state. An error says why the request is impossible.
Result<bool> needs_action(const Request& request, NodeState state);

enum class Progress : uint8_t {
  kPending,
  kDone,
  kNeedsMajority,  // the node has started, but cannot become ready until another one runs
  kEnded,          // the node's process has ended instead
};
Progress progress_of(const Request& request, const Snapshot& snapshot);

}  // namespace moldau::cli::playground
