// The summaries of request times in /metrics: the total and its phases, under the names of Kafka's RequestMetrics.
#pragma once
#include "admin/request_window.h"
#include "base/metrics/prometheus_text.h"

namespace moldau::admin {

void write_request_times(metrics::PrometheusText& out, const RequestWindow& requests);

}  // namespace moldau::admin
