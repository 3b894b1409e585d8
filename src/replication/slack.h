// The leader's rules for quorum acknowledgements (docs/internals/quorum-acks.md): how far a partition with slack is committed, and
// which ISR and slack to propose. Pure.
//
// Invariants
//   Q1  no member's log differs from the committed log below the committed end; it may be shorter
//   Q2  at most `slack` clean members lack a committed record
#pragma once
#include <optional>
#include <span>
#include <vector>

#include "replication/follower_state.h"
#include "replication/leader_term.h"

namespace moldau {

// The leader's knowledge at one moment.
struct LeaderProgressView {
  BrokerId self;
  Offset log_end;
  const LeaderTerm& term;
  std::span<const FollowerState> followers;

  // The largest offset that `count` of these replicas have reached; -1 if there are fewer.
  Offset reached_by(size_t count, std::span<const BrokerId> replicas) const;
  // What the committed members and slack allow to commit; -1 while a member is unverified.
  Offset committable() const;
};

struct SlackProposal {
  std::vector<BrokerId> isr;
  int8_t slack = 0;
};

class SlackProposer {
 public:
  static constexpr Duration kPatience = std::chrono::milliseconds(200);
  static constexpr Duration kRetryBackoff = std::chrono::milliseconds(50);

  struct Input {
    LeaderProgressView progress;
    const BrokerView& brokers;
    size_t k = 1;
    bool wants_no_slack = false;
    Offset mark;  // the larger of the high watermark and the start of the leader epoch
    Duration max_lag{};
    Instant now;
    bool has_uncommitted = false;  // the high watermark is below the log end
  };

  // Whether the members or the slack should change, even if that isn't safe yet.
  static bool wants_change(const Input& input);
  // The proposal that is wanted and safe now. A member that prevents it for kPatience is left out, if k remain.
  // An idle partition without slack waits for each member's first fetch instead.
  std::optional<SlackProposal> propose(const Input& input);
  // When propose() may give another result without new input.
  std::optional<Instant> next_attempt(Instant now) const;

  // A replica that is still refused after all subsets were tried is left out for longer.
  void on_refused(Instant now) {
    not_before_ = now + (refusals_ < 8 ? kRetryBackoff : Duration(std::chrono::seconds(1)));
  }
  // The controller does not say which replica is ineligible, so the next proposal has another subset of those that join.
  void on_ineligible() { ++refusals_; }
  void on_changed() {
    blocked_since_.reset();
    refusals_ = 0;
  }

 private:
  std::optional<Instant> blocked_since_;
  Instant not_before_ = Instant::min();
  uint64_t refusals_ = 0;
};

}  // namespace moldau
