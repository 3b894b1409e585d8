// ActiveController: the active controller, wherever it is: this node's own while it leads the quorum, the remote one otherwise.
// Owner: the control lane; each lane has its copy of where the controller is, a moment late at most: who asks the own one after its term
// hears NOT_CONTROLLER.
#pragma once
#include <vector>

#include "controller/client/remote_controller.h"
#include "raft/driver/raft_listener.h"

namespace moldau {

class ActiveController final : public ports::ControllerPort,
                               public ports::ForwardingPort,
                               public RaftListener {
 public:
  // `own`: null if this node is no controller; `here`: where it listens. Add it to raft after the own controller.
  ActiveController(io::Runtime& runtime, BrokerId self, ports::ControllerPort* own,
                   std::optional<io::Endpoint> here, RemoteController& remote);

  // RaftListener
  void on_leader_change(const LeaderAndEpoch& leader) override;

  // ports::ForwardingPort
  bool is_here(const io::Lane& lane) const override { return here_[static_cast<size_t>(lane.index())].value; }
  void forward(const ports::RequestContext& context, Buffer frame, ports::ClientGone client_gone,
               ports::ForwardedAnswer answer) override {
    remote_.forward(context, std::move(frame), std::move(client_gone), std::move(answer));
  }

  // ports::ControllerPort
  void execute(ports::ControllerCommand command) override;

 private:
  struct alignas(64) Here {  // of one lane, touched by no other
    bool value = false;
  };

  io::Runtime& runtime_;
  const BrokerId self_;
  ports::ControllerPort* const own_;
  const std::optional<io::Endpoint> own_endpoint_;
  RemoteController& remote_;
  std::vector<Here> here_;
};

}  // namespace moldau
