#include "replication/slack.h"

#include <algorithm>
#include <limits>

#include "base/planted_bug.h"

namespace moldau {
namespace {

using Input = SlackProposer::Input;

const FollowerState* find_follower(const LeaderProgressView& view, BrokerId id) {
  const auto at = std::ranges::find(view.followers, id, &FollowerState::id);
  return at == view.followers.end() ? nullptr : &*at;
}

Offset log_end_of(const LeaderProgressView& view, BrokerId id) {
  if (id == view.self) return view.log_end;
  const FollowerState* follower = find_follower(view, id);
  return follower ? follower->log_end : Offset(-1);
}

bool has_fetched(const LeaderProgressView& view, BrokerId id) {
  const FollowerState* follower = find_follower(view, id);
  return id == view.self || (follower && follower->verified);
}

// In the first leader epoch no log can diverge, because no other leader has written.
bool is_verified(const LeaderProgressView& view, BrokerId id) {
  return view.term.epoch == LeaderEpoch(0) || has_fetched(view, id);
}

// Nothing needs the slack yet, so followers may take their time to create their logs or to find the new leader.
bool awaits_first_fetches(const Input& in) {
  const LeaderTerm& term = in.progress.term;
  return term.slack == 0 && !in.has_uncommitted &&
         !std::ranges::all_of(term.isr, [&](BrokerId id) { return has_fetched(in.progress, id); });
}

int8_t slack_for(const Input& in, size_t isr_size) {
  if (in.wants_no_slack || isr_size <= in.k) return 0;
  return static_cast<int8_t>(std::min<size_t>(isr_size - in.k, std::numeric_limits<int8_t>::max()));
}

// With slack a follower may join below the mark, because the slack grows with it.
bool can_join(const Input& in, const FollowerState& follower) {
  const LeaderTerm& term = in.progress.term;
  if (is_planted(PlantedBug::kProposesUnverified) && !follower.verified && !lists(term.isr, follower.id))
    return !in.brokers.standing(follower.id).value_or(BrokerStanding{.fenced = true}).fenced;
  if (lists(term.isr, follower.id) || !follower.verified || !follower.fetched_since_isr_change) return false;
  if (lists(term.offline, follower.id)) return false;
  if (in.wants_no_slack ? follower.log_end < in.mark : lists(term.adding, follower.id)) return false;
  return follower.is_caught_up(in.progress.log_end, in.now, in.max_lag) &&
         follower.may_join(in.brokers, term.isr.size(), in.k);
}

bool prevents_proposal(const Input& in, BrokerId id) {
  if (id == in.progress.self) return false;
  const FollowerState* follower = find_follower(in.progress, id);
  if (!follower) return true;
  if (!is_verified(in.progress, id)) return !is_planted(PlantedBug::kProposesUnverified);
  if (in.wants_no_slack && follower->log_end < in.mark && !is_planted(PlantedBug::kProposesBelowMark))
    return true;
  return follower->verified ? !follower->is_eligible(in.brokers) : lists(in.progress.term.offline, id);
}

// Nullopt if this ISR is unsafe, or changes nothing.
std::optional<SlackProposal> proposal_for(const Input& in, std::vector<BrokerId> isr) {
  const LeaderTerm& term = in.progress.term;
  const int8_t slack = slack_for(in, isr.size());
  if (isr.size() < in.k || (isr == term.isr && slack == term.slack && term.other_members.empty()))
    return std::nullopt;
  if (in.progress.reached_by(isr.size() - static_cast<size_t>(slack), isr) < in.mark &&
      !is_planted(PlantedBug::kProposesBelowMark))
    return std::nullopt;  // Q2
  return SlackProposal{std::move(isr), slack};
}

// Bit n of `omitted` stands for the n-th replica that is not in the committed ISR.
std::vector<BrokerId> without_joiners(const LeaderTerm& term, std::span<const BrokerId> isr,
                                      uint64_t omitted) {
  std::vector<BrokerId> kept;
  for (const BrokerId id : isr) {
    const bool joins = !lists(term.isr, id);
    if (!joins || omitted % 2 == 0) kept.push_back(id);
    if (joins) omitted /= 2;
  }
  return kept;
}

}  // namespace

Offset LeaderProgressView::reached_by(size_t count, std::span<const BrokerId> replicas) const {
  Offset best(-1);
  for (const BrokerId candidate : replicas) {
    const Offset end = log_end_of(*this, candidate);
    if (end <= best) continue;
    const auto have =
        std::ranges::count_if(replicas, [&](BrokerId id) { return log_end_of(*this, id) >= end; });
    if (static_cast<size_t>(have) >= count) best = end;
  }
  return best;
}

Offset LeaderProgressView::committable() const {
  const auto verified = [this](BrokerId id) { return is_verified(*this, id); };
  const bool all_verified =
      std::ranges::all_of(term.isr, verified) && std::ranges::all_of(term.other_members, verified);
  if (term.slack > 0 && !all_verified && !is_planted(PlantedBug::kCommitsPastUnverified))
    return Offset(-1);  // Q1
  const size_t members = term.isr.size() + term.other_members.size();
  return reached_by(members - std::min(members, static_cast<size_t>(term.slack)), term.isr);  // Q2
}

bool SlackProposer::wants_change(const Input& in) {
  const LeaderTerm& term = in.progress.term;
  if (term.slack == 0 && in.wants_no_slack) return false;  // plain proposals do everything
  const auto joining = static_cast<size_t>(
      std::ranges::count_if(in.progress.followers, [&](const FollowerState& f) { return can_join(in, f); }));
  // After a new leader epoch with the same members, a stalled one would stop all commits until it lags too long.
  const auto verified = [&](BrokerId id) { return is_verified(in.progress, id); };
  const bool blocks_commits = term.slack > 0 && !std::ranges::all_of(term.isr, verified);
  if (joining == 0 && !blocks_commits && term.other_members.empty() &&
      term.slack == slack_for(in, term.isr.size()))
    return false;
  return term.isr.size() + joining >= in.k;
}

std::optional<SlackProposal> SlackProposer::propose(const Input& in) {
  if (!wants_change(in)) {
    blocked_since_.reset();
    return std::nullopt;
  }
  if (in.now < not_before_) return std::nullopt;
  std::vector<BrokerId> isr = in.progress.term.isr;
  for (const FollowerState& follower : in.progress.followers)
    if (can_join(in, follower)) isr.push_back(follower.id);
  if (isr.size() == in.progress.term.isr.size() && awaits_first_fetches(in)) return std::nullopt;
  if (std::erase_if(isr, [&](BrokerId id) { return prevents_proposal(in, id); }) > 0) {
    if (!blocked_since_) blocked_since_ = in.now;
    if (in.now - *blocked_since_ < kPatience || isr.size() < in.k) return std::nullopt;
  }
  if (refusals_ > 0 && !is_planted(PlantedBug::kRepeatsRefusedProposal)) {
    if (auto smaller = proposal_for(in, without_joiners(in.progress.term, isr, refusals_))) return smaller;
  }
  return proposal_for(in, std::move(isr));
}

std::optional<Instant> SlackProposer::next_attempt(Instant now) const {
  if (now < not_before_) return not_before_;
  if (blocked_since_ && now < *blocked_since_ + kPatience) return *blocked_since_ + kPatience;
  return std::nullopt;
}

}  // namespace moldau
