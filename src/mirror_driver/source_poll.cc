#include "mirror_driver/source_poll.h"

#include <algorithm>
#include <utility>

namespace moldau::mirror {

void SourcePoll::poll_soon() {
  if (!std::exchange(is_urgent_, true) && !is_running_) schedule();
}

void SourcePoll::schedule() {
  timer_ = context_.broker.lane().after(from_ms(is_urgent_ ? 100 : 5000), [this] { poll(); });
}

void SourcePoll::poll() {
  is_urgent_ = false;
  is_running_ = true;
  if (!round_->is_needed()) return finish({});
  constexpr int kPollsOfOneBroker = 6;
  if (++polls_ % kPollsOfOneBroker == 0) source_.reconnect();
  source_.describe(round_->topics(), [this](Result<SourceView> view) {
    const Status usable =
        view ? view->check_cluster(context_.settings.get(kSourceClusterId)) : std::unexpected(view.error());
    if (usable)
      return round_->run(source_, *std::move(view),
                         [this](PollFindings findings) { finish(std::move(findings)); });
    source_.reconnect();
    PollFindings findings;
    findings.add_problem(usable.error().message);
    finish(std::move(findings));
  });
}

void SourcePoll::finish(PollFindings findings) {
  for (const std::string& problem : findings.problems)
    if (std::ranges::find(findings_.problems, problem) == findings_.problems.end())
      context_.broker.files.runtime.logger().limited(io::Level::kWarn, "mirror",
                                                     "mirror " + context_.name + ": " + problem);
  // `mirror stop` names these groups when the source is gone.
  if (!findings.problems.empty() && findings.local_groups.empty())
    findings.local_groups = std::move(findings_.local_groups);
  findings_ = std::move(findings);
  if (findings_.problems.empty())
    failing_since_.reset();
  else if (!failing_since_)
    failing_since_ = context_.broker.lane().clock().now();
  is_running_ = false;
  schedule();
}

}  // namespace moldau::mirror
