// The metrics of quorum acknowledgements (docs/operate/quorum-acks.md).
#pragma once
#include "admin/node_sample.h"
#include "base/metrics/prometheus_text.h"

namespace moldau::admin {

// `sample` has an image.
void write_quorum_acks(metrics::PrometheusText& out, const NodeSample& sample);

}  // namespace moldau::admin
