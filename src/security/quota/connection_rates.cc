#include "security/quota/connection_rates.h"

#include <algorithm>
#include <utility>

#include "security/quota/client_quota.h"

namespace moldau::quota {
namespace {

std::optional<double> rate_for(const RatesByName& rates, const std::string& name,
                               std::optional<double> otherwise) {
  const auto at = rates.find(name);
  return at == rates.end() ? otherwise : at->second;
}

}  // namespace

void ConnectionRates::set(const AddressRate& change) {
  auto& rates = address_rates_[change.address];
  const std::pair entity(change.is_host_name, change.entity_name);
  if (change.rate)
    rates[entity] = *change.rate;
  else
    rates.erase(entity);
  if (rates.empty()) address_rates_.erase(change.address);
  if (address_rates_.empty()) addresses_ = {};
}

bool ConnectionRates::empty() const {
  return !listener_rates_.node && listener_rates_.by_listener.empty() && address_rates_.empty();
}

Admission ConnectionRates::admit(const std::string& listener, const std::string& address, Instant now) {
  now_ = std::max(now_, now);
  const Admission admission = decide(listener, address);
  if (!admission.refusal.empty())
    ++throttled_[listener].closed;
  else if (admission.delay > Duration::zero())
    throttled_[listener].delayed.add(admission.delay);
  return admission;
}

Admission ConnectionRates::decide(const std::string& listener, const std::string& address) {
  Buckets<Rate>::Bucket* of_address = nullptr;
  auto rates = address_rates_.find(address);
  if (rates == address_rates_.end()) rates = address_rates_.find(std::nullopt);
  if (rates != address_rates_.end()) {
    of_address = &addresses_.use(address, now_);
    const Duration throttle =
        of_address->meter.throttle_time(windows_, rates->second.begin()->second, 1, now_);
    if (throttle > Duration::zero()) return {std::min(throttle, windows_.size), kConnectionRateKey};  // R3
  }
  const bool is_protected = listener == listener_rates_.protected_listener;
  const std::pair<TokenBucket&, std::optional<double>> limits[] = {
      {node_, is_protected ? std::nullopt : listener_rates_.node},
      {listeners_[listener], rate_for(listener_rates_.by_listener, listener, listener_rates_.node)}};
  Duration delay{};
  for (const auto& [bucket, rate] : limits) {
    if (!rate) continue;
    // Kafka delays a connection by one window at most, so a rate of 0 still admits one in each window.
    const double limit = std::max(*rate, 1 / seconds_of(windows_.size));
    bucket.refill(limit, *rate > 0 ? windows_.burst_seconds() : 0, now_);
    delay = std::max(delay, bucket.throttle_time(limit, 1));
  }
  if (delay > std::max(kMaxWait, windows_.size)) return {Duration::zero(), kKey};  // R1
  for (const auto& [bucket, rate] : limits)
    if (rate) bucket.take(1);
  if (of_address) {
    of_address->meter.record(windows_, 1, now_);
    of_address->idle_at = now_ + windows_.span();
  }
  return {delay, {}};
}

void ConnectionRates::sample(metrics::ThrottleSample& into) const {
  into.buckets += static_cast<int64_t>(addresses_.size());
  into.connections.insert(throttled_.begin(), throttled_.end());
}

}  // namespace moldau::quota
