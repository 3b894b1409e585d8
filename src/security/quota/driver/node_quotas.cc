#include "security/quota/driver/node_quotas.h"

#include "security/quota/quota_changes.h"

namespace moldau::quota {

Admission SharedConnectionRates::admit(const std::string& listener, const std::string& address, Instant now) {
  if (!any_.load(std::memory_order_relaxed)) return {};
  const std::lock_guard hold(mutex_);
  return rates_.admit(listener, address, now);
}

void SharedConnectionRates::expire(Instant now) {
  const std::lock_guard hold(mutex_);
  rates_.expire(now);
}

void SharedConnectionRates::sample(metrics::ThrottleSample& into) const {
  const std::lock_guard hold(mutex_);
  rates_.sample(into);
}

NodeQuotas::NodeQuotas(Windows windows, Windows controller_windows)
    : by_type_{{{{QuotaType::kProduce, windows}},
                {{QuotaType::kFetch, windows}},
                {{QuotaType::kRequest, windows}},
                {{QuotaType::kMutation, controller_windows}}}},
      broker_connections_(windows),
      controller_connections_(windows) {}

void NodeQuotas::set(const PersistentMap<QuotaEntity, QuotaValues>& quotas) {
  unsigned types = 0;
  for (size_t type = 0; type < by_type_.size(); ++type) {
    Guarded& guarded = by_type_.at(type);
    const std::lock_guard hold(guarded.mutex);
    for_each_change(applied_, quotas, kQuotaKeys.at(type),
                    [&](const QuotaEntity& entity, std::optional<double> limit) {
                      guarded.quota.set_rule(entity, limit);
                    });
    if (guarded.quota.has_rules()) types |= 1U << type;
  }
  applied_ = quotas;
  types_.store(types, std::memory_order_relaxed);
}

std::optional<Duration> NodeQuotas::charge(QuotaType type, ClientName client, double amount, Charge charge,
                                           Instant now) {
  if (!has(type)) return std::nullopt;
  Guarded& guarded = by_type_.at(static_cast<size_t>(type));
  const std::lock_guard hold(guarded.mutex);
  return guarded.quota.charge(client, amount, charge, now);
}

std::optional<double> NodeQuotas::max_burst(QuotaType type, ClientName client) const {
  if (!has(type)) return std::nullopt;
  const Guarded& guarded = by_type_.at(static_cast<size_t>(type));
  const std::lock_guard hold(guarded.mutex);
  return guarded.quota.max_burst(client);
}

void NodeQuotas::expire(Instant now) {
  for (Guarded& guarded : by_type_) {
    const std::lock_guard hold(guarded.mutex);
    guarded.quota.expire(now);
  }
  broker_connections_.expire(now);
  controller_connections_.expire(now);
}

metrics::ThrottleSample NodeQuotas::sample() const {
  metrics::ThrottleSample sample;
  for (const Guarded& guarded : by_type_) {
    const std::lock_guard hold(guarded.mutex);
    guarded.quota.sample(sample);
  }
  broker_connections_.sample(sample);
  controller_connections_.sample(sample);
  return sample;
}

}  // namespace moldau::quota
