// The counts and times of requests in /metrics, under the names of Kafka's RequestMetrics.
#pragma once
#include "base/metrics/prometheus_text.h"
#include "net/request_window.h"

namespace moldau::metrics {

void write_requests(PrometheusText& out, const RequestWindow& requests);

}  // namespace moldau::metrics
