#include "controller/state/degraded_brokers.h"

#include <fmt/format.h>

#include <algorithm>

#include "metadata/degraded_deadline.h"

namespace moldau {

bool DegradedBrokers::add(const protocol::BrokerHeartbeatRequest& heartbeat, Instant now) {
  const BrokerId id(heartbeat.broker_id);
  const Duration deadline = degraded_deadline();
  Broker& broker = brokers_[id];
  const bool was_degraded = broker.verdict.has_value();
  if (broker.epoch != heartbeat.broker_epoch) broker = {.epoch = heartbeat.broker_epoch};
  if (broker.heard <= now - deadline) broker.steady_since = now;
  broker.heard = latest_heartbeat_ = now;
  broker.silent = heartbeat.silent_leaders;
  if (heartbeat.stalled_ms > 0) broker.stalled_at = now;
  if (broker.stalled_at < now - 2 * deadline) broker.stalled_at.reset();

  std::string cause;
  if (heartbeat.stalled_ms >= to_ms(deadline)) {
    cause = fmt::format("its disk has not responded for {} s", heartbeat.stalled_ms / 1000);
  } else if (now - broker.steady_since >=
             deadline) {  // otherwise the witnesses speak of a pause that is over
    if (const auto witnesses = witnesses_against(id, now); witnesses.size() >= 2)
      cause = fmt::format("brokers {} cannot fetch from it", fmt::join(witnesses, ", "));
  }
  if (!cause.empty())
    broker.verdict = Verdict{std::move(cause), broker.verdict ? broker.verdict->since : now, now};
  else if (broker.verdict && now - broker.verdict->confirmed >= hold_)
    broker.verdict.reset();
  else if (broker.verdict)
    broker.verdict->is_held = true;
  return was_degraded != broker.verdict.has_value();
}

std::vector<int32_t> DegradedBrokers::witnesses_against(BrokerId id, Instant now) const {
  const Duration deadline = degraded_deadline();
  std::vector<int32_t> witnesses;
  for (const auto& [other, broker] : brokers_) {
    const bool is_credible =
        broker.heard > now - deadline && !broker.stalled_at && !broker.verdict && broker.silent.size() == 1;
    if (is_credible && broker.silent.front().broker_id == id.value &&
        broker.silent.front().silent_ms >= to_ms(deadline))
      witnesses.push_back(other.value);
  }
  return witnesses;
}

const DegradedBrokers::Verdict* DegradedBrokers::find(BrokerId id) const {
  const auto at = brokers_.find(id);
  if (at == brokers_.end()) return nullptr;
  const std::optional<Verdict>& verdict = at->second.verdict;
  return verdict ? &*verdict : nullptr;
}

bool DegradedBrokers::is_sound(BrokerId id, Instant since) const {
  const auto at = brokers_.find(id);
  if (at == brokers_.end() || at->second.heard <= std::max(since, latest_heartbeat_ - degraded_deadline()))
    return false;
  const Broker& broker = at->second;
  return !broker.verdict && !broker.stalled_at && std::ranges::all_of(broker.silent, [&](const auto& leader) {
    return find(BrokerId(leader.broker_id)) != nullptr;
  });
}

bool DegradedBrokers::was_stalled(BrokerId id) const {
  const auto at = brokers_.find(id);
  return at != brokers_.end() && at->second.stalled_at.has_value();
}

}  // namespace moldau
