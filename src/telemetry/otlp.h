// Decodes the payload of PushTelemetry, OpenTelemetry's MetricsData, into series that Prometheus accepts.
// The payload is untrusted. Time is linear in its size, and the result is bounded by the limits below.
#pragma once
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "record/batch_header.h"

namespace moldau::telemetry {

inline constexpr size_t kMaxClientSeries = 2000;
inline constexpr size_t kMaxPushExpansion = 8;  // times telemetry.max.bytes, after decompression
inline constexpr size_t kMaxSeriesLabels = 16;
inline constexpr size_t kMaxSeriesBytes = 512;  // the name and the labels

// No metric of the node starts with it, so a client cannot forge one.
inline constexpr std::string_view kSeriesPrefix = "kafka_client_";
// The broker adds these labels. Attributes with their names are ignored.
inline constexpr std::string_view kClientIdLabel = "client_id", kInstanceLabel = "client_instance_id";

// Two keys that differ are different series for Prometheus too.
struct SeriesKey {
  std::string name;
  std::vector<std::pair<std::string, std::string>> labels;  // sorted; values are UTF-8 and not empty

  // The name decides, so that clients cannot disagree about a metric's type.
  bool is_counter() const { return name.ends_with("_total"); }
  auto operator<=>(const SeriesKey&) const = default;
};

struct Point {
  double value = 0;
  bool is_delta = false;  // the change since the previous push
};

struct PushedMetrics {
  std::map<SeriesKey, Point> points;
  uint64_t dropped = 0;  // points that exceed a limit, repeat a series, or are neither gauges nor sums
};

// INVALID_RECORD if the payload is malformed. TELEMETRY_TOO_LARGE if it decompresses to more than `max_bytes`.
Result<PushedMetrics> decode_metrics(Codec codec, Bytes payload, size_t max_bytes);

}  // namespace moldau::telemetry
