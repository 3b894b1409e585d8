// Views that repeat: --watch, --interval, --updates.
#pragma once
#include <functional>
#include <memory>

#include "cli/session.h"

namespace CLI {
class App;
}

namespace moldau::cli {

struct WatchOptions {
  bool watch = false;
  double interval_s = 2;
  int64_t updates = 0;  // 0: until it is interrupted
};
std::shared_ptr<WatchOptions> add_watch_options(CLI::App& app);

// Calls view(), which prints, once or again and again. It ends when the output fails, or with view's error.
// After the first view, retriable errors (a change of the controller) are retried for up to --timeout.
Status watch(Session& session, const WatchOptions& options, const std::function<Status()>& view);

}  // namespace moldau::cli
