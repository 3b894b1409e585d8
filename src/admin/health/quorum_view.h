// QuorumView: the controller quorum as its leader describes it, and which members provably follow that leader now. Pure.
//
// One DescribeQuorum response proves little: a leader that is cut off responds for some seconds more, and a member that
// has just died still has a recent fetch. So two responses of one epoch are compared:
//   1. A member is caught up if it fetched between the two and has everything that was committed at the first.
//   2. The leader is confirmed if a majority of the voters is caught up.
#pragma once
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "base/uuid.h"

namespace moldau::protocol {
struct DescribeQuorumResponse;
}

namespace moldau::health {

struct QuorumMember {
  int32_t id = -1;
  Uuid directory_id;  // zero for the voters of a static quorum
  bool is_voter = false;
  int64_t log_end = -1;
  WallMs last_fetch_ms = -1;  // by the leader's clock
  bool has_fetched = false;   // between two looks; set by mark_caught_up(), as the next
  bool caught_up = false;
};

struct QuorumView {
  int32_t leader = -1;
  int32_t epoch = -1;
  int64_t high_watermark = -1;
  std::vector<QuorumMember> members;  // voters, then observers

  const QuorumMember* voter(int32_t id) const;  // null: `id` has no vote
  bool is_caught_up(int32_t id) const;
  int64_t voter_count() const;
  int64_t caught_up_voter_count() const;
  bool is_confirmed() const;
};

constexpr int64_t majority_of(int64_t voters) {
  return voters / 2 + 1;
}

// Nothing if the response has an error.
std::optional<QuorumView> read_quorum(const protocol::DescribeQuorumResponse& response);

// NOT_CONTROLLER, with advice.
std::unexpected<Error> no_controller(std::string_view why);

// Returns `later` with caught_up set. If the leader has changed between the two, no member is caught up.
QuorumView mark_caught_up(const QuorumView& earlier, QuorumView later);

// Whether another look can show more: a member is not caught up, but has fetched within the last `window`.
bool expects_more_fetches(const QuorumView& view, Duration window);

// Compares later looks with the first, until all members that may still fetch have done so, or `window` has passed.
class QuorumConfirmation {
 public:
  static constexpr Duration kPollInterval = std::chrono::milliseconds(50);

  QuorumConfirmation(QuorumView first, Instant now, Duration window)
      : first_(std::move(first)), until_(now + window), window_(window) {}

  // The confirmed view, or NOT_CONTROLLER. Nothing: look again after kPollInterval.
  std::optional<Result<QuorumView>> add(QuorumView look, Instant now);

 private:
  QuorumView first_;
  Instant until_;
  Duration window_;
};

}  // namespace moldau::health
