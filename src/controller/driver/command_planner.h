// Plans a command for the active controller: the one place that maps a request to its planner.
#pragma once
#include "controller/driver/controller_term.h"
#include "ports/controller.h"

namespace moldau {

struct PlannedCommand {
  Cause cause;
  Result<Plan<ports::KeptAny>>
      plan;  // the response owns what it points to, so it outlives the replay of the records
};

// Once, when the command arrives: the brokers that it relies on must report again.
void await_reports(ControllerTerm& term, ports::ControllerCommand& command);
// Whether the command, held back for `waited` so far, should still wait for heartbeats: an unclean election, or the
// cancellation of a reassignment.
bool waits_for_reports(const ControllerView& view, ports::ControllerCommand& command, Duration waited);

// One pass of the command, on the control lane. Only the brokers' sessions and kraft.version change; all else is in the plan.
PlannedCommand plan_command(ControllerTerm& term, RaftDriver& raft, io::Logger& logger,
                            ports::ControllerCommand& command);

}  // namespace moldau
