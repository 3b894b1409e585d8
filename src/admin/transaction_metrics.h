// The metrics of the transaction coordinator, and of open transactions in this broker's partitions.
#pragma once
#include "admin/node_sample.h"
#include "base/metrics/prometheus_text.h"

namespace moldau::admin {

// The sample has an image.
void write_transactions(metrics::PrometheusText& out, const NodeSample& sample);

}  // namespace moldau::admin
