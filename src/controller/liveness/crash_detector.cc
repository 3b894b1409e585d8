#include "controller/liveness/crash_detector.h"

#include <algorithm>

namespace moldau {
namespace {

constexpr int kRefusalsOfACrash = 2;

// Apache Kafka opens its listeners only after it is unfenced, so the first address gets several attempts.
constexpr int kAttemptsAtFirstAddress = 4;
constexpr int kMaxLearningAttempts = 12;
constexpr Duration kFirstLearningDelay = std::chrono::milliseconds(100);
constexpr Duration kMaxLearningDelay = std::chrono::seconds(30);

// A dying process may close its heartbeat connection before its listener, so the second check follows soon.
constexpr Duration kFirstCheckDelay = std::chrono::milliseconds(20);
constexpr Duration kMaxCheckDelay = std::chrono::milliseconds(500);

Duration doubled(Duration first, int attempts, Duration max) {
  return std::min(first * (int64_t{1} << std::clamp(attempts - 1, 0, 16)), max);
}

bool is_loopback(const RegisteredListener& listener) {
  return listener.host == "localhost" || listener.host == "::1" || listener.host.starts_with("127.");
}

// If a broker has other addresses, it may be on another host, and its loopback address would reach some other process here.
std::vector<CrashDetector::Address> candidates_of(const BrokerRegistration& broker,
                                                  const std::string& preferred_listener) {
  const bool only_loopback = std::ranges::all_of(broker.listeners, is_loopback);
  std::vector<CrashDetector::Address> out;
  for (const RegisteredListener& listener : broker.listeners) {
    if (listener.host.empty() || (is_loopback(listener) && !only_loopback)) continue;
    out.insert(listener.name == preferred_listener ? out.begin() : out.end(),
               CrashDetector::Address{listener.host, listener.port});
  }
  return out;
}

bool has_same_listeners(const BrokerRegistration& registered,
                        const protocol::BrokerRegistrationRequest& request) {
  return registered.listeners.size() == request.listeners.size() &&
         std::ranges::all_of(request.listeners, [&](const auto& requested) {
           const RegisteredListener* known = registered.listener(requested.name);
           return known && known->host == requested.host && known->port == requested.port;
         });
}

}  // namespace

CrashDetector::Broker* CrashDetector::entry(BrokerId id, BrokerEpoch epoch) {
  if (id == options_.self) return nullptr;
  if (const auto it = brokers_.find(id); it != brokers_.end()) {
    if (it->second.epoch == epoch) return &it->second;
    if (it->second.epoch > epoch) return nullptr;  // heartbeats run ahead of the committed image
    erase(id);
  }
  Broker& broker = brokers_[id];
  broker.epoch = epoch;
  return &broker;
}

void CrashDetector::erase(BrokerId id) {
  const auto it = brokers_.find(id);
  if (it == brokers_.end()) return;
  cancel_probes(id, it->second);
  forget_connection(id, it->second);
  brokers_.erase(it);
}

void CrashDetector::forget_connection(BrokerId id, const Broker& broker) {
  if (!broker.connection) return;
  const auto it = by_connection_.find(*broker.connection);
  if (it != by_connection_.end() && it->second == id) by_connection_.erase(it);
}

void CrashDetector::cancel_probes(BrokerId id, Broker& broker) {
  if (broker.due) queue(kind_for(broker)).due.erase({*broker.due, id});
  broker.due.reset();
  broker.awaited_probe = 0;
  broker.attempts = broker.refusals = 0;
}

void CrashDetector::schedule(BrokerId id, Broker& broker, Instant when) {
  broker.due = when;
  queue(kind_for(broker)).due.emplace(when, id);
}

void CrashDetector::restart_probes(BrokerId id, Broker& broker, Instant now) {
  cancel_probes(id, broker);
  if (broker.candidates.empty() || broker.disproved) return;
  if (!broker.trusted)
    schedule(id, broker, now);
  else if (broker.suspect_from)
    schedule(id, broker, std::max(now, *broker.suspect_from));
}

void CrashDetector::clear_suspicion(BrokerId id, Broker& broker) {
  broker.suspect_from.reset();
  if (broker.trusted) cancel_probes(id, broker);
}

void CrashDetector::on_broker(BrokerId id, const BrokerRegistration* registration, Instant now) {
  if (!registration) return erase(id);
  Broker* broker = entry(id, registration->epoch);
  if (!broker) return;
  std::vector<Address> candidates;
  if (!registration->fenced) candidates = candidates_of(*registration, options_.preferred_listener);
  if (candidates == broker->candidates) return;
  cancel_probes(id, *broker);
  if (!candidates.empty() && !broker->candidates.empty()) broker->trusted.reset();  // its listeners changed
  broker->candidates = std::move(candidates);
  restart_probes(id, *broker, now);
}

void CrashDetector::on_leader_change(BrokerId leader) {
  if (leader != kNoBroker && leader != options_.self) previous_leader_ = leader;
  by_connection_.clear();
  for (auto& [id, broker] : brokers_) {
    broker.connection.reset();
    clear_suspicion(id, broker);
  }
}

// K2. If all brokers were suspects at once, one new firewall rule could fence them all at a failover.
void CrashDetector::on_activated(Instant now) {
  for (auto& [id, broker] : brokers_) {
    broker.suspect_from = id == previous_leader_ ? now : now + options_.session_timeout / 2;
    restart_probes(id, broker, now);
  }
  previous_leader_ = kNoBroker;
}

bool CrashDetector::on_heartbeat(BrokerId id, BrokerEpoch epoch, const Address& from) {
  Broker* broker = entry(id, epoch);
  if (!broker) return false;
  forget_connection(id, *broker);
  broker->connection = from;
  by_connection_[from] = id;
  clear_suspicion(id, *broker);
  const bool was_reported = std::exchange(broker->reported, false);
  if (was_reported) broker->disproved = true;
  return was_reported;
}

void CrashDetector::on_connection_closed(const Address& from, Instant now) {
  const auto it = by_connection_.find(from);
  if (it == by_connection_.end()) return;
  const BrokerId id = it->second;
  by_connection_.erase(it);
  Broker& broker = brokers_.at(id);
  broker.suspect_from = now;
  if (broker.trusted) restart_probes(id, broker, now);
}

// A process that restarts within milliseconds accepts the probes that were meant for its predecessor.
bool CrashDetector::on_registration_request(const BrokerRegistration& registered,
                                            const protocol::BrokerRegistrationRequest& request,
                                            const Address& from, Instant now) {
  const auto it = brokers_.find(registered.id);
  if (it == brokers_.end() || it->second.epoch != registered.epoch) return false;
  Broker& broker = it->second;
  if (!broker.trusted || broker.disproved || !broker.suspect_from || now < *broker.suspect_from) return false;
  const bool stopped_cleanly = request.previous_broker_epoch == registered.epoch.value;
  if (request.incarnation_id == registered.incarnation || stopped_cleanly) return false;
  if (from.host != broker.connection.value_or(*broker.trusted).host || registered.log_dirs.empty() ||
      !std::ranges::is_permutation(registered.log_dirs, request.log_dirs) ||
      !has_same_listeners(registered, request))
    return false;
  clear_suspicion(registered.id, broker);
  broker.reported = true;
  return true;
}

std::vector<CrashDetector::Probe> CrashDetector::take_due_probes(Instant now) {
  std::vector<Probe> probes;
  for (Queue& waiting : queues_) {
    while (waiting.in_flight < kMaxProbes && !waiting.due.empty() && waiting.due.begin()->first <= now) {
      const BrokerId id = waiting.due.begin()->second;
      waiting.due.erase(waiting.due.begin());
      ++waiting.in_flight;
      Broker& broker = brokers_.at(id);
      broker.due.reset();
      broker.awaited_probe = ++probes_started_;
      const auto turn = static_cast<size_t>(std::max(++broker.attempts - kAttemptsAtFirstAddress, 0));
      probes.push_back({broker.awaited_probe, kind_for(broker), id,
                        broker.trusted.value_or(broker.candidates[turn % broker.candidates.size()])});
    }
  }
  return probes;
}

std::optional<BrokerEpoch> CrashDetector::on_probe_result(const Probe& probe, const ProbeResult& result,
                                                          Instant now) {
  --queue(probe.kind).in_flight;
  const BrokerId id = probe.broker;
  const auto it = brokers_.find(id);
  if (it == brokers_.end() || it->second.awaited_probe != probe.number) return std::nullopt;
  Broker& broker = it->second;
  broker.awaited_probe = 0;
  if (probe.kind == Kind::kLearn) {
    broker.trusted = result.accepted_by;
    if (broker.trusted)
      restart_probes(id, broker, now);
    else if (broker.attempts < kMaxLearningAttempts)
      schedule(id, broker, now + doubled(kFirstLearningDelay, broker.attempts, kMaxLearningDelay));
    return std::nullopt;
  }
  broker.refusals = result.refused ? broker.refusals + 1 : 0;
  if (broker.refusals < kRefusalsOfACrash) {
    schedule(id, broker,
             result.refused ? now : now + doubled(kFirstCheckDelay, broker.attempts, kMaxCheckDelay));
    return std::nullopt;
  }
  clear_suspicion(id, broker);
  broker.reported = true;
  return broker.epoch;
}

std::optional<Instant> CrashDetector::next_probe_time() const {
  std::optional<Instant> next;
  for (const Queue& waiting : queues_) {
    if (waiting.in_flight >= kMaxProbes || waiting.due.empty()) continue;
    next = std::min(next.value_or(Instant::max()), waiting.due.begin()->first);
  }
  return next;
}

}  // namespace moldau
