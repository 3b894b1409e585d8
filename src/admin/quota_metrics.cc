#include "admin/quota_metrics.h"

namespace moldau::admin {
namespace {

double throttle_seconds(const metrics::ThrottleCounts& counts) {
  return static_cast<double>(counts.total_ms) / 1000;
}

void write_throttled_clients(metrics::PrometheusText& out, const metrics::ThrottleSample& sample) {
  const auto sample_of = [&](const metrics::ThrottledClients& clients) {
    return out.sample()
        .label("quota", clients.quota)
        .label("user", clients.user)
        .label("client_id", clients.client_id);
  };
  out.family("moldau_quota_throttled_total", "counter", "times that a quota throttled a request");
  for (const auto& clients : sample.clients) sample_of(clients).value(clients.requests.count);
  out.family("moldau_quota_throttle_seconds_total", "counter", "sum of the throttle times");
  for (const auto& clients : sample.clients) sample_of(clients).value(throttle_seconds(clients.requests));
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
