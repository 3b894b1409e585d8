#include "telemetry/client_instances.h"

#include <algorithm>

#include "base/assert.h"
#include "base/escape.h"

namespace moldau::telemetry {
namespace {

constexpr Duration kMinRetention = std::chrono::minutes(1);
constexpr int kRetainedIntervals = 3;
constexpr size_t kMaxIdentityBytes = 128;

std::string identity_label(std::string_view text) {
  return escape_controls(text.substr(0, kMaxIdentityBytes));
}

bool is_of_partition(const SeriesKey& key) {
  return std::ranges::any_of(key.labels, [](const auto& label) { return label.first == "partition"; });
}

}  // namespace

void ClientInstances::drop_series(Instance& instance) {
  if (instance.series) series_ -= instance.series->values.size();
  instance.series.reset();
}

void ClientInstances::forget_next() {
  const auto at = instances_.find(by_expiry_.begin()->second);
  drop_series(at->second);
  instances_.erase(at);
  by_expiry_.erase(by_expiry_.begin());
}

void ClientInstances::expire(Instant now) {
  while (!by_expiry_.empty() && by_expiry_.begin()->first <= now) forget_next();
}

ClientInstances::Instance& ClientInstances::touch(Instant now, const ClientIdentity& client,
                                                  Duration interval) {
  expire(now);
  if (instances_.size() >= limits_.max_instances && !instances_.contains(client.instance)) forget_next();
  Instance& instance = instances_[client.instance];
  by_expiry_.erase({instance.expires, client.instance});
  instance.expires = now + std::max(kMinRetention, kRetainedIntervals * interval);
  by_expiry_.emplace(instance.expires, client.instance);
  ASSERT(by_expiry_.size() == instances_.size() && instances_.size() <= limits_.max_instances,
         "T1: instances are bounded");
  if (instance.pace.connection.expired() || instance.pace.subscriptions_version != subscriptions_.version())
    instance.pace = {client.connection, subscriptions_.version()};
  return instance;
}

Result<ClientSubscription> ClientInstances::subscribe(Instant now, const ClientIdentity& client) {
  ClientSubscription subscription = subscriptions_.of(client);
  const Duration interval = from_ms(subscription.interval_ms);
  Pace& pace = touch(now, client, interval).pace;
  if (now >= pace.next_subscribe) {
    pace.next_subscribe = now + interval;
    pace.next_push = now;  // clients add jitter to their first push
  } else if (pace.last_error != ErrorCode::kUnknownSubscriptionId &&
             pace.last_error != ErrorCode::kUnsupportedCompressionType) {
    return fail(ErrorCode::kThrottlingQuotaExceeded);
  }
  pace.last_error = ErrorCode::kNone;
  return subscription;
}

ErrorCode ClientInstances::check(Instant now, Pace& pace, const ClientSubscription& subscription,
                                 const Push& push) const {
  if (std::exchange(pace.terminated, push.terminating)) return ErrorCode::kInvalidRequest;
  if (now >= pace.next_push)
    pace.next_push = pace.next_subscribe = now + from_ms(subscription.interval_ms);
  else if (!push.terminating)
    return ErrorCode::kThrottlingQuotaExceeded;
  if (push.subscription_id != subscription.id) return ErrorCode::kUnknownSubscriptionId;
  if (push.compression_type < 0 || push.compression_type > static_cast<int8_t>(Codec::kZstd))
    return ErrorCode::kUnsupportedCompressionType;
  if (std::cmp_greater(push.payload.size(), limits_.max_bytes)) return ErrorCode::kTelemetryTooLarge;
  return ErrorCode::kNone;
}

ErrorCode ClientInstances::admit(Instant now, const ClientIdentity& client, const Push& push) {
  if (client.instance <= Uuid{0, 1}) return ErrorCode::kInvalidRequest;  // Kafka's two reserved ids
  const ClientSubscription subscription = subscriptions_.of(client);
  // The last values of a client that ends stay only long enough for a scrape.
  Pace& pace = touch(now, client, push.terminating ? Duration() : from_ms(subscription.interval_ms)).pace;
  pace.last_error = check(now, pace, subscription, push);
  return pace.last_error;
}

void ClientInstances::store(Instant now, const ClientIdentity& client, PushedMetrics pushed) {
  expire(now);
  dropped_points_ += pushed.dropped;
  const auto at = instances_.find(client.instance);
  if (at == instances_.end()) {  // evicted during the decoding
    dropped_points_ += pushed.points.size();
    return;
  }
  Instance& instance = at->second;
  ClientSeries next{client.instance.text(), identity_label(client.client_id),
                    identity_label(client.software_name), identity_label(client.software_version),
                    client.address};
  if (instance.series) {
    for (const auto& [key, old] : instance.series->values) {
      if (auto again = pushed.points.extract(key)) {
        if (again.mapped().is_delta) again.mapped().value += old.point.value;
        next.values.emplace_hint(next.values.end(), std::move(again.key()),
                                 ClientSeries::Value{again.mapped(), instance.expires});
      } else if (old.point.is_delta && old.expires > now) {  // a client may omit a delta of 0
        next.values.emplace_hint(next.values.end(), key, old);
      }
    }
  }
  drop_series(instance);
  const size_t allowed = std::min(kMaxClientSeries, limits_.max_series - series_);
  const auto add = [&](size_t limit, bool of_partitions) {
    std::erase_if(pushed.points, [&](const auto& point) {
      if (next.values.size() >= limit || is_of_partition(point.first) != of_partitions) return false;
      return next.values.emplace(point.first, ClientSeries::Value{point.second, instance.expires}).second;
    });
  };
  add(allowed, false);
  // The last quarter is for the totals of later clients.
  const size_t for_partitions = limits_.max_series - (limits_.max_series / 4);
  add(std::min(allowed, for_partitions - std::min(for_partitions, series_)), true);
  dropped_points_ += pushed.points.size();
  series_ += next.values.size();
  ASSERT(series_ <= limits_.max_series, "T1: series are bounded");
  instance.series_expire = instance.expires;
  if (!next.values.empty()) instance.series = std::make_shared<const ClientSeries>(std::move(next));
}

TelemetrySample ClientInstances::sample(Instant now) {
  expire(now);
  TelemetrySample out{.instances = instances_.size(), .dropped_points = dropped_points_};
  for (auto& [id, instance] : instances_) {
    if (instance.series_expire <= now) drop_series(instance);  // it still sends requests, but no metrics
    if (instance.series) out.clients.push_back(instance.series);
  }
  out.series = series_;
  return out;
}

}  // namespace moldau::telemetry
