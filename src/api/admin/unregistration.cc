#include "api/admin/unregistration.h"

#include "api/forward.h"
#include "protocol/messages/unregister_broker.h"
#include "protocol/messages/unregister_controller.h"

namespace moldau::api {

void handle_unregister_broker(Services& services, Call call) {
  forward_whole(services, std::move(call), &ports::ControllerPort::unregister_broker);
}

void handle_unregister_controller(Services& services, Call call) {
  forward_whole(services, std::move(call), &ports::ControllerPort::unregister_controller);
}

}  // namespace moldau::api
