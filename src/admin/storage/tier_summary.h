// Turns a broker's state of tiered storage into its report and its metrics.
#pragma once
#include "admin/health/tier_report.h"
#include "base/metrics/prometheus_text.h"
#include "ports/storage.h"
#include "ports/tier_status.h"

namespace moldau::admin {

health::TierReport tier_report_of(const ports::TierStatus& status, const ports::StorageRequest& request);
void write_tier_metrics(metrics::PrometheusText& out, const ports::TierStatus& status);

}  // namespace moldau::admin
