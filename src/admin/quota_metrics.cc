#include "admin/quota_metrics.h"

#include <array>
#include <map>
#include <string>

namespace moldau::admin {
namespace {

double throttle_seconds(const metrics::ThrottleCounts& counts) {
  return static_cast<double>(counts.total_ms) / 1000;
}

void write_throttled_clients(metrics::PrometheusText& out, const metrics::ThrottleSample& sample) {
  using Labels = std::array<std::string, 3>;
  std::map<Labels, metrics::ThrottleCounts> series;  // entities with equal labels share one
  for (const auto& clients : sample.clients) {
    auto& sum = series[Labels{std::string(clients.quota), metrics::as_utf8_label(clients.user),
                              metrics::as_utf8_label(clients.client_id)}];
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

void write_throttled_connections(metrics::PrometheusText& out, const metrics::ThrottleSample& sample) {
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

void write_quotas(metrics::PrometheusText& out, const metrics::ThrottleSample& sample) {
  out.family("moldau_quota_buckets", "gauge",
             "users, client ids and addresses whose usage is being measured");
  out.sample().value(sample.buckets);
  if (!sample.clients.empty()) write_throttled_clients(out, sample);
  if (!sample.connections.empty()) write_throttled_connections(out, sample);
}

}  // namespace moldau::admin
