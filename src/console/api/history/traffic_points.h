// TrafficPoints: the cluster's rates and latencies in the last hour, from the brokers' reports (admin/traffic_history.h). Pure.
// Brokers read their counters at different moments, so each adds to a point the rates of the interval that contains it.
#pragma once
#include <map>

#include "base/json/json.h"

namespace moldau::console {

class TrafficPoints {
 public:
  static constexpr int64_t kStepMs = 10'000, kMaxAgeMs = 3'600'000;

  void add_broker(const json::Value& report);
  // Leaves out the times for which fewer brokers have reported: a sum without one of them would be too low.
  json::Array to_json(size_t brokers = 0) const;  // oldest first

 private:
  struct Point {  // per second
    size_t brokers = 0;
    double records_in = 0, bytes_in = 0, bytes_out = 0;
    std::map<int64_t, double> produces;  // by the end of their bucket in microseconds

    void add(const json::Value& interval, double seconds);
    json::Value quantile_ms(double quantile) const;
  };

  std::map<int64_t, Point, std::greater<>> by_age_ms_;
};

}  // namespace moldau::console
