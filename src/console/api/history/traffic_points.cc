#include "console/api/history/traffic_points.h"

#include <algorithm>

namespace moldau::console {
namespace {

int64_t reported_count(const json::Value& object, std::string_view name) {
  return std::max<int64_t>(json::as_integer<int64_t>(json::find(&object, name)).value_or(0), 0);
}

}  // namespace

void TrafficPoints::Point::add(const json::Value& interval, double seconds) {
  const auto rate = [seconds](const json::Value& object, std::string_view name) {
    return static_cast<double>(reported_count(object, name)) / seconds;
  };
  ++brokers;
  records_in += rate(interval, "records_in");
  bytes_in += rate(interval, "bytes_in");
  bytes_out += rate(interval, "bytes_out");
  for (const json::Value& bucket : json::elements(json::find(&interval, "produce_times")))
    produces[reported_count(bucket, "up_to_us")] += rate(bucket, "count");
}

json::Value TrafficPoints::Point::quantile_ms(double quantile) const {
  double total = 0, below = 0;
  for (const auto& [up_to_us, rate] : produces) total += rate;
  for (const auto& [up_to_us, rate] : produces) {
    below += rate;
    if (below >= quantile * total) return static_cast<double>(up_to_us) / 1000;
  }
  return nullptr;
}

void TrafficPoints::add_broker(const json::Value& report) {
  for (const json::Value& interval : json::elements(json::find(&report, "intervals"))) {
    const int64_t start = reported_count(interval, "start_age_ms"),
                  end = reported_count(interval, "end_age_ms");
    for (int64_t age = std::min(start, kMaxAgeMs) / kStepMs * kStepMs; age > end; age -= kStepMs)
      by_age_ms_[age].add(interval, static_cast<double>(start - end) / 1000);
  }
}

json::Array TrafficPoints::to_json(size_t brokers) const {
  json::Array points;
  for (const auto& [age_ms, point] : by_age_ms_)
    if (point.brokers >= brokers)
      points.push_back(json::Object{{"age_ms", age_ms},
                                    {"records_in", point.records_in},
                                    {"bytes_in", point.bytes_in},
                                    {"bytes_out", point.bytes_out},
                                    {"p50_ms", point.quantile_ms(0.5)},
                                    {"p99_ms", point.quantile_ms(0.99)}});
  return points;
}

}  // namespace moldau::console
