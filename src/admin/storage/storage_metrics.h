// The series of /metrics about damage, scrubbing and unknown logs.
#pragma once
#include "admin/health/storage_report.h"
#include "admin/storage/tier_summary.h"
#include "base/metrics/prometheus_text.h"
#include "replication/scrub/scrubber.h"

namespace moldau::admin {

struct StorageSample {
  ports::DamageSample damage;                   // the worst first
  std::vector<ports::UnknownLog> unknown_logs;  // the largest first
  Scrubber::Totals scrub;
  WallMs scrubbed_ms = -1;
  std::shared_ptr<const ports::TierStatus> tier = {};  // null without tiered storage
};

std::string_view damage_state_name(ports::DamageState state);
void write_storage_metrics(metrics::PrometheusText& out, const StorageSample& sample);

}  // namespace moldau::admin
