#include "controller/client/active_controller.h"

namespace moldau {

ActiveController::ActiveController(io::Runtime& runtime, BrokerId self, ports::ControllerPort* own,
                                   std::optional<io::Endpoint> here, RemoteController& remote)
    : runtime_(runtime),
      self_(self),
      own_(own),
      own_endpoint_(std::move(here)),
      remote_(remote),
      here_(runtime.all_lanes().size()) {}

void ActiveController::on_leader_change(const LeaderAndEpoch& leader) {
  const bool here = own_ && leader.leader == self_;
  // What was passed on while nobody led reaches this node's own controller over the network, too.
  remote_.set_controller(here ? own_endpoint_ : leader.endpoint);
  for (io::Lane* lane : runtime_.all_lanes())
    lane->run([this, lane, here] { here_[static_cast<size_t>(lane->index())].value = here; });
}

void ActiveController::execute(ports::ControllerCommand command) {
  if (static_cast<size_t>(command.context.lane->index()) >= here_.size()) {  // the tier lane has no copy
    return runtime_.control_lane().post([this, command = std::move(command)]() mutable {
      (is_here(runtime_.control_lane()) ? *own_ : remote_).execute(std::move(command));
    });
  }
  ports::ControllerPort& active = is_here(*command.context.lane) ? *own_ : remote_;
  active.execute(std::move(command));
}

}  // namespace moldau
