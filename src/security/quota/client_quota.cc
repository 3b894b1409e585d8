#include "security/quota/client_quota.h"

#include <algorithm>
#include <utility>

namespace moldau::quota {
namespace {

std::string label_of(const QuotaEntity& entity, std::string_view type) {
  const auto part = entity.find(type);
  return part == entity.end() ? "" : part->second.value_or("<default>");
}

}  // namespace

void ClientQuota::set_rule(const QuotaEntity& entity, std::optional<double> limit) {
  if (limit) return rules_.add(entity, *limit);
  rules_.remove(entity);
  throttled_.erase(entity);
  if (rules_.empty()) bytes_ = {}, time_ = {}, mutations_ = {};
}

std::optional<Duration> ClientQuota::charge(ClientName client, double amount, Charge charge, Instant now) {
  const Rules::Rule* rule = rules_.find(client);
  if (!rule) return std::nullopt;
  now_ = std::max(now_, now);
  const std::string_view user = rule->per_user ? client.user : "";
  name_ = std::to_string(user.size());
  name_.append(":").append(user).append(rule->per_client_id ? client.client_id : "");
  const Duration throttle = type_ == QuotaType::kRequest ? charge_time(rule->limit, amount)
                            : type_ == QuotaType::kMutation
                                ? charge_mutations(rule->limit, amount, charge)
                                : charge_bytes(rule->limit, amount, charge, client.connection);
  if (throttle > Duration::zero() && charge != Charge::kSilently) throttled_[rule->entity].add(throttle);
  return throttle;
}

Duration ClientQuota::charge_bytes(double limit, double amount, Charge charge, uint64_t connection) {
  auto& bucket = bytes_.use(name_, now_);
  const Duration throttle = charge == Charge::kIfAllowed
                                ? bucket.meter.try_record(windows_, limit, amount, connection, now_)
                                : bucket.meter.record(windows_, limit, amount, now_);
  bucket.idle_at = bucket.meter.idle_at(windows_, now_);
  return throttle;
}

// At most one window, so that a single slow request does not block a client for long.
Duration ClientQuota::charge_time(double limit, double amount) {
  auto& bucket = time_.use(name_, now_);
  bucket.meter.record(windows_, amount, now_);
  bucket.idle_at = now_ + windows_.span();
  return throttle_from_seconds(
      seconds_of(std::min(bucket.meter.throttle_time(windows_, limit, 0, now_), windows_.size)));
}

// A bucket without debt admits a mutation of any size.
Duration ClientQuota::charge_mutations(double limit, double amount, Charge charge) {
  auto& bucket = mutations_.use(name_, now_);
  const double burst_seconds = seconds_of(windows_.span());
  bucket.meter.refill(limit, burst_seconds, now_);
  Duration throttle = bucket.meter.throttle_time(limit);
  if (charge != Charge::kIfAllowed || throttle == Duration::zero()) bucket.meter.take(amount);
  if (charge != Charge::kIfAllowed) throttle = bucket.meter.throttle_time(limit);
  bucket.idle_at = now_ + bucket.meter.time_to_fill(limit, burst_seconds);
  return throttle;
}

std::optional<double> ClientQuota::max_burst(ClientName client) const {
  const Rules::Rule* rule = rules_.find(client);
  return rule ? std::optional(rule->limit * windows_.burst_seconds()) : std::nullopt;
}

void ClientQuota::expire(Instant now) {
  bytes_.expire(now);
  time_.expire(now);
  mutations_.expire(now);
}

void ClientQuota::sample(metrics::ThrottleSample& into) const {
  into.buckets += static_cast<int64_t>(bytes_.size() + time_.size() + mutations_.size());
  for (const auto& [entity, counts] : throttled_) {
    into.clients.push_back({kQuotaKeys.at(static_cast<size_t>(type_)), label_of(entity, kQuotaUser),
                            label_of(entity, kQuotaClientId), counts});
  }
}

}  // namespace moldau::quota
