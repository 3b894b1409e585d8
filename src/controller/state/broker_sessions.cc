#include "controller/state/broker_sessions.h"

#include <limits>

namespace moldau {

const BrokerSessions::Broker* BrokerSessions::find(BrokerId id) const {
  const auto it = brokers_.find(id);
  return it == brokers_.end() ? nullptr : &it->second;
}

void BrokerSessions::touch(BrokerId id, BrokerEpoch epoch, Instant now) {
  Broker& broker = brokers_[id];
  if (broker.heard) by_contact_.erase({*broker.heard, id});
  broker.heard = now;
  broker.epoch = epoch;
  broker.inherited.reset();
  by_contact_.insert({now, id});
}

void BrokerSessions::inherit(BrokerId id, BrokerEpoch epoch, Instant now) {
  touch(id, epoch, now);
  brokers_[id].inherited = now;
}

bool BrokerSessions::is_silent_since_failover(BrokerId id, Instant now) const {
  const Broker* broker = find(id);
  return broker && broker->inherited && broker->heard && now - *broker->inherited >= timeout_ / 2;
}

bool BrokerSessions::backdate(BrokerId id, Instant silent_since) {
  const auto it = brokers_.find(id);
  if (it == brokers_.end() || !it->second.inherited || !it->second.heard) return false;
  Instant& heard = *it->second.heard;
  const Instant begin = std::max(silent_since, *it->second.inherited - timeout_ / 2);
  if (begin >= heard) return false;
  by_contact_.erase({heard, id});
  heard = begin;
  by_contact_.insert({heard, id});
  return true;
}

void BrokerSessions::forget(BrokerId id) {
  const auto it = brokers_.find(id);
  if (it == brokers_.end()) return;
  if (it->second.heard) by_contact_.erase({*it->second.heard, id});
  brokers_.erase(it);
}

void BrokerSessions::end(BrokerId id) {
  const auto it = brokers_.find(id);
  if (it == brokers_.end() || !it->second.heard) return;
  by_contact_.erase({*it->second.heard, id});
  it->second.heard.reset();
}

bool BrokerSessions::is_valid(BrokerId id, BrokerEpoch epoch, Instant now) const {
  const Broker* broker = find(id);
  return broker && broker->heard && broker->epoch == epoch && *broker->heard + timeout_ >= now;
}

std::optional<BrokerSessions::Expired> BrokerSessions::take_expired(Instant now) {
  if (by_contact_.empty() || by_contact_.begin()->first + timeout_ >= now) return std::nullopt;
  const BrokerId id = by_contact_.begin()->second;
  by_contact_.erase(by_contact_.begin());
  Broker& broker = brokers_[id];
  broker.heard.reset();
  return Expired{id, broker.epoch};
}

std::optional<Instant> BrokerSessions::next_expiry() const {
  if (by_contact_.empty()) return std::nullopt;
  return by_contact_.begin()->first + timeout_ + Duration(1);
}

bool BrokerSessions::suggest_own_fault(const ClusterImage& image, BrokerId self, Instant now,
                                       const std::function<bool(BrokerId)>& is_alive) const {
  int lost = 0, heard_lately = 0;
  bool has_lost_live_one = false;
  for (const auto& [heard, id] : by_contact_) {
    if (id == self || now - heard < timeout_ / 2) {
      ++heard_lately;
    } else if (image.is_active(id) && !brokers_.at(id).inherited) {
      ++lost;
      has_lost_live_one |= is_alive(id);
    }
  }
  return has_lost_live_one || (lost >= 2 && lost > heard_lately);
}

Offset BrokerSessions::lowest_active_offset(const ClusterImage& image,
                                            const std::function<bool(BrokerId)>& ignored) const {
  Offset lowest{std::numeric_limits<int64_t>::max()};
  image.brokers().for_each([&](BrokerId id, const BrokerRegistration& registration) {
    const Broker* broker = find(id);
    if (registration.fenced || (broker && broker->shutdown_offset) || (ignored && ignored(id))) return;
    lowest = std::min(lowest, broker ? broker->offset : Offset(-1));
  });
  return lowest;
}

Offset BrokerSessions::offset_of(BrokerId id) const {
  const Broker* broker = find(id);
  return broker ? broker->offset : Offset(-1);
}

void BrokerSessions::begin_shutdown(BrokerId id, Offset until) {
  Broker& broker = brokers_[id];
  if (!broker.shutdown_offset) broker.shutdown_offset = until;
}

std::optional<Offset> BrokerSessions::shutdown_offset(BrokerId id) const {
  const Broker* broker = find(id);
  return broker ? broker->shutdown_offset : std::nullopt;
}

void BrokerSessions::end_leaving(BrokerId id) {
  if (const auto it = brokers_.find(id); it != brokers_.end()) it->second.leaving = false;
}

bool BrokerSessions::is_leaving(BrokerId id) const {
  const Broker* broker = find(id);
  return broker && broker->leaving;
}

}  // namespace moldau
