// The two ways of a client's request to the active controller. If that is in this process, the request is submitted to it as a
// command. Otherwise the dispatcher forwards the request unchanged in an Envelope, and the response comes back so (KIP-590).
#pragma once
#include <functional>

#include "api/services.h"

namespace moldau::api {

// How long a request without a timeout of its own may wait for the controller.
inline constexpr int32_t kForwardTimeoutMs = 60'000;

// False for changes of configurations and delegation tokens, because the broker does its part of them first.
bool must_forward(const Services& services, const Call& call);
// The call has its frame.
void forward(Services& services, Call call);

// Replies with the controller's response, or with an error of the whole request.
using ControllerReply = std::function<void(Call&, Result<ports::KeptAny>)>;
// The call has its frame. A timeout of 0 or less has expired already, as in Kafka.
void submit_to_controller(Services& services, Call call, ports::KeptAny request, int32_t timeout_ms,
                          ControllerReply reply);

// The handlers of all requests that are commands as they are. The second uses the request's timeout_ms.
void handle_controller_command(Services& services, Call call);
void handle_timed_controller_command(Services& services, Call call);
// For a handler that has made the broker's checks of a request. The call has its frame.
void forward_or_submit(Services& services, Call call);

}  // namespace moldau::api
