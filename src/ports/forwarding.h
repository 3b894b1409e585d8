// ForwardingPort: the way of a client's request to the active controller on another node, as it came (KIP-590).
#pragma once
#include <atomic>
#include <functional>
#include <memory>

#include "ports/request_context.h"

namespace moldau::ports {

// The answer's header and body, without the length. Errors: REQUEST_TIMED_OUT: no controller was found in time;
// UNSUPPORTED_VERSION: the controller can't read the request, so the client has to learn anew what is served and is
// disconnected; UNKNOWN_SERVER_ERROR: the two nodes don't understand each other.
using ForwardedAnswer = std::move_only_function<void(Result<Buffer>)>;

// Becomes true when the client closes its connection. Any lane may read it.
using ClientGone = std::shared_ptr<const std::atomic<bool>>;

class ForwardingPort {
 public:
  virtual ~ForwardingPort() = default;
  // Whether this node's own controller is the active one, as the lane knows; it may have changed meanwhile, then the
  // controller answers NOT_CONTROLLER.
  virtual bool is_here(const io::Lane& lane) const = 0;
  // From any lane; `answer` runs on the context's lane, once. `frame` has the header and the body, without the length.
  // `client_gone` is null unless the request may be dropped when its client is gone; the result is then REQUEST_TIMED_OUT.
  virtual void forward(const RequestContext& context, Buffer frame, ClientGone client_gone,
                       ForwardedAnswer answer) = 0;
};

}  // namespace moldau::ports
