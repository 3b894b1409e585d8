// What the quotas of a node have throttled.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/metrics/prometheus_text.h"
#include "base/time.h"

namespace moldau::metrics {

struct ThrottleCounts {
  int64_t count = 0;
  int64_t total_ms = 0;

  void add(Duration throttle) { ++count, total_ms += to_ms(throttle); }
};

// Named after the entity that has the quota, so clients cannot invent labels.
struct ThrottledClients {
  std::string_view quota;  // the key, a constant
  std::string user, client_id;
  ThrottleCounts requests;
};

struct ThrottledConnections {
  ThrottleCounts delayed;
  int64_t closed = 0;
};

struct ThrottleSample {
  std::vector<ThrottledClients> clients;
  std::map<std::string, ThrottledConnections> connections;  // by listener
  int64_t buckets = 0;
};

void write_quotas(PrometheusText& out, const ThrottleSample& sample);

}  // namespace moldau::metrics
