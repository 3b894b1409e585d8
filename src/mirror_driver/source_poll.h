// SourcePoll: repeats one kind of round against a mirror's source. Owner: the control lane.
#pragma once
#include "mirror_driver/poll_context.h"

namespace moldau::mirror {

class PollRound {
 public:
  using Done = std::function<void(PollFindings)>;

  virtual ~PollRound() = default;
  virtual bool is_needed() const = 0;
  virtual SourceLink::TopicNames topics() const = 0;
  // The view is of the right cluster. `done` runs once, perhaps at once.
  virtual void run(SourceClient& source, SourceView view, Done done) = 0;
};

class SourcePoll {
 public:
  SourcePoll(const PollContext& context, std::unique_ptr<PollRound> round)
      : context_(context),
        source_(context.broker.lane(), context.broker.files, context.name),
        round_(std::move(round)) {}

  void poll_soon();
  const PollFindings& findings() const { return findings_; }  // of the last round
  bool has_failed_for(Duration how_long) const {
    return failing_since_ && context_.broker.lane().clock().now() - *failing_since_ > how_long;
  }

 private:
  void poll();
  void finish(PollFindings findings);
  void schedule();

  const PollContext& context_;
  SourceClient source_;
  std::unique_ptr<PollRound> round_;
  PollFindings findings_;
  bool is_running_ = false, is_urgent_ = false;
  int64_t polls_ = 0;
  std::optional<Instant> failing_since_;
  io::Timer timer_;
};

}  // namespace moldau::mirror
