#include "admin/traffic_history.h"

#include "base/json/json.h"

namespace moldau::admin {
namespace {

json::Array filled_buckets(const metrics::Histogram& histogram) {
  json::Array buckets;
  uint64_t below = 0;
  for (size_t i = 0; i < metrics::Histogram::kBuckets && below < histogram.count(); ++i) {
    const uint64_t end_us = metrics::Histogram::bucket_end(i);
    const uint64_t up_to = histogram.count_up_to(end_us);
    if (up_to > below) buckets.push_back(json::Object{{"up_to_us", end_us}, {"count", up_to - below}});
    below = up_to;
  }
  return buckets;
}

bool has_same_counts(const TrafficSample& a, const TrafficSample& b) {
  return a.bytes_in == b.bytes_in && a.bytes_out == b.bytes_out &&
         a.produce_times.count() == b.produce_times.count();
}

}  // namespace

TrafficSample TrafficSample::sum(std::span<const TrafficSample> lanes) {
  TrafficSample sum;
  for (const TrafficSample& lane : lanes) {
    sum.records_in += lane.records_in;
    sum.bytes_in += lane.bytes_in;
    sum.bytes_out += lane.bytes_out;
    sum.produce_times.merge(lane.produce_times);
  }
  return sum;
}

std::string traffic_json(BrokerId node, WallMs started_ms, Duration uptime, const TrafficSample& sum) {
  return json::serialize(json::Object{{"id", node.value},
                                      {"started_ms", started_ms},
                                      {"uptime_ms", to_ms(uptime)},
                                      {"records_in", sum.records_in},
                                      {"bytes_in", sum.bytes_in},
                                      {"bytes_out", sum.bytes_out},
                                      {"produce_times", filled_buckets(sum.produce_times)}});
}

void TrafficHistory::add(Instant at, const TrafficSample& counters) {
  if (readings_.size() >= 2 && has_same_counts(readings_[1].counters, counters)) readings_.pop_front();
  if (readings_.size() == kMaxReadings) readings_.pop_back();
  readings_.push_front({at, counters});
}

std::string TrafficHistory::to_json(Instant now) const {
  json::Array intervals;
  for (size_t i = 0; i + 1 < readings_.size(); ++i) {
    const auto& [end, after] = readings_[i];
    const auto& [start, before] = readings_[i + 1];
    intervals.push_back(
        json::Object{{"start_age_ms", to_ms(now - start)},
                     {"end_age_ms", to_ms(now - end)},
                     {"records_in", after.records_in - before.records_in},
                     {"bytes_in", after.bytes_in - before.bytes_in},
                     {"bytes_out", after.bytes_out - before.bytes_out},
                     {"produce_times", filled_buckets(after.produce_times.since(before.produce_times))}});
  }
  return json::serialize(json::Object{{"intervals", std::move(intervals)}});
}

}  // namespace moldau::admin
