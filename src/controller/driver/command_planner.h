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

// One pass of the command, on the control lane. Only the brokers' sessions and kraft.version change; all else is in the plan.
PlannedCommand plan_command(ControllerTerm& term, RaftDriver& raft, io::Logger& logger,
                            ports::ControllerCommand& command);

}  // namespace moldau
