// The handlers that return the last hour of a plot.
#pragma once
#include "console/api/call.h"

namespace moldau::console {

Result<json::Object> get_traffic_history(const Call& call);
Result<json::Object> get_lag_history(const Call& call);

}  // namespace moldau::console
