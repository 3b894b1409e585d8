// The handlers of a broker's page. Its configuration is in console/api/configs.cc.
#pragma once
#include "console/api/call.h"

namespace moldau::console {

// broker.cc
Result<json::Object> get_broker(const Call& call);
Result<json::Object> get_broker_version(const Call& call);
Result<json::Object> list_disks(const Call& call);
Result<json::Object> list_clients(const Call& call);

// decommission.cc
Result<json::Object> get_decommission(const Call& call);
Result<json::Object> advance_decommission(const Call& call);

}  // namespace moldau::console
