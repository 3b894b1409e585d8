// The metrics of connections, their SASL exchanges and their requests.
#pragma once
#include "net/authentication_counts.h"
#include "net/request_window.h"
#include "ports/metrics.h"

namespace moldau::metrics {

struct ConnectionSample {                                       // of one lane
  std::map<std::string, int64_t> connections;                   // by listener
  std::map<std::string, AuthenticationCounts> authentications;  // by SASL listener
  uint64_t request_memory = 0, request_memory_limit = 0;
  RequestWindow::Counters apis;
};

void add_connection_metrics(Registry& registry, std::function<ConnectionSample(size_t lane)> sample);

}  // namespace moldau::metrics
