// TrafficHistory: a ring with the last hour of a broker's traffic counters. A value.
// A time without traffic takes two readings, however long it is.
#pragma once
#include <deque>
#include <span>
#include <string>

#include "base/ids.h"
#include "base/metrics/histogram.h"
#include "base/time.h"

namespace moldau::admin {

struct TrafficSample {  // counters since the start, of one lane or of all
  uint64_t records_in = 0, bytes_in = 0;
  uint64_t bytes_out = 0;  // to consumers
  metrics::Histogram produce_times;

  static TrafficSample sum(std::span<const TrafficSample> lanes);
};

// The report kTraffic.
std::string traffic_json(BrokerId node, WallMs started_ms, Duration uptime, const TrafficSample& sum);

class TrafficHistory {
 public:
  static constexpr Duration kInterval = std::chrono::seconds(10);
  static constexpr size_t kMaxReadings = 362;

  void add(Instant at, const TrafficSample& counters);
  // The report kTrafficHistory: what was counted between each two readings, newest first. Times are ages at `now`, so brokers
  // need not agree on the time of day.
  std::string to_json(Instant now) const;

 private:
  struct Reading {
    Instant at;
    TrafficSample counters;
  };
  static_assert(kMaxReadings * sizeof(Reading) <= 400'000);

  std::deque<Reading> readings_;  // newest first
};

}  // namespace moldau::admin
