// The series of one client instance, and their text for /metrics.
#pragma once
#include <memory>

#include "base/metrics/prometheus_text.h"
#include "base/time.h"
#include "telemetry/otlp.h"

namespace moldau::telemetry {

// Immutable once shared: a push replaces it, so that a scrape can read it on another thread.
struct ClientSeries {
  struct Value {
    Point point;  // of a delta, the sum of all pushes
    Instant expires;
  };
  std::string instance, client_id, software_name, software_version, address;
  std::map<SeriesKey, Value> values;
};

struct TelemetrySample {
  std::vector<std::shared_ptr<const ClientSeries>> clients;
  uint64_t instances = 0, series = 0, dropped_points = 0;
  std::map<ErrorCode, uint64_t> pushes;  // by result
};

void write_telemetry(metrics::PrometheusText& out, const TelemetrySample& sample);

}  // namespace moldau::telemetry
