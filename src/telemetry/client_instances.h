// ClientInstances: what one broker remembers of telemetry clients: when each may send again (KIP-714), and its series.
// Pure. Each call first forgets the expired instances, so no timer is needed.
//
// Invariants
//   T1  the numbers of instances and of series stay within the limits
//   T2  a refused push changes no series
#pragma once
#include "telemetry/client_series.h"
#include "telemetry/subscriptions.h"

namespace moldau::telemetry {

struct TelemetryLimits {
  int32_t max_bytes = 1 << 20;  // telemetry.max.bytes
  size_t max_series = 50'000;   // telemetry.max.series
  size_t max_instances = 16'384;
};

struct Push {
  int32_t subscription_id = 0;
  bool terminating = false;
  int8_t compression_type = 0;
  Buffer payload;
};

class ClientInstances {
 public:
  ClientInstances(const Subscriptions& subscriptions, TelemetryLimits limits)
      : subscriptions_(subscriptions), limits_(limits) {}

  Result<ClientSubscription> subscribe(Instant now, const ClientIdentity& client);
  // The checks that precede decoding.
  ErrorCode admit(Instant now, const ClientIdentity& client, const Push& push);
  // Stores an admitted push. At a limit, the series that exist take precedence over new ones.
  void store(Instant now, const ClientIdentity& client, PushedMetrics pushed);
  TelemetrySample sample(Instant now);  // without `pushes`

 private:
  // As in Kafka, it starts again when its connection closes or any subscription changes.
  struct Pace {
    std::weak_ptr<const void> connection;
    uint64_t subscriptions_version = 0;
    Instant next_subscribe = Instant::min(), next_push = Instant::min();
    bool terminated = false;
    ErrorCode last_error = ErrorCode::kNone;
  };
  struct Instance {
    Pace pace;
    Instant expires;
    std::shared_ptr<const ClientSeries> series;  // may be null
    Instant series_expire;
  };

  Instance& touch(Instant now, const ClientIdentity& client, Duration interval);
  ErrorCode check(Instant now, Pace& pace, const ClientSubscription& subscription, const Push& push) const;
  void expire(Instant now);
  void forget_next();
  void drop_series(Instance& instance);

  const Subscriptions& subscriptions_;
  TelemetryLimits limits_;
  std::map<Uuid, Instance> instances_;
  std::set<std::pair<Instant, Uuid>> by_expiry_;
  size_t series_ = 0;
  uint64_t dropped_points_ = 0;
};

}  // namespace moldau::telemetry
