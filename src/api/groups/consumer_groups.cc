#include "api/groups/consumer_groups.h"

#include "api/services.h"

namespace moldau::api {

void handle_consumer_group_heartbeat(Services&, Call call) {
  call.refuse({ErrorCode::kUnsupportedVersion});
}

void handle_consumer_group_describe(Services&, Call call) {
  call.refuse({ErrorCode::kUnsupportedVersion});
}

}  // namespace moldau::api
