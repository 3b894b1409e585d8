#include "net/request_text.h"

#include <array>
#include <limits>
#include <string>

#include "protocol/api_info.h"

namespace moldau::metrics {
namespace {

struct TimeSeries {
  std::string_view name;
  Histogram ApiCounters::*times;
  std::string_view span;
};
constexpr auto kTimeSeries = std::to_array<TimeSeries>({
    {"totaltimems", &ApiCounters::total_time,
     "from the arrival of a request to the last byte of its response"},
    {"requestqueuetimems", &ApiCounters::queue_time,
     "from the arrival of a request to the start of its handler"},
    {"localtimems", &ApiCounters::local_time, "that the handler ran before it responded or began to wait"},
    {"remotetimems", &ApiCounters::remote_time,
     "that a request waited for another lane, the disk, replicas, records or the controller"},
    {"responsequeuetimems", &ApiCounters::response_queue_time, "that a finished response waited to be sent"},
    {"responsesendtimems", &ApiCounters::send_time, "from the first write of a response to its last byte"},
});

struct Quantile {
  double q;
  std::string_view text;
};
constexpr auto kQuantiles = std::to_array<Quantile>(
    {{0.5, "0.50"}, {0.75, "0.75"}, {0.95, "0.95"}, {0.98, "0.98"}, {0.99, "0.99"}, {0.999, "0.999"}});

constexpr double kMicro = 1e-6;

std::string_view request_label(int16_t key) {
  if (key == RequestMetrics::kConsumerFetch) return "FetchConsumer";
  if (key == RequestMetrics::kFollowerFetch) return "FetchFollower";
  const protocol::ApiInfo* api = protocol::find_api(key);
  return api ? api->name : "unknown";
}

void write_request_times(PrometheusText& out, const RequestWindow& requests) {
  for (const TimeSeries& series : kTimeSeries) {
    out.family("kafka_network_requestmetrics_" + std::string(series.name), "summary",
               "milliseconds " + std::string(series.span) + "; quantiles of the last minutes");
    for (const auto& [key, api] : requests.with_fetch_kinds()) {
      const std::string_view request = request_label(key);
      const Histogram recent = requests.recent(key, series.times);
      for (const Quantile& quantile : kQuantiles) {
        const auto us = recent.quantile_us(quantile.q);
        out.sample()
            .label("request", request)
            .label("quantile", quantile.text)
            .value(us ? static_cast<double>(*us) / 1000 : std::numeric_limits<double>::quiet_NaN());
      }
      const Histogram& all = api.*series.times;
      out.sample("_sum").label("request", request).value(static_cast<double>(all.sum_us()) / 1000);
      out.sample("_count").label("request", request).value(all.count());
    }
  }
}

}  // namespace

void write_requests(PrometheusText& out, const RequestWindow& requests) {
  out.family("kafka_network_requestmetrics_requests_total", "counter", "completed requests");
  for (const auto& [key, api] : requests.total())
    out.sample().label("request", request_label(key)).value(api.requests());
  out.family("kafka_network_requestmetrics_requestbytes_total", "counter", "bytes of requests");
  for (const auto& [key, api] : requests.total())
    out.sample().label("request", request_label(key)).value(api.bytes_in);
  out.family("kafka_network_requestmetrics_responsebytes_total", "counter", "bytes of responses");
  for (const auto& [key, api] : requests.total())
    out.sample().label("request", request_label(key)).value(api.bytes_out);
  out.family("kafka_network_requestmetrics_errors_total", "counter", "error codes in responses");
  for (const auto& [key, api] : requests.total())
    for (const auto& [code, count] : api.errors)
      out.sample().label("request", request_label(key)).label("error", error_name(code)).value(count);
  write_request_times(out, requests);
  out.family("moldau_request_duration_seconds", "histogram",
             "time from a request's arrival to the last byte of its response");
  for (const auto& [key, api] : requests.total())
    out.durations(api.total_time, {{"request", request_label(key)}});
}

}  // namespace moldau::metrics
