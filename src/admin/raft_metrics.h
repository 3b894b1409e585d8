// The metrics of the metadata quorum, under the names that Strimzi's JMX exporter rules give them.
#pragma once
#include "base/metrics/prometheus_text.h"
#include "raft/raft_metrics.h"

namespace moldau::admin {

void write_raft(metrics::PrometheusText& out, const metrics::RaftSample& raft);

}  // namespace moldau::admin
