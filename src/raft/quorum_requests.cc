// Quorum: what other nodes ask and answer.
#include <algorithm>

#include "raft/quorum.h"

namespace moldau {
namespace {

// Between voters that notice their leader's end together: enough for an election, so that they don't split the vote.
constexpr Duration kTurnToStand = std::chrono::milliseconds(100);
constexpr int64_t kDisconnectsOfTheDead = 3;  // in a row: the leader is taken for dead
constexpr int kElectionsToYield = 5;

}  // namespace

// ---- requests

void Quorum::on_voter_heard(BrokerId voter, bool formatted, const OffsetAndEpoch& log_end, Instant now) {
  if (voter == start_.self.id || !start_.voters.find(voter)) return;
  bool complete = restarted_.hear(voter, log_end);
  if (fresh_) complete = fresh_->hear(voter, formatted, log_end, now);
  if (complete && (role_ == Role::kUnattached || (role_ == Role::kFollower && now >= deadline_)))
    deadline_ = now + soon();
}

// As Kafka 4 decides it, role by role: a pre-vote is granted by whoever has no live leader. Other than in Kafka, one that follows
// without a vote hasn't either once its leader is silent: the voters that it doesn't know yet may need its vote.
bool Quorum::may_vote(const VoteRequest& request, Instant now) const {
  if (fresh_ && !fresh_->may_grant(request.log_end)) return false;
  if (!restarted_.may_elect(request.log_end, now)) return false;
  const bool current =
      is_up_to_date(request.log_end, log_end_) && is_up_to_date(request.log_end, start_.flushed_end);
  switch (role_) {
    case Role::kUnattached:
    case Role::kProspective:
      if (request.pre_vote) return current;
      if (voted_for_) return voted_for_->means(request.candidate);
      return leader_ == kNoBroker && current;
    case Role::kFollower: return request.pre_vote && current && (!has_fetched_ || now >= deadline_);
    case Role::kCandidate:
    case Role::kResigned: return request.pre_vote && current;
    case Role::kLeader: return request.pre_vote && current && !high_watermark_;
  }
  return false;
}

VoteResponse Quorum::on_vote(const VoteRequest& request, Instant now) {
  VoteResponse response;
  // A candidate is one epoch past all that it has written.
  const bool possible =
      request.candidate.id >= BrokerId(0) && request.log_end.offset >= Offset(0) &&
      request.log_end.epoch >= LeaderEpoch(0) &&
      (request.pre_vote ? request.log_end.epoch <= request.epoch : request.log_end.epoch < request.epoch);
  if (!possible)
    response.error = ErrorCode::kInvalidRequest;
  else if (request.epoch < epoch_)
    response.error = ErrorCode::kFencedLeaderEpoch;
  if (response.error == ErrorCode::kNone) {
    if (request.epoch > epoch_) become_unattached(request.epoch, now);
    response.granted = may_vote(request, now);
    if (response.granted && !request.pre_vote && !voted_for_) {
      // Whoever gets the vote has as good a chance as this node: it waits for the outcome.
      voted_for_ = request.candidate;
      role_ = Role::kUnattached;
      wait_for_election(now);
      persist();
    }
  }
  response.leader = leader();
  response.leader_endpoints = leader_endpoints_;
  return response;
}

// Somebody leads in an epoch, or did until now.
EpochResponse Quorum::on_epoch(const EpochLeader& leader, const std::vector<VoterEndpoint>& endpoints,
                               Instant now) {
  EpochResponse response;
  const bool other = leader.epoch == epoch_ && leader_ != kNoBroker && leader_ != leader.leader;
  if (leader.epoch < epoch_)
    response.error = ErrorCode::kFencedLeaderEpoch;
  else if (leader.leader < BrokerId(0) || leader.leader == start_.self.id || other)
    response.error = ErrorCode::kInvalidRequest;
  else
    hear(leader, endpoints, now);
  response.leader = this->leader();
  response.leader_endpoints = leader_endpoints_;
  return response;
}

EpochResponse Quorum::on_begin_epoch(const EpochLeader& leader, const std::vector<VoterEndpoint>& endpoints,
                                     Instant now) {
  return on_epoch(leader, endpoints, now);
}

EpochResponse Quorum::on_end_epoch(const EpochLeader& leader, const std::vector<ReplicaKey>& successors,
                                   Instant now) {
  EpochResponse response = on_epoch(leader, {}, now);
  if (response.error != ErrorCode::kNone || role_ != Role::kFollower || leader_ != leader.leader)
    return response;
  // The first successor stands at once, each later one after twice the pause.
  has_fetched_ = false;
  ended_epoch_ = epoch_;
  const auto at =
      std::ranges::find_if(successors, [&](const ReplicaKey& key) { return key.id == start_.self.id; });
  const auto behind = static_cast<int>(successors.end() - at);
  const Duration longest = start_.times.election_backoff_max;
  if (at == successors.end())
    deadline_ = std::min(deadline_, now + chance(longest + Duration(1)));
  else if (at == successors.begin())
    deadline_ = now;
  else
    deadline_ =
        std::min(deadline_, now + longest / (1L << std::min(behind, 20)) + chance(longest / 8 + Duration(1)));
  return response;
}

ErrorCode Quorum::check_leader_request(LeaderEpoch epoch) const {
  if (epoch < epoch_) return ErrorCode::kFencedLeaderEpoch;
  if (epoch > epoch_) return ErrorCode::kUnknownLeaderEpoch;
  return role_ == Role::kLeader ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower;
}

void Quorum::on_fetch(const ReplicaKey& from, Offset offset, bool valid, Instant now, WallMs wall_now) {
  if (!progress_) return;
  if (!valid) return progress_->on_contact(from, now);
  if (progress_->on_fetch(from, offset, log_end_.offset, now, wall_now)) leader_committed();
}

// ---- answers

// Somebody says who leads in which epoch.
void Quorum::hear(const EpochLeader& leader, const std::vector<VoterEndpoint>& endpoints, Instant now) {
  if (leader.epoch < epoch_) return;
  const bool somebody_else = leader.leader != kNoBroker && leader.leader != start_.self.id;
  // controller.quorum.voters decides where a static voter is reached, whatever endpoints it announces.
  std::vector<VoterEndpoint> at;
  if (somebody_else && (endpoints.empty() || !start_.dynamic_voters)) at = known_endpoints(leader.leader);
  if (at.empty()) at = endpoints;
  // A response gives the address of the listener that the request used. It must not be passed on for another one.
  for (VoterEndpoint& one : at)
    if (one.listener.empty()) one.listener = start_.listener;
  // The first is used. The leader's own first listener may have another security protocol.
  std::ranges::stable_partition(at,
                                [&](const VoterEndpoint& one) { return one.listener == start_.listener; });
  const bool reachable = somebody_else && !at.empty();
  if (leader.epoch > epoch_) {
    if (reachable) return become_follower(leader, std::move(at), now);
    // A voter that was just formatted has found an older quorum. A voter with its log must win before two empty ones can.
    const bool yields = epoch_ == LeaderEpoch(0) && !fresh_;
    become_unattached(leader.epoch, now);
    if (yields)
      deadline_ =
          std::max(deadline_, now + std::min(start_.times.election_timeout, kForever / kElectionsToYield) *
                                        kElectionsToYield);
    return;
  }
  // One that lost touch with the leader asks the others to the end: that one of them still hears it decides nothing.
  const bool seeks = role_ == Role::kUnattached || role_ == Role::kCandidate ||
                     (role_ == Role::kProspective && leader_ == kNoBroker);
  // A voter with two processes can elect two leaders in one epoch. Only a log without records of that epoch fits both.
  const bool prefers_rival = role_ == Role::kFollower && !has_fetched_ && leader.leader != leader_ &&
                             std::max(log_end_.epoch, start_.flushed_end.epoch) < epoch_;
  if ((seeks || prefers_rival) && reachable) return become_follower(leader, std::move(at), now);
  // An observer asks others once its leader is silent; if they name the same one, that is whom to ask again. (KAFKA-19354)
  if (role_ == Role::kFollower && !is_voter() && reachable && leader == this->leader() && now >= deadline_) {
    leader_endpoints_ = std::move(at);
    deadline_ = now + start_.times.fetch_timeout;
  }
}

void Quorum::on_vote_answer(const VoteRequest& asked, BrokerId from, const VoteResponse& response,
                            Instant now) {
  hear(response.leader, response.leader_endpoints, now);
  const bool open =
      asked.epoch == epoch_ && role_ == (asked.pre_vote ? Role::kProspective : Role::kCandidate);
  if (!open) return;
  if (response.error != ErrorCode::kNone) return ballot_.retry(from, now + start_.times.retry_backoff);
  // This request may have overtaken the EndQuorumEpoch, without which that voter refuses pre-votes.
  if (!response.granted && asked.pre_vote && ended_epoch_ == epoch_ && from != leader_)
    return ballot_.retry(from, now + kTurnToStand);
  const bool taken_for_dead = leader_ != kNoBroker && disconnects_ >= kDisconnectsOfTheDead;
  if (response.granted || !taken_for_dead) return ballot_.record(from, response.granted);
  // That voter may not have noticed yet: it waits for its disk, or is Kafka's.
  if (from != response.leader.leader) return ballot_.retry(from, now + kTurnToStand);
  disconnects_ = 0;  // the leader lives, and may need this node's fetches for its majority
  leave_prospective(now);
}

void Quorum::on_vote_lost(const VoteRequest& asked, BrokerId from, Instant now) {
  const bool open =
      asked.epoch == epoch_ && role_ == (asked.pre_vote ? Role::kProspective : Role::kCandidate);
  if (open) ballot_.retry(from, now + start_.times.retry_backoff);
}

void Quorum::on_epoch_answer(const EpochResponse& response, Instant now) {
  hear(response.leader, response.leader_endpoints, now);
}

bool Quorum::on_fetch_answer(ErrorCode error, const EpochLeader& leader,
                             const std::vector<VoterEndpoint>& endpoints, LeaderEpoch asked_in, Instant now) {
  fetching_ = false;
  const bool of_leader =
      error == ErrorCode::kNone && asked_in == epoch_ && role_ == Role::kFollower && leader == this->leader();
  if (of_leader) {
    disconnects_ = 0;
    if (ended_epoch_ !=
        epoch_) {  // else EndQuorumEpoch has overtaken it, and the election mustn't be put off
      has_fetched_ = true;
      deadline_ = now + start_.times.fetch_timeout;
    }
    fetch_not_before_ = now;
    return true;
  }
  const EpochLeader before = this->leader();
  const bool asked_leader = role_ == Role::kFollower && now < deadline_;
  on_fetch_lost(now);
  // Another node may be at the leader's address, even this one. If it names the same leader, that is no reason to ask there again.
  if (!asked_leader || leader != before) hear(leader, endpoints, now);
  if (this->leader() != before) fetch_not_before_ = now;
  return false;
}

void Quorum::on_fetch_lost(Instant now) {
  fetching_ = false;
  fetch_not_before_ = now + start_.times.retry_backoff;
  // Nobody tells an observer of a new leader, and its broker's session runs meanwhile: after a second failure it asks the others.
  if (role_ == Role::kFollower && !may_stand() && !std::exchange(has_fetched_, false)) deadline_ = now;
  // The other voters may have restarted too, and wait to hear of this log.
  if (role_ == Role::kFollower && restarted_.waits(now) && !has_fetched_)
    deadline_ = std::min(deadline_, now + soon());
}

// A process that has ended refuses connections: no need to sit out the fetch timeout, as Kafka does. A wrong guess deposes nobody
// unless a majority shares it (R6). A voter grants pre-votes one failure before it asks for them, so the first to ask gets them.
void Quorum::on_fetch_disconnected(Instant now) {
  on_fetch_lost(now);
  if (role_ != Role::kFollower || !may_stand()) return;
  if (++disconnects_ == kDisconnectsOfTheDead - 1) has_fetched_ = false;
  if (disconnects_ < kDisconnectsOfTheDead) return;
  const auto before = std::ranges::count_if(
      start_.voters.ids(), [&](BrokerId id) { return id != leader_ && id < start_.self.id; });
  deadline_ = std::min(deadline_, now + before * kTurnToStand);
}

void Quorum::on_leader_high_watermark(LeaderEpoch epoch, Offset high_watermark) {
  if (role_ != Role::kFollower || epoch != epoch_) return;
  const bool caught_up = high_watermark >= Offset(0) && log_end_.offset >= high_watermark;
  if (caught_up) restarted_ = {};
  if (fresh_ && caught_up) {
    fresh_.reset();
    out_.committed = high_watermark_;  // who waited for this is told, though no more is committed than before
  }
  on_committed(epoch, high_watermark);
}

void Quorum::on_committed(LeaderEpoch epoch, Offset end) {
  if (role_ != Role::kFollower || epoch != epoch_) return;
  const Offset known = std::min(end, log_end_.offset);
  if (known < Offset(0) || (high_watermark_ && known <= *high_watermark_)) return;
  out_.committed = high_watermark_ = known;
}

// The leader, while it answers; without one whoever may know of one, in turn.
std::optional<FetchTarget> Quorum::fetch_target(Instant now) {
  const bool follows = role_ == Role::kFollower;
  if (fetching_ || now < fetch_not_before_ || (!follows && role_ != Role::kUnattached)) return std::nullopt;
  if (follows && (now < deadline_ || !seekable())) {
    fetching_ = true;
    return FetchTarget{epoch_, leader_endpoints_.front()};
  }
  const std::vector<VoterEndpoint> others = others_to_ask();
  if (others.empty()) return std::nullopt;
  fetching_ = true;
  return FetchTarget{epoch_, others[next_bootstrap_++ % others.size()]};
}

bool Quorum::seekable() const {
  return !start_.bootstrap.empty() || start_.voters.size() > (is_voter() ? 1U : 0U);
}

std::vector<VoterEndpoint> Quorum::others_to_ask() const {
  std::vector<VoterEndpoint> out = start_.bootstrap;
  for (const auto& [id, node] : start_.voters.nodes())
    if (id != start_.self.id && !node.endpoints.empty())
      out.push_back(preferred_endpoint(node.endpoints, start_.listener));
  return out;
}

}  // namespace moldau
