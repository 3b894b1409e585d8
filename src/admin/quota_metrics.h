// The metrics of client quotas and connection rates.
#pragma once
#include "base/metrics/prometheus_text.h"
#include "security/quota/quota_metrics.h"

namespace moldau::admin {

void write_quotas(metrics::PrometheusText& out, const metrics::ThrottleSample& sample);

}  // namespace moldau::admin
