// The metrics of the controller and of the cluster's metadata. Only the active controller has values other than 0.
#pragma once
#include "controller/status/election_counts.h"
#include "controller/status/healing_status.h"
#include "controller/status/vacancies.h"
#include "ports/metrics.h"

namespace moldau::metrics {

struct ControllerSample {
  Vacancies::Counts vacancies;
  ElectionCounts elections;
  HealingStatus healing;
  int64_t degraded_brokers = 0, demoted_brokers = 0;
};

// `sample` is called once the node runs.
void add_controller_metrics(Registry& registry, std::function<ControllerSample()> sample);

}  // namespace moldau::metrics
