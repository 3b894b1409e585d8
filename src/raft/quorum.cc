#include "raft/quorum.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/assert.h"
#include "base/planted_bug.h"
#include "raft/static_voters.h"

namespace moldau {
namespace {

// Of a start that knows no leader: pre-votes make it harmless.
constexpr Duration kFirstElectionWithin = std::chrono::milliseconds(100);
constexpr Duration kLongestRestartWait = std::chrono::seconds(5);

// R7
std::optional<FreshVoter> restriction(const Quorum::Start& start) {
  const bool is_voter = start.voters.contains(start.self);
  if (start.fresh && is_voter) return FreshVoter(start.voters, start.self.id, 2 * start.times.fetch_timeout);
  if (!start.lost_log) return std::nullopt;
  if (start.dynamic_voters || !is_voter) return FreshVoter::without_voters();
  // It knows the cluster id, so it doesn't leave the election to other formatted voters.
  return FreshVoter(start.voters, start.self.id, Duration(0));
}

void restrict_after_recovery(std::optional<FreshVoter>& fresh, const Quorum::Start& start,
                             const OffsetAndEpoch& log_end, LeaderEpoch epoch) {
  if (!fresh && predates_recovery(log_end.epoch, epoch))
    fresh.emplace(start.voters, start.self.id, Duration(0));
}

}  // namespace

Result<Quorum> Quorum::restore(Start start, const std::optional<ElectionState>& stored,
                               const OffsetAndEpoch& log_end, Instant now) {
  const std::vector<BrokerId> voters = start.voters.ids();
  // A node that has never had a record has not joined the quorum that its quorum-state names.
  const bool has_joined = log_end.offset > Offset(0) || start.flushed_end.offset > Offset(0);
  if (stored && has_joined && !start.dynamic_voters && stored->version == 0 && !stored->voters.empty() &&
      !voters.empty() && stored->voters != voters)
    return fail(
        ErrorCode::kInconsistentVoterSet,
        fmt::format("quorum-state was written by a quorum whose voters differ from "
                    "controller.quorum.voters: they were {0}, and are now {1}. A static quorum cannot "
                    "change its voters. First stop every controller that runs with the new list, "
                    "because those can elect a second leader. Then set the former voters on all nodes "
                    "(docs/concepts/quorum.md)",
                    join_node_ids(stored->voters), join_node_ids(voters)));
  Quorum q(std::move(start));
  q.log_end_ = log_end;
  q.persisted_ = stored;
  const LeaderEpoch stored_epoch = stored ? stored->epoch : LeaderEpoch(0);
  q.epoch_ = std::max({stored_epoch, log_end.epoch, q.start_.flushed_end.epoch});
  const BrokerId self = q.start_.self.id;
  if (!is_planted(PlantedBug::kFreshVoterVotesAtOnce)) q.fresh_ = restriction(q.start_);
  restrict_after_recovery(q.fresh_, q.start_, log_end, q.epoch_);
  // The followers of a silent leader ask for votes after the fetch timeout.
  if (q.start_.restarted && q.is_voter())
    q.restarted_ = {
        voters.size() - 1, now,
        std::min(q.start_.times.fetch_timeout + q.start_.times.election_timeout, kLongestRestartWait)};
  if (stored && stored_epoch == q.epoch_) {
    if (stored->voted_for != kNoBroker) q.voted_for_ = ReplicaKey{stored->voted_for, stored->voted_directory};
    if (stored->leader == self && q.may_stand()) {
      q.role_ = Role::kResigned;
      q.voted_for_ = q.start_.self;  // R5: it had to vote for itself to lead
      q.out_.end_epoch =
          LeaderProgress(q.start_.self, q.start_.voters, Offset(0), Duration(1), now).successors();
    } else if (stored->leader != kNoBroker && stored->leader != self) {
      q.leader_ = stored->leader;
      q.leader_endpoints_ = q.known_endpoints(stored->leader);
      if (!q.leader_endpoints_.empty()) q.role_ = Role::kFollower;
    }
  }
  if (is_planted(PlantedBug::kLeaderContinuesEpoch) && q.role_ == Role::kResigned)
    q.out_ = {}, q.become_leader(now);
  else if (q.role_ == Role::kFollower)
    q.deadline_ = now + q.start_.times.fetch_timeout;
  else if (q.start_.voters.is_only(q.start_.self))
    q.deadline_ = now;
  else
    q.deadline_ = now + q.soon();
  return q;
}

Duration Quorum::soon() {
  return chance(kFirstElectionWithin);
}

// ---- time

void Quorum::poll(Instant now) {
  while (step(now)) {
  }
}

bool Quorum::step(Instant now) {
  // R8: it has requested votes for a log that it no longer has.
  if ((role_ == Role::kProspective || role_ == Role::kCandidate) &&
      !is_up_to_date(log_end_, start_.flushed_end))
    become_unattached(epoch_, now);
  switch (role_) {
    case Role::kResigned:
      if ((may_stand() && !holds_back(now)) || now < deadline_) return stand_if_due(now);
      leader_ = kNoBroker;
      role_ = Role::kUnattached;
      return true;
    case Role::kUnattached:
    case Role::kFollower: return stand_if_due(now);
    case Role::kProspective:
      if (ballot_.won() || is_planted(PlantedBug::kNoPreVote)) return become_candidate(now), true;
      if (ballot_.lost() || now >= deadline_) return leave_prospective(now), true;
      ask_votes(now);
      return false;
    case Role::kCandidate:
      if (ballot_.won()) return become_leader(now), true;
      if (ballot_.lost() && !pausing_) {
        // Several candidates: whoever waits longest lets the others through.
        pausing_ = true;
        const Duration longest = start_.times.election_backoff_max;
        const int64_t factor = int64_t{1} << std::min(refused_++, 20);
        const Duration first = start_.times.retry_backoff;
        const Duration wait = first > longest / factor ? longest : first * factor;
        deadline_ = now + wait / 2 + chance(wait / 2 + Duration(1));
      }
      if (now >= deadline_) return become_prospective(now), true;
      if (!pausing_) ask_votes(now);
      return false;
    case Role::kLeader:
      if (progress_->lost_majority(now) && !is_planted(PlantedBug::kNoCheckQuorum)) return resign(now), true;
      for (const BrokerId voter : progress_->to_tell(now)) out_.begin_epoch.push_back(voter);
      return false;
  }
  return false;
}

bool Quorum::stand_if_due(Instant now) {
  if (!may_stand() || now < deadline_ || holds_back(now)) return false;
  become_prospective(now);
  return true;
}

Instant Quorum::next(Instant now) const {
  switch (role_) {
    case Role::kLeader: return progress_->next();
    case Role::kProspective:
    case Role::kCandidate: return pausing_ ? deadline_ : std::min(deadline_, ballot_.next());
    default: {
      const bool fetches = role_ == Role::kFollower || (role_ == Role::kUnattached && seekable());
      const Instant fetch =
          fetches && !fetching_ && fetch_not_before_ > now ? fetch_not_before_ : Instant::max();
      // One that holds back asks the others all the time, and looks again at each answer.
      const bool acts = (may_stand() && !holds_back(now)) || role_ == Role::kResigned;
      return std::min(acts ? deadline_ : restarted_.next(now), fetch);
    }
  }
}

void Quorum::ask_votes(Instant now) {
  const VoteRequest request{start_.self, epoch_, log_end_, role_ == Role::kProspective};
  for (const BrokerId voter : ballot_.ask(now)) out_.votes.emplace_back(voter, request);
}

// ---- roles

void Quorum::wait_for_election(Instant now) {
  deadline_ = now + start_.times.election_timeout + chance(start_.times.election_timeout);
}

void Quorum::persist() {
  ElectionState state{.epoch = epoch_, .leader = leader_};
  if (voted_for_) state.voted_for = voted_for_->id;
  if (start_.dynamic_voters) {
    state.version = 1;
    if (voted_for_) state.voted_directory = voted_for_->directory_id;
  } else {
    state.voters = start_.voters.ids();
  }
  // A leader isn't written with its vote, as in Kafka: it can only have voted for itself.
  if (leader_ == start_.self.id) state.voted_for = kNoBroker, state.voted_directory = {};
  if (persisted_ == state) return;
  persisted_ = out_.persist = state;
}

void Quorum::become_unattached(LeaderEpoch epoch, Instant now) {
  const bool waits = role_ == Role::kUnattached || role_ == Role::kProspective || role_ == Role::kCandidate;
  if (epoch > epoch_) voted_for_.reset();
  if (leader_ != kNoBroker) out_.leader_changed = true;
  epoch_ = epoch;
  restrict_after_recovery(fresh_, start_, log_end_, epoch_);
  leader_ = kNoBroker;
  leader_endpoints_.clear();
  role_ = Role::kUnattached;
  fetching_ = false;  // whom it asked may not be there to answer
  progress_.reset();
  // An election that goes on elsewhere doesn't put off this node's own for ever.
  if (!waits || pausing_) wait_for_election(now);
  pausing_ = false;
  persist();
}

void Quorum::become_prospective(Instant now) {
  if (role_ == Role::kResigned) leader_ = kNoBroker;
  role_ = Role::kProspective;
  pausing_ = false;
  ballot_ = Ballot(start_.voters, start_.self.id);
  wait_for_election(now);
}

void Quorum::leave_prospective(Instant now) {
  if (leader_ != kNoBroker && !leader_endpoints_.empty()) {
    role_ = Role::kFollower;
    has_fetched_ = false;
    deadline_ = now + (restarted_.waits(now) ? soon() : start_.times.fetch_timeout);
    return;
  }
  role_ = Role::kUnattached;
  wait_for_election(now);
  // Of several that begin together the others may just not have heard from everybody yet. A pre-vote disturbs nobody.
  if (compares_logs(now)) deadline_ = now + soon();
}

void Quorum::become_candidate(Instant now) {
  ++epoch_;
  if (leader_ != kNoBroker) out_.leader_changed = true;
  leader_ = kNoBroker;
  leader_endpoints_.clear();
  voted_for_ = start_.self;
  role_ = Role::kCandidate;
  pausing_ = false;
  ballot_ = Ballot(start_.voters, start_.self.id);
  wait_for_election(now);
  persist();
}

void Quorum::become_leader(Instant now) {
  role_ = Role::kLeader;
  refused_ = 0;
  leader_ = start_.self.id;
  high_watermark_.reset();
  progress_.emplace(start_.self, start_.voters, log_end_.offset, start_.times.fetch_timeout, now);
  out_.leader_changed = true;
  out_.append = LeaderChange{epoch_, leader_, start_.voters.ids(), ballot_.granted()};
  persist();
}

void Quorum::become_follower(const EpochLeader& leader, std::vector<VoterEndpoint> endpoints, Instant now) {
  if (leader.epoch > epoch_) voted_for_.reset();
  out_.leader_changed = true;
  epoch_ = leader.epoch;
  restrict_after_recovery(fresh_, start_, log_end_, epoch_);
  leader_ = leader.leader;
  leader_endpoints_ = std::move(endpoints);
  role_ = Role::kFollower;
  refused_ = 0;
  pausing_ = false;
  has_fetched_ = false;
  disconnects_ = 0;
  progress_.reset();
  fetching_ = false;
  fetch_not_before_ = now;
  deadline_ = now + start_.times.fetch_timeout;
  persist();
}

void Quorum::resign(Instant now) {
  if (role_ != Role::kLeader) return;
  out_.end_epoch = progress_->successors();
  out_.append.reset();
  out_.begin_epoch.clear();
  role_ = Role::kResigned;
  voted_for_ = start_.self;
  leader_ = kNoBroker;
  progress_.reset();
  out_.leader_changed = true;
  wait_for_election(now);
}

// ---- the own log

void Quorum::on_log_end(const OffsetAndEpoch& end, const OffsetAndEpoch& flushed_end) {
  ASSERT(role_ != Role::kLeader || is_up_to_date(end, flushed_end), "R8");
  log_end_ = end;
  start_.flushed_end = flushed_end;
  if (high_watermark_ > end.offset) high_watermark_ = end.offset;  // only after damage
}

void Quorum::on_durable(Offset end) {
  if (progress_ && progress_->on_own_durable(end)) leader_committed();
}

void Quorum::leader_committed() {
  out_.committed = high_watermark_ = progress_->high_watermark();
  fresh_.reset();  // a majority has what it has
  restarted_ = {};
}

void Quorum::set_voters(const VoterSet& voters, bool dynamic, bool leaving, Instant now) {
  start_.leaving = leaving;
  const bool same = start_.voters == voters && start_.dynamic_voters == dynamic;
  start_.voters = voters;
  start_.dynamic_voters = dynamic;
  if (progress_ && !same) progress_->set_voters(voters, now);
  if ((role_ == Role::kProspective || role_ == Role::kCandidate) && !may_stand())
    become_unattached(epoch_, now);
}

std::vector<VoterEndpoint> Quorum::known_endpoints(BrokerId id) const {
  const VoterNode* voter = start_.voters.find(id);
  if (!voter) return {};
  std::vector<VoterEndpoint> out = voter->endpoints;
  std::ranges::stable_partition(out, [&](const VoterEndpoint& at) { return at.listener == start_.listener; });
  return out;
}

}  // namespace moldau
