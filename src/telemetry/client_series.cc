#include "telemetry/client_series.h"

namespace moldau::telemetry {
namespace {

metrics::PrometheusText::Sample client_sample(metrics::PrometheusText& out, const ClientSeries& client) {
  return out.sample().label(kClientIdLabel, client.client_id).label(kInstanceLabel, client.instance);
}

void write_pushed_series(metrics::PrometheusText& out, const TelemetrySample& sample) {
  struct Row {
    const ClientSeries* client;
    const SeriesKey* key;
    double value;
  };
  std::map<std::string_view, std::vector<Row>> families;  // the format wants a metric's lines together
  for (const auto& client : sample.clients)
    for (const auto& [key, value] : client->values)
      families[key.name].push_back({client.get(), &key, value.point.value});
  for (const auto& [name, rows] : families) {
    out.family(name, rows.front().key->is_counter() ? "counter" : "gauge", "pushed by clients");
    for (const Row& row : rows) {
      auto line = client_sample(out, *row.client);
      for (const auto& [label, text] : row.key->labels) line.label(label, text);
      line.value(row.value);
    }
  }
}

}  // namespace

void write_telemetry(metrics::PrometheusText& out, const TelemetrySample& sample) {
  out.gauge("moldau_telemetry_instances", "client instances that this broker remembers", sample.instances);
  out.gauge("moldau_telemetry_series", "series of clients, at most telemetry.max.series", sample.series);
  out.counter("moldau_telemetry_dropped_points_total", "pushed data points that were not stored",
              sample.dropped_points);
  out.family("moldau_telemetry_pushes_total", "counter", "PushTelemetry requests, by result");
  for (const auto& [error, count] : sample.pushes)
    out.sample().label("error", error_name(error)).value(count);
  out.family("moldau_telemetry_client_info", "gauge", "1 for each client instance that has series");
  for (const auto& client : sample.clients)
    client_sample(out, *client)
        .label("client_software_name", client->software_name)
        .label("client_software_version", client->software_version)
        .label("client_source_address", client->address)
        .value(int64_t{1});
  write_pushed_series(out, sample);
}

}  // namespace moldau::telemetry
