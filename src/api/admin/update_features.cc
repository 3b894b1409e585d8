#include "api/admin/update_features.h"

#include "api/forward.h"
#include "protocol/messages/update_features.h"

namespace moldau::api {

void handle_update_features(Services& services, Call call) {
  forward_whole(services, std::move(call), &ports::ControllerPort::update_features);
}

}  // namespace moldau::api
