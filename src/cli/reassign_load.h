// The parts of `moldau reassign` that concern load: --by with its options, and the cost at the end of a plan.
#pragma once
#include "cli/command_line.h"
#include "operations/admin/load_plan.h"

namespace moldau::cli {

struct LoadOptions {
  PlacementGoal goal() const;  // with --balance

  std::vector<std::string> measures;  // empty: balance by count
  double sample_s = 10;
  int32_t max_disk_percent = MoveWish().max_disk_percent;
};

void add_load_options(CLI::App& app, LoadOptions& options);  // after --balance
LoadSamples measure_load(Session& session, const LoadOptions& options);
void print_cost(Session& session, const PlanCost& cost, const PlacementGoal& goal);
// Warns of the brokers that the plan leaves outside the tolerance.
void warn_if_uneven(Session& session, const PlanCost& cost, const MoveWish& wish);

}  // namespace moldau::cli
