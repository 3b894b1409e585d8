#include "net/connection_metrics.h"

#include <algorithm>

#include "net/request_text.h"

namespace moldau::metrics {
namespace {

// Writes nothing before the first connection to a SASL listener.
void write_authentications(PrometheusText& out, std::span<const ConnectionSample> lanes) {
  using Counts = AuthenticationCounts;
  if (std::ranges::all_of(lanes, [](const ConnectionSample& lane) { return lane.authentications.empty(); }))
    return;
  const auto write = [&](std::string_view name, std::string_view help, int64_t Counts::*counter) {
    out.family(name, "counter", help);
    for (size_t lane = 0; lane < lanes.size(); ++lane) {
      for (const auto& [listener, counts] : lanes[lane].authentications)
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

void write_connections(PrometheusText& out, std::span<const ConnectionSample> lanes) {
  out.family("kafka_server_socket_server_metrics_connection_count", "gauge", "open connections");
  for (size_t lane = 0; lane < lanes.size(); ++lane)
    for (const auto& [listener, count] : lanes[lane].connections)
      out.sample()
          .label("listener", listener)
          .label("networkProcessor", static_cast<int64_t>(lane))
          .value(count);
  uint64_t used = 0, limit = 0;
  for (const ConnectionSample& lane : lanes) used += lane.request_memory, limit += lane.request_memory_limit;
  out.gauge("moldau_request_memory_bytes", "bytes of requests in progress", used);
  out.gauge("moldau_request_memory_limit_bytes", "limit of request memory (queued.max.request.bytes)", limit);
}

}  // namespace

void add_connection_metrics(Registry& registry, std::function<ConnectionSample(size_t lane)> sample) {
  auto write = [&clock = registry.runtime().clock(), window = std::make_shared<RequestWindow>()](
                   PrometheusText& out, const Scrape&, std::span<const ConnectionSample> lanes) {
    RequestWindow::Counters apis;
    for (const ConnectionSample& lane : lanes)
      for (const auto& [key, api] : lane.apis) apis[key].merge(api);
    window->update(std::move(apis), clock.now());
    write_requests(out, *window);
    write_connections(out, lanes);
    write_authentications(out, lanes);
  };
  registry.add_per_lane(registry.runtime().all_lanes(), std::move(sample), std::move(write));
}

}  // namespace moldau::metrics
