#include "security/quota/quota_metrics.h"

#include <array>
#include <map>
#include <string>

namespace moldau::metrics {
namespace {

double throttle_seconds(const ThrottleCounts& counts) {
  return static_cast<double>(counts.total_ms) / 1000;
}

void write_throttled_clients(PrometheusText& out, const ThrottleSample& sample) {
  using Labels = std::array<std::string, 3>;
  std::map<Labels, ThrottleCounts> series;  // entities with equal labels share one
  for (const auto& clients : sample.clients) {
    auto& sum = series[Labels{std::string(clients.quota), as_utf8_label(clients.user),
                              as_utf8_label(clients.client_id)}];
    sum.count += clients.requests.count;
    sum.total_ms += clients.requests.total_ms;
  }
  const auto sample_of = [&](const Labels& labels) {
    return out.sample().label("quota", labels[0]).label("user", labels[1]).label("client_id", labels[2]);
  };
  out.family("moldau_quota_throttled_total", "counter", "times that a quota throttled a request");
  for (const auto& [labels, counts] : series) sample_of(labels).value(counts.count);
  out.family("moldau_quota_throttle_seconds_total", "counter", "sum of the throttle times");
  for (const auto& [labels, counts] : series) sample_of(labels).value(throttle_seconds(counts));
}

void write_throttled_connections(PrometheusText& out, const ThrottleSample& sample) {
  out.family("moldau_connection_rate_delayed_total", "counter",
             "new connections that waited for max.connection.creation.rate");
  for (const auto& [listener, counts] : sample.connections)
    out.sample().label("listener", listener).value(counts.delayed.count);
  out.family("moldau_connection_rate_delay_seconds_total", "counter", "sum of the times that they waited");
  for (const auto& [listener, counts] : sample.connections)
    out.sample().label("listener", listener).value(throttle_seconds(counts.delayed));
  out.family("moldau_connection_rate_closed_total", "counter",
             "new connections that were closed for exceeding a connection rate");
  for (const auto& [listener, counts] : sample.connections)
    out.sample().label("listener", listener).value(counts.closed);
}

}  // namespace

void write_quotas(PrometheusText& out, const ThrottleSample& sample) {
  out.gauge("moldau_quota_buckets", "users, client ids and addresses whose usage is being measured",
            sample.buckets);
  if (!sample.clients.empty()) write_throttled_clients(out, sample);
  if (!sample.connections.empty()) write_throttled_connections(out, sample);
}

}  // namespace moldau::metrics
