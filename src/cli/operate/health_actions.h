// `moldau cluster health` and `moldau broker safe-to-stop`. Both end with 1 unless the verdict is good.
#pragma once
#include "cli/session.h"

namespace moldau::cli {

struct WaitOptions {
  bool wait = false;  // repeat the check until the verdict is good
  double max_wait_s = 600;
};

Status check_health(Session& session, const WaitOptions& options);
Status check_safe_to_stop(Session& session, int32_t node, const WaitOptions& options);

}  // namespace moldau::cli
