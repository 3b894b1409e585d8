// The counters of SASL exchanges, with the names of Kafka's socket-server-metrics, and the expiry of certificates.
#pragma once
#include "admin/node_sample.h"
#include "base/metrics/prometheus_text.h"

namespace moldau::admin {

// Writes nothing before the first connection to a SASL listener.
void write_authentications(metrics::PrometheusText& out, const NodeSample& sample);
void write_certificates(metrics::PrometheusText& out, const NodeSample& sample);

}  // namespace moldau::admin
