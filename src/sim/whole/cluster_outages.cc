// ClusterFaults: outages of all brokers, and lost disks.
#include "protocol/messages/assign_replicas_to_dirs.h"
#include "sim/cluster/fault_limits.h"
#include "sim/whole/cluster_faults.h"

namespace moldau::sim {

// One after the other, so that the controller may shrink the ISRs in between. The last one may only be paused until it
// is fenced: it then returns as the one clean replica of all its partitions.
void ClusterFaults::kill_all_brokers(Node& /*node*/) {
  std::vector<Node*> brokers;
  for (Node& node : c_.nodes())
    if (node.is_broker) brokers.insert(brokers.begin() + dice_.between(0, std::ssize(brokers)), &node);
  if (std::ranges::any_of(brokers, [&](const Node* node) { return c_.world().now() < node->down_until; }))
    return;
  c_.rare().met("fault: all brokers are killed");
  const int64_t max_gap_ms = dice_.chance(25) ? 0 : dice_.between(50, 900);
  Duration at{};
  const Node* paused = dice_.chance(40) ? brokers.back() : nullptr;
  has_struck_last_ = dice_.chance(30);
  for (Node* node : brokers) {
    at += from_ms(dice_.between(0, max_gap_ms));
    c_.world().after(at, [this, node, paused] {
      if (on_ && node == paused) return pause_for(*node, from_ms(dice_.between(3000, 6000)));
      if (on_ && node->running()) c_.crash(*node, Crash::kProcessKill);
    });
  }
  at += from_ms(1);
  for (Node* node : brokers) node->down_until = c_.world().now() + at;
  c_.world().after(at, [this] { end_outage(); });
}

void ClusterFaults::end_outage() {
  const size_t count = c_.nodes().size(), first = dice_.below(count);
  const bool remounts = dice_.chance(50);
  for (size_t i = 0; i < count; ++i) {
    Node& node = c_.nodes()[(first + i) % count];
    if (!node.is_broker || node.running()) continue;
    if (dice_.chance(30) && may_lose_disk(c_, node))
      replace_disk(node);
    else if (dice_.chance(70) && may_lose_power(c_, node))
      c_.crash(node, Crash::kPowerLoss);
    else if (remounts)
      node.machine->disk().remount();
    start_later(node);
  }
}

void ClusterFaults::wipe_disk(Node& node) {
  if (!may_lose_disk(c_, node)) return;
  replace_disk(node);
  start_later(node);
}

void ClusterFaults::replace_disk(Node& node) {
  c_.rare().met("fault: a disk is wiped");
  c_.wipe(node);
  if (dice_.chance(70))
    delay_responses_to(node, protocol::AssignReplicasToDirsRequest::kApiKey, std::chrono::seconds(15));
}

// The broker fetches, and the controller refuses it in every ISR. Other brokers drop out once, and must get back in without it.
void ClusterFaults::withhold_directory_report(Node& node) {
  lasting_ = "cannot report its new disk";
  c_.rare().met("lasting: " + lasting_);
  withholds_reports_ = true;
  c_.world().network().stall(
      c_.world().now() + std::chrono::seconds(45),
      [this, host = node.machine->host()](int from, const io::Endpoint& to, std::string_view written) {
        return withholds_reports_ && from == host &&
               is_controller_request(protocol::AssignReplicasToDirsRequest::kApiKey, to, written);
      });
  c_.wipe(node);
  c_.start(node);
  for (Node& other : c_.nodes())
    if (other.is_broker && &other != &node && dice_.chance(75))
      pause_for(other, from_ms(dice_.between(3000, 4500)));
}

}  // namespace moldau::sim
