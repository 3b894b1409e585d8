// ControllerPort: submits commands to the active controller, for request handlers and for the broker beside it. A command is a
// Kafka request; controller/driver/command_planner lists those that the controller knows.
//
// Ownership. A protocol message's strings are views. Kept carries a message together with what they point to:
// the frame that it was decoded from, an arena for what was made. Whoever has the Kept may move it to any
// lane. A response's Kept owns everything that it points to: see self_contained.h.
#pragma once
#include <utility>

#include "ports/kept_any.h"
#include "protocol/message.h"

namespace moldau::ports {

struct ControllerCommand {
  RequestContext context;
  KeptAny request;
  Answer<protocol::AnyMessage> answer;
  int32_t throttle_time_ms = 0;  // set by the controller mutation quota, for the response

  protocol::ApiKey key() const { return static_cast<protocol::ApiKey>(request.message.info().key); }
  // Once, from any lane. The callback runs in a task of its own, so never inside the controller's code.
  void complete(Result<KeptAny> response) {
    context.lane->post([answer = std::move(answer), response = std::move(response)]() mutable {
      answer(std::move(response));
    });
  }
};

// May be called on any lane. The response comes when the command's records are committed and the active controller's lanes have
// the image that contains them. So if the controller is in this process, a client finds a created topic on any connection of
// this node. Otherwise this node may learn of the change a little later, as in Kafka.
//
// The error is NOT_CONTROLLER if this node is not the active controller, or lost that role before the commit; then the records
// may or may not be committed. Changes of voters (KIP-853) fail with the errors of the quorum's leader.
class ControllerPort {
 public:
  virtual ~ControllerPort() = default;
  virtual void execute(ControllerCommand command) = 0;

  // execute() for a caller that knows the request's type.
  template <protocol::Message Request>
  void submit(RequestContext context, Kept<Request> request, Answer<typename Request::Response> answer) {
    execute({std::move(context), to_any(std::move(request)), accept_any(std::move(answer))});
  }  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): std::move_only_function frees its target
};

}  // namespace moldau::ports
