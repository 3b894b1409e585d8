#include "sim/whole/cluster_faults.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocol/messages/alter_partition.h"
#include "protocol/messages/broker_heartbeat.h"
#include "protocol/messages/broker_registration.h"
#include "protocol/messages/fetch.h"
#include "sim/cluster/fault_limits.h"
#include "sim/whole/half_dead_node.h"
#include "sim/whole/slow_node.h"
#include "sim/whole/stalled_disks.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

using ms = std::chrono::milliseconds;

}  // namespace

bool is_request(protocol::ApiKey key, std::string_view written) {
  // The API's key follows the frame's size.
  return written.size() >= 6 && written[4] == 0 && written[5] == static_cast<char>(key);
}

bool is_controller_request(protocol::ApiKey key, const io::Endpoint& to, std::string_view written) {
  return to.port == 9093 && is_request(key, written);
}

// What takes the same few faults again and again hardly ever comes of an even mixture.
void ClusterFaults::choose_faults() {
  const ClusterPlan& plan = c_.plan();
  const std::pair<Fault, size_t> weights[] = {
      {&ClusterFaults::kill, 6},
      {&ClusterFaults::lose_power, plan.peril == DiskPeril::kNone ? 0 : 6},
      {&ClusterFaults::kill_all_brokers, plan.loses_disks()    ? 12
                                         : is_lossy(c_.plan()) ? 0
                                                               : 3},
      {&ClusterFaults::wipe_disk, plan.loses_disks() ? 6 : 0},
      {&ClusterFaults::crash_at_disk_call, 2},
      {&ClusterFaults::pause, 2},
      {&ClusterFaults::keep_stalling, 2},
      {&ClusterFaults::stop_cleanly, 2},
      {&ClusterFaults::fail_sync, 1},
      {&ClusterFaults::fail_writes, 1},
      {&ClusterFaults::fill_disk, plan.disk_full ? 6 : 0},
      {&ClusterFaults::stall_disk, plan.disk_stalls ? 3 : 0},
      {&ClusterFaults::use_up_descriptors, 1},
      {&ClusterFaults::cut, 6},
      {&ClusterFaults::isolate, 2},
      {&ClusterFaults::clog, 2},
      {&ClusterFaults::swizzle, 2},
      {&ClusterFaults::drop_connections, 2},
      {&ClusterFaults::break_name, plan.name_faults ? 4 : 0},
      {&ClusterFaults::delay_responses, 1},
      {&ClusterFaults::slow_down, 2},
      {&ClusterFaults::outlive_isr_change, 2},
      {&ClusterFaults::hang_works, 3},
      {&ClusterFaults::jump_clock, plan.clock_faults ? 2 : 0},
  };
  const auto percent = static_cast<uint64_t>(dice_.between(30, 100));
  while (faults_.empty())
    for (const auto& [fault, weight] : weights)
      if (dice_.chance(percent)) faults_.insert(faults_.end(), weight, fault);
  if (dice_.chance(40))
    for (uint64_t n = 2 + dice_.below(2); n > 0; --n)
      favourites_.push_back(faults_[dice_.below(faults_.size())]);
}

void ClusterFaults::start() {
  on_ = true;
  choose_faults();
  next();
}

void ClusterFaults::next() {
  c_.world().after(c_.plan().between_faults / 2 +
                       ms(dice_.below(static_cast<uint64_t>(c_.plan().between_faults / 1ms) + 1)),
                   [this] {
                     if (!on_ || has_struck_last_) return;
                     strike();
                     next();
                   });
}

void ClusterFaults::stop() {
  on_ = withholds_reports_ = false;
  if (Node* hung = std::exchange(hung_, nullptr)) {
    if (hung->running()) c_.crash(*hung, Crash::kProcessKill);
    hung->stands_still_until = c_.world().now();
  }
  c_.world().network().heal_all();
  for (Node& node : c_.nodes()) {
    for (int other = 0; other < static_cast<int>(c_.world().nodes()); ++other)
      if (other != node.machine->host()) {
        c_.world().network().set_latency(node.machine->host(), other, 200us);
        c_.world().network().set_latency(other, node.machine->host(), 200us);
      }
    node.machine->speed() = {};
    c_.world().network().set_name_fault(node.machine->host(), {});
    c_.world().crash_at_disk_call(*node.machine, 0, Crash::kProcessKill);  // none any more
    node.machine->disk().set_capacity(int64_t{1} << 40);
    node.ill = false;
    c_.ill(node, 1ms);
  }
}

ClusterFaults::Node& ClusterFaults::any() {
  return c_.nodes()[dice_.below(c_.nodes().size())];
}

void ClusterFaults::strike() {
  Node& node = any();
  // One that lost power counts as in sync until the controller knows better: until then nobody else may fall out.
  if (c_.plan().peril == DiskPeril::kOneAtATime && !c_.invariants().all_recovered())
    return drop_connections(node);
  const std::vector<Fault>& faults = !favourites_.empty() && dice_.chance(80) ? favourites_ : faults_;
  (this->*faults[dice_.below(faults.size())])(node);
}

// ---- processes

void ClusterFaults::start_later(Node& node) {
  c_.world().after(ms(dice_.below(dice_.chance(70) ? 500 : 5000)), [this, &node] { c_.start(node); });
}

void ClusterFaults::kill(Node& node) {
  if (!node.running()) return;
  if (!may_die(c_)) return;
  c_.rare().met("fault: process kill");
  if (!node.process().is_running()) c_.rare().met("fault: crash while starting");
  c_.crash(node, Crash::kProcessKill);
  if (dice_.chance(40)) node.machine->disk().remount();
  start_later(node);
}

void ClusterFaults::lose_power(Node& node) {
  if (!node.running() || !may_lose_power(c_, node)) return;
  c_.rare().met("fault: power loss");
  if (!node.process().is_running()) c_.rare().met("fault: crash while starting");
  c_.crash(node, Crash::kPowerLoss);
  start_later(node);
}

void ClusterFaults::crash_at_disk_call(Node& node) {
  if (!node.running() || is_lossy(c_.plan())) return;
  c_.rare().met("fault: crash at a disk call");
  const bool power = c_.plan().peril == DiskPeril::kFlushed && may_lose_power(c_, node) && dice_.chance(50);
  node.has_crashed = true;
  c_.world().crash_at_disk_call(*node.machine, dice_.between(1, 150),
                                power ? Crash::kPowerLoss : Crash::kProcessKill);
  start_later(node);
}

void ClusterFaults::pause(Node& node) {
  pause_for(node, ms(dice_.below(4000)));
}

void ClusterFaults::pause_for(Node& node, Duration how_long) {
  if (!node.running()) return;
  c_.rare().met("fault: pause");
  c_.ill(node, how_long + 50ms);
  c_.stands_still(node, how_long);
  c_.world().pause(*node.machine, how_long);
}

void ClusterFaults::keep_stalling(Node& node) {
  const bool of_disk = c_.plan().disk_stalls && node.is_broker && dice_.chance(50);
  c_.rare().met(of_disk ? "fault: a slow disk" : "fault: repeated pauses");
  stall_repeatedly(c_, node,
                   {ms(dice_.between(250, 800)), ms(dice_.between(50, 600)),
                    static_cast<int>(dice_.between(4, 14)), of_disk},
                   [this] { return on_; });
}

void ClusterFaults::stop_cleanly(Node& node) {
  if (!node.running() || !node.process().is_running()) return;
  if (!may_die(c_)) return;
  c_.rare().met("fault: clean stop");
  c_.ill(node, 10s);
  node.machine->post([machine = node.machine] { machine->process<NodeProcess>().stop(); });
  const uint64_t incarnation = node.machine->runtime().incarnation();
  // It may take long, or for ever while nobody leads: then it is killed.
  const auto look = [this, &node, incarnation](const auto& self, int left) -> void {
    c_.world().after(500ms, [this, &node, incarnation, self, left] {
      if (!node.running() || node.machine->runtime().incarnation() != incarnation) return;
      if (!node.process().has_stopped() && left > 0) return self(self, left - 1);
      if (node.process().has_stopped()) c_.rare().met("a node stopped cleanly");
      c_.crash(node, Crash::kProcessKill);
      start_later(node);
    });
  };
  look(look, 8);
}

// ---- disks

void ClusterFaults::fail_sync(Node& node) {
  if (!node.running() || c_.plan().peril != DiskPeril::kFlushed || !may_lose_power(c_, node)) return;
  c_.rare().met("fault: a sync fails");
  node.may_give_up = true;
  c_.ill(node, 8s);
  node.machine->disk().inject({.call = DiskCall::kSync, .path_part = ".log"});
  // After a kill the page cache still shows what the disk has lost; the power goes when more has been acknowledged.
  const Crash first = dice_.chance(50) ? Crash::kProcessKill : Crash::kPowerLoss;
  c_.world().after(ms(dice_.below(2000)), [this, &node, first] {
    if (node.running()) {
      c_.crash(node, first);
      start_later(node);
    }
    if (first == Crash::kPowerLoss) return;
    c_.world().after(ms(3000 + dice_.below(2000)), [this, &node] {
      if (!on_ || !node.running()) return;
      c_.rare().met("fault: a failed sync, a kill, then a power loss");
      lose_power(node);
    });
  });
}

void ClusterFaults::fail_writes(Node& node) {
  if (!node.running() || c_.plan().peril != DiskPeril::kFlushed || !may_lose_power(c_, node)) return;
  c_.rare().met("fault: a write fails");
  node.must_lose_power = node.may_give_up = true;
  c_.ill(node, 4s);
  node.machine->disk().inject({.call = DiskCall::kWrite, .times = dice_.chance(50) ? 1 : kSticky});
  c_.world().after(ms(dice_.below(1500)), [this, &node] {
    if (node.running() && node.must_lose_power) {
      c_.crash(node, Crash::kPowerLoss);
      start_later(node);
    }
  });
}

void ClusterFaults::fill_disk(Node& node) {
  if (!node.running() || !c_.plan().disk_full || is_lossy(c_.plan())) return;
  c_.rare().met("fault: a disk is full");
  const Duration how_long = ms(200 + dice_.below(2500));
  c_.ill(node, how_long + 2s);
  SimFileSystem& disk = node.machine->disk();
  disk.set_capacity(disk.used_bytes() + static_cast<int64_t>(dice_.chance(70) ? 0 : dice_.below(20'000)));
  c_.world().after(how_long, [&node] { node.machine->disk().set_capacity(int64_t{1} << 40); });
}

void ClusterFaults::stall_disk(Node& node) {
  if (!node.running() || !node.is_broker) return;
  c_.rare().met("fault: a data disk stalls");
  const Duration how_long = ms(200 + dice_.below(5000));
  stall_data_disk(c_, node, how_long, dice_.chance(40));
}

// No node may give up, and no directory may go offline.
void ClusterFaults::use_up_descriptors(Node& node) {
  if (!node.running() || !node.process().is_running() || is_lossy(c_.plan())) return;
  c_.rare().met("fault: no file descriptors");
  const Duration how_long = ms(200 + dice_.below(2500));
  c_.ill(node, how_long + 3s);
  node.machine->disk().set_out_of_descriptors("");
  c_.world().after(how_long, [&node] { node.machine->disk().set_out_of_descriptors(std::nullopt); });
}

// ---- the network

int ClusterFaults::other_host(Node& node) {
  int other = node.machine->host();
  while (other == node.machine->host()) {
    const uint64_t number = dice_.below(c_.nodes().size() + 1);
    other = number == c_.nodes().size() ? c_.client().host() : c_.nodes()[number].machine->host();
  }
  return other;
}

void ClusterFaults::heal_later(int from, int to) {
  c_.world().after(ms(dice_.below(dice_.chance(60) ? 1500 : 6000)),
                   [this, from, to] { c_.world().network().heal(from, to); });
}

void ClusterFaults::cut(Node& node) {
  const int other = other_host(node);
  c_.rare().met("fault: a one-way cut");
  c_.ill(node, 30s);  // nobody counts on it before the cuts are healed
  const bool from = dice_.chance(50);
  const int a = from ? node.machine->host() : other, b = from ? other : node.machine->host();
  c_.world().network().cut(a, b);
  heal_later(a, b);
  if (dice_.chance(30)) {
    c_.world().network().cut(b, a);
    heal_later(b, a);
  }
}

void ClusterFaults::isolate(Node& node) {
  c_.rare().met("fault: a node is isolated");
  c_.ill(node, 30s);
  for (int other = 0; other < static_cast<int>(c_.world().nodes()); ++other) {
    if (other == node.machine->host()) continue;
    c_.world().network().cut_both(node.machine->host(), other);
  }
  c_.world().after(ms(dice_.below(5000)), [this, &node] {
    for (int other = 0; other < static_cast<int>(c_.world().nodes()); ++other) {
      if (other == node.machine->host()) continue;
      c_.world().network().heal(node.machine->host(), other);
      c_.world().network().heal(other, node.machine->host());
    }
  });
}

void ClusterFaults::clog(Node& node) {
  c_.rare().met("fault: a clogged link");
  const int other = other_host(node);
  const Duration how_long = ms(dice_.below(3000));
  c_.ill(node, how_long + 1s);
  c_.world().network().clog(node.machine->host(), other, how_long);
}

// Links clog one by one and are freed in another order.
void ClusterFaults::swizzle(Node& /*node*/) {
  c_.rare().met("fault: swizzle-clog");
  for (Node& node : c_.nodes()) {
    if (dice_.chance(40)) continue;
    const int other = other_host(node);
    const Duration from = ms(dice_.below(1000)), how_long = ms(200 + dice_.below(2000));
    c_.ill(node, from + how_long + 1s);
    c_.world().after(from, [this, &node, other, how_long] {
      c_.world().network().clog(node.machine->host(), other, how_long);
      c_.world().network().clog(other, node.machine->host(), how_long);
    });
  }
}

void ClusterFaults::drop_connections(Node& node) {
  c_.rare().met("fault: dropped connections");
  c_.ill(node, 1ms);
  c_.world().network().drop_connections(node.machine->host(), other_host(node));
}

// Lookups of the node's name are slow, time out or find nothing. Only new connections notice that.
void ClusterFaults::break_name(Node& node) {
  const Duration how_long = ms(500 + dice_.below(4000));
  SimNetwork::NameFault fault{c_.world().now() + how_long, ms(dice_.below(5000))};
  if (dice_.chance(50))
    fault.error = dice_.chance(50) ? io::IoError::Kind::kFailed : io::IoError::Kind::kNotFound;
  c_.rare().met(fault.error ? "fault: a dead name" : "fault: a slow name");
  c_.ill(node, how_long + fault.delay);
  c_.world().network().set_name_fault(node.machine->host(), fault);
  for (Node& other : c_.nodes())
    if (&other != &node && dice_.chance(70))
      c_.world().network().drop_connections(node.machine->host(), other.machine->host());
}

void ClusterFaults::delay_responses(Node& node) {
  constexpr std::array kKeys{protocol::AlterPartitionRequest::kApiKey,
                             protocol::BrokerHeartbeatRequest::kApiKey,
                             protocol::BrokerRegistrationRequest::kApiKey, protocol::FetchRequest::kApiKey};
  const Duration how_long = ms(1000 + dice_.below(4000));
  c_.ill(node, how_long + 2s);
  delay_responses_to(node, kKeys.at(dice_.below(kKeys.size())), how_long);
}

// The node may see a request's effect in the metadata, and later changes too, before it gets the response.
void ClusterFaults::delay_responses_to(Node& node, protocol::ApiKey key, Duration how_long) {
  c_.rare().met("fault: slow responses of the controller");
  c_.world().network().delay_responses(
      c_.world().now() + how_long, ms(100 + dice_.below(1300)),
      [host = node.machine->host(), key](int from, const io::Endpoint& to, std::string_view written) {
        return from == host && is_controller_request(key, to, written);
      });
}

// KIP-903: while a leader's wish to take a broker into its ISR is on its way, that broker comes back as another one, which may
// have less, and doesn't get to fetch.
void ClusterFaults::outlive_isr_change(Node& node) {
  if (!node.is_broker || !node.running() || !may_die(c_)) return;
  constexpr Duration kUnderWay = 7s, kSecondEnd = 3300ms;  // a session lasts 2 s
  const Instant until = c_.world().now() + kUnderWay;
  const Crash how = may_lose_power(c_, node) ? Crash::kPowerLoss : Crash::kProcessKill;
  for (Node& each : c_.nodes()) c_.ill(each, kUnderWay + 1s);
  c_.world().network().stall(until, [](int, const io::Endpoint& to, std::string_view written) {
    return is_controller_request(protocol::AlterPartitionRequest::kApiKey, to, written);
  });
  c_.crash(node, how);
  c_.start(node);
  c_.world().after(kSecondEnd, [this, &node, how, until] {
    if (!on_ || !node.running() || (!c_.invariants().is_recovering(node.id) && !may_die(c_))) return;
    c_.rare().met("fault: a change of an ISR outlives its broker");
    c_.crash(node, c_.plan().loses_disks() && !may_lose_power(c_, node) ? Crash::kProcessKill : how);
    c_.world().network().stall(
        until + 100ms, [host = node.machine->host()](int from, const io::Endpoint& to, std::string_view) {
          return from == host && to.port == 9092;
        });
    c_.start(node);
  });
}

void ClusterFaults::slow_down(Node& node) {
  c_.rare().met("fault: a slow node");
  const int other = other_host(node);
  const Duration how_long = ms(500 + dice_.below(4000));
  c_.ill(node, how_long + 5s);  // one work in 64 takes up to 256 times as long
  if (dice_.chance(50)) {
    c_.world().network().set_latency(node.machine->host(), other, ms(1 + dice_.below(60)));
    c_.world().after(how_long, [this, &node, other] {
      c_.world().network().set_latency(node.machine->host(), other, 200us);
    });
  } else {
    node.machine->speed().blocking = ms(2 + dice_.below(15));
    c_.world().after(how_long, [&node] { node.machine->speed() = {}; });
  }
}

// Some works of the pool come back seconds later, to a node that may have lost its leaderships meanwhile, or has them again.
void ClusterFaults::hang_works(Node& node) {
  c_.rare().met("fault: works of the pool hang");
  const Duration how_long = ms(1000 + dice_.below(4500));
  c_.ill(node, how_long + 5s);
  node.machine->speed().hanging_percent = static_cast<int>(dice_.between(5, 60));
  node.machine->speed().hanging_until = c_.world().now() + how_long;
  c_.world().after(ms(dice_.below(1000)), [&node] { node.machine->speed().hanging_percent = 0; });
}

void ClusterFaults::jump_clock(Node& node) {
  if (!c_.plan().clock_faults) return;
  c_.rare().met("fault: the wall clock jumps");
  node.machine->jump_wall_clock(dice_.between(-300'000, 300'000));
}

// ---- for good

void ClusterFaults::leave_half_dead(Node& node) {
  for (Node& each : c_.nodes()) each.ill = true;  // any leader may wait for it at first
  if (node.running() && (dice_.chance(40) || !can_spare_any_broker(c_))) {
    hung_ = &node;
    hang_disk(c_, node);
    lasting_ = "has a hung disk, node " + std::to_string(node.id) + ",";
  } else {
    lasting_ = "lacks the links" + cut_some_links(c_, node);
  }
  c_.rare().met(hung_ ? "lasting: a hung disk" : "lasting: some links");
}

void ClusterFaults::break_for_good(const std::set<int>& core) {
  std::vector<Node*> others;
  for (Node& node : c_.nodes())
    if (!core.contains(node.id)) others.push_back(&node);
  if (others.empty()) {
    lasting_ = "nothing";
    return;
  }
  if (c_.plan().half_dead) return leave_half_dead(*others[dice_.below(others.size())]);
  for (Node* node : others) node->ill = true;
  if (may_lose_disk(c_, *others.back()) && c_.is_settled() && dice_.chance(c_.plan().quorum_acks ? 70 : 20))
    return withhold_directory_report(*others.back());
  Node& node = *others[dice_.below(others.size())];
  const int host = node.machine->host();
  const int client = c_.client().host();
  // All others, those outside the core too: a leader that only the active controller can talk to stays one, in Kafka as here.
  std::vector<int> cores, rest;
  for (Node& each : c_.nodes()) {
    if (core.contains(each.id)) cores.push_back(each.machine->host());
    if (&each != &node) rest.push_back(each.machine->host());
  }
  SimNetwork& network = c_.world().network();
  // Whoever is cut off from one of the core only may be the active controller, and the one that it can't reach then isn't
  // counted on by anybody: the others must have all.
  // A leader that hears nobody takes its followers out of its ISR before it is fenced, and nobody else is left to lead, in
  // Kafka as here; but for eligible leader replicas (KIP-966).
  const bool deaf_may_lead = c_.plan().eligible_leaders && c_.plan().min_isr > 1;
  auto kind = dice_.below(deaf_may_lead && c_.is_settled() && can_spare_any_broker(c_) ? 6 : 4);
  if (kind == 2 && !deaf_may_lead) kind = 1;
  switch (kind) {
    case 0:
      lasting_ = "dead";
      if (dice_.chance(50)) network.set_name_fault(host, {Instant::max(), 10s, io::IoError::Kind::kFailed});
      if (node.running()) c_.crash(node, Crash::kProcessKill);
      break;
    case 1:
      lasting_ = "isolated";
      for (int other : rest) network.cut_both(host, other);
      network.cut_both(host, client);
      break;
    case 2:
      lasting_ = "hears nobody";
      for (int other : rest) network.cut(other, host);
      network.cut(client, host);
      break;
    case 3:
      lasting_ = "is heard by nobody";
      for (int other : rest) network.cut(host, other);
      network.cut(host, client);
      break;
    default: {
      separates_live_nodes_ = true;
      const bool deaf = dice_.chance(50);
      lasting_ = deaf ? "doesn't hear one" : "isn't heard by one";
      const int other = cores[dice_.below(cores.size())];
      deaf ? network.cut(other, host) : network.cut(host, other);
      for (Node& each : c_.nodes())
        if (each.machine->host() == other) each.ill = true;
    }
  }
  c_.rare().met("lasting: " + lasting_);
}

}  // namespace moldau::sim
