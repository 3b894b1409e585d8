// FreshVoter: what a voter of a static quorum may do whose directories were never formatted, until it knows more. (KIP-1262) A
// wiped disk looks like a new one. Formatting by hand kept it out; without, two of three whose disks were wiped while the third is
// down would elect each other, and begin another cluster than the one that the third has the data of. Even one that was wiped could
// vote for a log that lacks what it has acknowledged. Pure; owned by Quorum.
//
// It neither stands nor grants a vote, pre-votes included, until either
//   heard    it has heard from every other voter how far its log is. From then on it grants only to one whose log is at least as
//            long as each of those, and doesn't stand while a longer one is known, nor while a formatted voter is about whose log is
//            as long: that one knows the cluster's id, and can win
//   caught up  it has found a leader, and has all that is committed there: it is a voter like any other (Quorum drops this)
//
// The same holds for a formatted voter whose metadata log was removed. In a dynamic quorum it lost the list of voters
// with the log, so only catching up ends its wait.
// It also holds for a voter whose log predates a recovery, so that even a majority of those cannot elect an old log.
#pragma once
#include <map>
#include <vector>

#include "base/time.h"
#include "raft/voter_set.h"

namespace moldau {

inline bool is_up_to_date(const OffsetAndEpoch& candidate, const OffsetAndEpoch& other) {
  return candidate.epoch > other.epoch ||
         (candidate.epoch == other.epoch && candidate.offset >= other.offset);
}

// `moldau quorum recover` skips at least this many epochs. Elections alone do not, because each leader writes a record.
inline constexpr int32_t kRecoveryEpochGap = 100'000;

// Whether a log whose last record has epoch `log` is from before a recovery, given that the quorum has reached `current`.
inline bool predates_recovery(LeaderEpoch log, LeaderEpoch current) {
  return int64_t{current.value} - log.value >= kRecoveryEpochGap;
}

class FreshVoter {
 public:
  // `silent_after`: a formatted voter isn't waited for any more after so long a silence.
  FreshVoter(const VoterSet& voters, BrokerId self, Duration silent_after) : silent_after_(silent_after) {
    for (const BrokerId id : voters.ids())
      if (id != self) missing_.push_back(id);
  }

  // For a node that doesn't know which voters it would have to hear.
  static FreshVoter without_voters() {
    FreshVoter voter({}, kNoBroker, {});
    voter.knows_voters_ = false;
    return voter;
  }

  // A request of that voter says where its log ends, and whether it knows its cluster's id. True: it was the last one missing.
  bool hear(BrokerId voter, bool formatted, const OffsetAndEpoch& log_end, Instant now) {
    const bool last = std::erase(missing_, voter) > 0 && missing_.empty();
    heard_[voter] = {formatted, log_end, now};
    return last;
  }
  const std::vector<BrokerId>& missing() const { return missing_; }

  bool may_grant(const OffsetAndEpoch& candidate_end) const {
    if (!knows_voters_ || !missing_.empty()) return false;
    for (const auto& [id, heard] : heard_)
      if (!is_up_to_date(candidate_end, heard.log_end)) return false;
    return true;
  }
  bool may_stand(const OffsetAndEpoch& own_end, Instant now) const {
    if (!may_grant(own_end)) return false;
    for (const auto& [id, heard] : heard_)
      if (heard.formatted && now - heard.at < silent_after_ && is_up_to_date(heard.log_end, own_end))
        return false;
    return true;
  }

 private:
  struct Heard {
    bool formatted = false;
    OffsetAndEpoch log_end;
    Instant at;
  };

  Duration silent_after_;
  bool knows_voters_ = true;
  std::vector<BrokerId> missing_;  // other voters that haven't been heard
  std::map<BrokerId, Heard> heard_;
};

}  // namespace moldau
