#include "cli/watch.h"

#include <CLI/CLI.hpp>
#include <ostream>

#include "cli/command_line.h"

namespace moldau::cli {

std::shared_ptr<WatchOptions> add_watch_options(CLI::App& app) {
  auto options = std::make_shared<WatchOptions>();
  app.add_flag("-w,--watch", options->watch, "refresh the output until interrupted");
  add_seconds_option(app, "--interval", options->interval_s, 0.01, "seconds between refreshes");
  app.add_option("--updates", options->updates, "end --watch after this many updates; default: never")
      ->check(CLI::PositiveNumber);
  return options;
}

Status watch(Session& session, const WatchOptions& options, const std::function<Status()>& view) {
  const auto interval = from_seconds(options.interval_s);
  for (int64_t shown = 0;;) {
    if (options.watch && session.terminal && session.format == Format::kTable) session.out << "\x1b[H\x1b[2J";
    Status status = view();
    if (!status && shown > 0 && is_retriable(status.error().code)) {
      session.warn(status.error().message + " (retrying)");
      for (Retry retry(session.cluster); !status && retry.again(status.error());) status = view();
    }
    TRY(status);
    if (!session.out.flush() || !options.watch || ++shown == options.updates) return {};
    session.cluster.wire().pause(interval);
    if (session.format == Format::kTable && !session.terminal) session.out << '\n';
  }
}

}  // namespace moldau::cli
