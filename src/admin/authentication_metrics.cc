#include "admin/authentication_metrics.h"

#include <algorithm>

namespace moldau::admin {

void write_authentications(metrics::PrometheusText& out, const NodeSample& sample) {
  using Counts = metrics::AuthenticationCounts;
  if (std::ranges::all_of(sample.lanes, [](const LaneSample& lane) { return lane.authentications.empty(); }))
    return;
  const auto write = [&](std::string_view name, std::string_view help, int64_t Counts::*counter) {
    out.family(name, "counter", help);
    for (size_t lane = 0; lane < sample.lanes.size(); ++lane) {
      for (const auto& [listener, counts] : sample.lanes[lane].authentications)
        out.sample()
            .label("listener", listener)
            .label("networkProcessor", static_cast<int64_t>(lane))
            .value(counts.*counter);
    }
  };
  write("kafka_server_socket_server_metrics_successful_authentication_total",
        "successful SASL authentications", &Counts::succeeded);
  write("kafka_server_socket_server_metrics_failed_authentication_total", "failed SASL authentications",
        &Counts::failed);
  write("kafka_server_socket_server_metrics_successful_reauthentication_total",
        "successful SASL re-authentications", &Counts::reauthenticated);
  write("kafka_server_socket_server_metrics_failed_reauthentication_total", "failed SASL re-authentications",
        &Counts::reauthentications_failed);
  write("kafka_server_socket_server_metrics_expired_connections_killed_count",
        "connections closed for a request after their SASL session expired", &Counts::expired);
}

void write_certificates(metrics::PrometheusText& out, const NodeSample& sample) {
  if (sample.certificate_expiries.empty()) return;
  out.family("moldau_tls_certificate_expiry_timestamp_seconds", "gauge",
             "when the listener's certificate expires, in seconds since 1970");
  for (const auto& [listener, expires_ms] : sample.certificate_expiries)
    out.sample().label("listener", listener).value(expires_ms / 1000);
}

}  // namespace moldau::admin
