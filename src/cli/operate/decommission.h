// `moldau broker decommission`: moves all replicas off a broker, waits until it has stopped, and unregisters it.
#pragma once
#include "cli/session.h"

namespace moldau::cli {

struct DecommissionOptions {
  int32_t broker = 0;
  int64_t throttle = 0;  // bytes per second; 0: none
  bool drain_only = false;
  bool dry_run = false;
};

// Progress goes to standard error, the result to standard output.
Status decommission_broker(Session& session, const DecommissionOptions& options);

}  // namespace moldau::cli
