#include "controller/state/degraded_brokers.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/backoff.h"
#include "metadata/degraded_deadline.h"

namespace moldau {
namespace {

constexpr Duration kRelapseTime = std::chrono::minutes(15);  // also the longest hold

}  // namespace

bool DegradedBrokers::add(const protocol::BrokerHeartbeatRequest& heartbeat, Instant now, bool leads_alone) {
  const BrokerId id(heartbeat.broker_id);
  const Duration deadline = degraded_deadline();
  Broker& broker = brokers_[id];
  const bool was_degraded = broker.verdict.has_value();
  if (broker.epoch != heartbeat.broker_epoch) broker = {.epoch = heartbeat.broker_epoch};
  if (broker.heard <= now - deadline) broker.steady_since = now;
  broker.heard = latest_heartbeat_ = now;
  broker.silent = heartbeat.silent_leaders;
  broker.reached = heartbeat.reached_leaders;
  if (!broker.verdict) broker.leads_alone = leads_alone;
  broker.stalled_ms = heartbeat.stalled_ms;
  if (heartbeat.stalled_ms > 0) broker.stalled_at = now;
  if (broker.stalled_at < now - 2 * deadline) broker.stalled_at.reset();
  stalls_.add(heartbeat, now);

  std::string cause;
  if (heartbeat.stalled_ms >= to_ms(disk_deadline(heartbeat.stall_holds_requests))) {
    cause = fmt::format("its disk has not responded for {} s", heartbeat.stalled_ms / 1000);
  } else if (was_degraded || latest_verdict_ <= now - 2 * deadline) {
    cause = broken_link(id, now);
  }
  const bool has_other_cause = !cause.empty();
  if (!has_other_cause) cause = slowness(id, now);
  if (!cause.empty() && !was_degraded) {
    latest_verdict_ = now;
    broker.relapses = broker.recovered > now - kRelapseTime ? broker.relapses + 1 : 0;
    broker.has_relapsed = broker.relapses > 0;
  }
  if (!cause.empty()) {
    broker.has_relapsed |= broker.verdict && broker.verdict->is_held;
    broker.verdict =
        Verdict{std::move(cause), broker.verdict ? broker.verdict->since : now, now, !has_other_cause};
  } else if (broker.verdict) {
    review_without_evidence(broker, id, now);
  }
  return was_degraded != broker.verdict.has_value();
}

void DegradedBrokers::review_without_evidence(Broker& broker, BrokerId id, Instant now) {
  Verdict& verdict = *broker.verdict;
  verdict.is_held = true;
  verdict.works_again = !broker.has_relapsed || now - verdict.confirmed >= hold_;
  // It was only the first to report a leader that others cannot reach either.
  const bool was_right = !verdict.is_slow && std::ranges::any_of(broker.silent, [&](const auto& silent) {
    const BrokerId leader(silent.broker_id);
    return find(leader) && std::ranges::count(witnesses_against(leader, now), id.value) > 0;
  });
  const Duration hold = Backoff{hold_, kRelapseTime, 0}.delay(broker.relapses, now);
  // Its load may have made them slow, and would do that to any broker that remains.
  const bool is_overload = verdict.is_slow && stalls_.are_others_as_slow(id);
  if (is_overload) none_slow_until_ = now + hold;
  if (!was_right && !is_overload && now - verdict.confirmed < hold) return;
  broker.verdict.reset();
  broker.recovered = now;
}

std::string DegradedBrokers::slowness(BrokerId id, Instant now) const {
  std::string why = now < none_slow_until_ ? "" : stalls_.why_slow(id);
  return why.empty() || slow_broker() == kNoBroker || slow_broker() == id ? why : "";
}

BrokerId DegradedBrokers::slow_broker() const {
  for (const auto& [id, broker] : brokers_)
    if (broker.verdict && broker.verdict->is_slow && broker.heard > latest_heartbeat_ - degraded_deadline())
      return id;
  return kNoBroker;
}

std::string DegradedBrokers::broken_link(BrokerId id, Instant now) const {
  const Duration deadline = degraded_deadline();
  // Otherwise the reports speak of a crash, or of a pause that is over.
  const auto is_steady = [&](const Broker& b) {
    return b.heard > now - deadline / 2 && b.steady_since <= now - deadline;
  };
  const Broker& broker = brokers_.at(id);
  if (!is_steady(broker) || broker.stalled_at == now) return {};  // a stall has a verdict of its own
  const auto witnesses = witnesses_against(id, now);
  if (witnesses.size() >= 2)
    return fmt::format("brokers {} cannot fetch from it", fmt::join(witnesses, ", "));
  if (!witnesses.empty() && !broker.leads_alone && !is_reached(id, now) &&
      is_reached(BrokerId(witnesses.front()), now))
    return fmt::format("broker {} cannot fetch from it", witnesses.front());
  for (const auto& silent : broker.silent) {
    const auto at = brokers_.find(BrokerId(silent.broker_id));
    if (silent.silent_ms < to_ms(deadline) || at == brokers_.end()) continue;
    const Broker& leader = at->second;
    const auto accusers = witnesses_against(at->first, now);
    const auto agrees = [&](const auto& other) {
      return other.first != id && other.second.heard > now - deadline &&
             (!other.second.verdict || std::ranges::count(accusers, other.first.value) > 0) &&
             other.second.misses(at->first);
    };
    const bool has_more_trouble =
        leader.verdict || leader.stalled_at || leader.silent.size() > broker.silent.size();
    if (!is_steady(leader) || has_more_trouble || std::ranges::any_of(brokers_, agrees)) continue;
    if (is_reached(at->first, now))
      return fmt::format("it cannot fetch from broker {}, although others can", silent.broker_id);
    if (leader.leads_alone)
      return fmt::format("it cannot reach broker {}, whose partitions have no other replica",
                         silent.broker_id);
  }
  return {};
}

bool DegradedBrokers::Broker::misses(BrokerId leader) const {
  return std::ranges::any_of(silent, [&](const auto& each) { return each.broker_id == leader.value; });
}

bool DegradedBrokers::misses(BrokerId follower, BrokerId leader) const {
  const auto at = brokers_.find(follower);
  return at != brokers_.end() && at->second.misses(leader);
}

bool DegradedBrokers::is_missed(BrokerId id) const {
  return std::ranges::any_of(brokers_, [&](const auto& entry) { return entry.second.misses(id); });
}

bool DegradedBrokers::leads_well(BrokerId id) const {
  return !is_slow(id) && !was_stalled(id) && is_reached(id, latest_heartbeat_) &&
         witnesses_against(id, latest_heartbeat_).empty();
}

bool DegradedBrokers::is_reached(BrokerId id, Instant now) const {
  return std::ranges::any_of(brokers_, [&](const auto& entry) {
    const Broker& other = entry.second;
    return other.heard > now - degraded_deadline() / 2 && std::ranges::count(other.reached, id.value) > 0 &&
           !other.misses(id);
  });
}

std::vector<int32_t> DegradedBrokers::witnesses_against(BrokerId id, Instant now) const {
  const Duration deadline = degraded_deadline();
  std::vector<int32_t> witnesses;
  for (const auto& [other, broker] : brokers_) {
    const bool is_credible = broker.heard > now - deadline && !broker.stalled_at && broker.silent.size() == 1;
    if (is_credible && broker.silent.front().broker_id == id.value &&
        broker.silent.front().silent_ms >= to_ms(deadline))
      witnesses.push_back(other.value);
  }
  if (witnesses.size() == 1 && find(BrokerId(witnesses.front()))) return {};
  return witnesses;
}

const DegradedBrokers::Verdict* DegradedBrokers::find(BrokerId id) const {
  const auto at = brokers_.find(id);
  if (at == brokers_.end()) return nullptr;
  const std::optional<Verdict>& verdict = at->second.verdict;
  return verdict ? &*verdict : nullptr;
}

bool DegradedBrokers::is_slow(BrokerId id) const {
  const Verdict* verdict = find(id);
  return verdict && verdict->is_slow;
}

bool DegradedBrokers::is_linked(BrokerId id) const {
  const auto at = brokers_.find(id);
  return at != brokers_.end() && at->second.heard > latest_heartbeat_ - degraded_deadline() &&
         std::ranges::all_of(at->second.silent,
                             [&](const auto& leader) { return find(BrokerId(leader.broker_id)) != nullptr; });
}

bool DegradedBrokers::is_sound(BrokerId id) const {
  return is_linked(id) && !find(id) && !was_stalled(id);
}

bool DegradedBrokers::can_replace(BrokerId id, BrokerId other) const {
  const Verdict* against = find(other);
  if (against && against->is_slow) return is_sound(id);  // that verdict has waited for the others' reports
  if (!is_linked(id) || (against && brokers_.at(id).heard <= against->since)) return false;
  const Duration hung = 3 * degraded_deadline();
  if (!against || brokers_.at(other).stalled_ms < to_ms(hung)) return is_sound(id);
  const Verdict* own = find(id);
  return !own || own->confirmed <= against->confirmed - hung;
}

bool DegradedBrokers::was_stalled(BrokerId id) const {
  const auto at = brokers_.find(id);
  return at != brokers_.end() && at->second.stalled_at.has_value();
}

}  // namespace moldau
