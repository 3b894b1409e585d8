#include "replication/leader.h"

#include <algorithm>

#include "base/assert.h"
#include "base/defaults.h"
#include "base/planted_bug.h"

namespace moldau {
namespace {

// How long the high watermark waits for the next append of an unfit follower outside the ISR, and how often a refused one is proposed.
constexpr Duration kUnfitPatience = std::chrono::seconds(1);
constexpr int64_t kPromptProposals = 3;

}  // namespace

Leader::Leader(BrokerId self, const BrokerView& brokers, Rules rules, Term term, Offset high_watermark,
               Offset log_end, Instant now, bool durable)
    : self_(self),
      brokers_(brokers),
      rules_(rules),
      term_(std::move(term)),
      elected_at_(now),
      epoch_start_(log_end),
      log_end_(log_end),
      high_watermark_(std::min(high_watermark, log_end)),
      durable_(durable) {
  set_replicas();
  for (FollowerState& follower : followers_)
    if (in_isr(follower.id)) follower.last_caught_up = now;
  raise_high_watermark(now);
}

// ---- what the metadata log says

bool Leader::change(Term term, Instant now) {
  ASSERT(term.epoch >= term_.epoch, "leader epochs rise");
  const bool elected_again = term.epoch > term_.epoch;
  if (awaited_ && (elected_again || term.partition_epoch >= *awaited_)) awaited_.reset();
  if (!elected_again && term.partition_epoch <= term_.partition_epoch) {  // H4
    term_.offline = std::move(term.offline);
    if (term.partition_epoch == term_.partition_epoch) {
      // The controller's response didn't say whether the change completed a reassignment.
      term_.reassigning = term.reassigning;
      term_.adding = std::move(term.adding);
      term_.removing = std::move(term.removing);
      term_.has_eligible = term.has_eligible;
    }
    return raise_high_watermark(now);
  }
  // With an epoch between that this broker hasn't seen, another one may have led: followers may have cut what they had.
  if (term.epoch.value > term_.epoch.value + 1) followers_.clear();
  for (FollowerState& follower : followers_)
    if (in_isr(follower.id) && !lists(term.isr, follower.id)) follower.unfit_at = now;
  term_ = std::move(term);
  pending_.reset();
  set_replicas();
  on_isr_changed();
  if (elected_again) {
    elected_at_ = now;
    epoch_start_ = log_end_;
    for (FollowerState& follower : followers_) follower.on_new_epoch(log_end_, in_isr(follower.id), now);
  }
  return raise_high_watermark(now);
}

void Leader::set_replicas() {
  std::vector<FollowerState> followers;
  for (BrokerId id : term_.replicas) {
    if (id == self_) continue;
    const FollowerState* known = find(id);
    followers.push_back(known ? *known : FollowerState{.id = id});
  }
  followers_ = std::move(followers);
}

// A follower that has left the ISR must fetch before it is proposed again: it may be stalled.
void Leader::on_isr_changed() {
  proposer_.on_changed();
  for (FollowerState& follower : followers_) {
    follower.fetched_since_isr_change = false;
    follower.refusals = 0;
  }
}

FollowerState* Leader::find(BrokerId id) {
  const auto at = std::ranges::find(followers_, id, &FollowerState::id);
  return at == followers_.end() ? nullptr : &*at;
}

bool Leader::in_isr(BrokerId id) const {
  return std::ranges::find(term_.isr, id) != term_.isr.end();
}

std::vector<BrokerId> Leader::maximal_isr() const {
  std::vector<BrokerId> all = term_.isr;
  if (pending_ && pending_->joins) all.push_back(*pending_->joins);
  if (pending_ && pending_->change.slack)
    for (const IsrMember& member : pending_->change.isr)
      if (!in_isr(member.id)) all.push_back(member.id);
  return all;
}

int32_t Leader::min_insync_replicas() const {
  if (rules_.min_insync_replicas != kMinIsrByReplicas) return rules_.min_insync_replicas;
  return min_isr_for(kMinIsrByReplicas, std::ranges::count_if(term_.replicas, [&](BrokerId id) {
                       return id.value >= 0 && !lists(term_.adding, id);
                     }));
}

size_t Leader::needed() const {
  const int32_t configured = std::max(min_insync_replicas(), rules_.quorum_required_acks);
  return std::min(static_cast<size_t>(configured), followers_.size() + 1);
}

// NoStallForNewReplicas
bool Leader::lacks_only_new_replicas() const {
  return term_.isr.size() < needed() && !term_.has_eligible && term_.slack == 0 &&
         std::ranges::all_of(
             followers_, [&](const FollowerState& f) { return in_isr(f.id) || lists(term_.adding, f.id); });
}

bool Leader::has_min_isr() const {
  return term_.isr.size() >= needed() || lacks_only_new_replicas();
}

bool Leader::has_min_maximal_isr() const {
  return term_.isr.size() + (pending_ && pending_->joins ? 1 : 0) >= needed() || lacks_only_new_replicas();
}

size_t Leader::in_sync_copies(Offset end) const {
  const auto has = [&](const FollowerState& f) { return f.log_end >= end && in_isr(f.id); };
  return static_cast<size_t>(log_end_ >= end) + static_cast<size_t>(std::ranges::count_if(followers_, has));
}

bool Leader::is_on_whole_isr(Offset end) const {
  if (in_sync_copies(end) < term_.isr.size()) return false;
  return !pending_ || std::ranges::all_of(pending_->change.isr, [&](const IsrMember& member) {
    const FollowerState* follower = find(member.id);
    return !follower || follower->log_end >= end;
  });
}

// ---- watermarks

bool Leader::on_append(Offset log_end, Instant now) {
  ASSERT(log_end >= log_end_, "a leader doesn't truncate");
  log_end_ = log_end;
  return raise_high_watermark(now);
}

void Leader::on_unsynced_append(Offset log_end) {
  ASSERT(log_end > log_end_);
  if (!unsynced_from_) unsynced_from_ = log_end_;
  log_end_ = log_end;
}

bool Leader::on_synced(Offset end, Instant now) {
  if (!unsynced_from_ || end <= *unsynced_from_) return false;
  unsynced_from_ = end < log_end_ ? std::optional(end) : std::nullopt;
  return raise_high_watermark(now);
}

bool Leader::on_durable(Offset up_to, Instant now) {
  if (durable_ || up_to < epoch_start_) return false;
  durable_ = true;
  return raise_high_watermark(now);
}

// Whether the high watermark waits for it: a member of the maximal ISR, or one that keeps up and may join. Without the latter
// a lone leader would run away from a follower that is about to catch up.
bool Leader::counts(const FollowerState& follower, Instant now) const {
  if (is_planted(PlantedBug::kMaximalIsrForgetsLeavers) && pending_ && !pending_->joins)
    return std::ranges::find(pending_->change.isr, follower.id, &IsrMember::id) != pending_->change.isr.end();
  if (in_isr(follower.id) || (pending_ && pending_->joins == follower.id)) return true;
  if (follower.unfit_at > now - rules_.max_lag && follower.last_progress < now - kUnfitPatience) return false;
  return follower.is_caught_up(log_end_, now, rules_.max_lag) && may_join(follower);
}

bool Leader::may_join(const FollowerState& follower) const {
  return !lists(term_.offline, follower.id) && follower.may_join(brokers_, term_.isr.size(), needed());
}

Offset Leader::end_of_all_that_count(Instant now) const {
  Offset end = log_end_;
  for (const FollowerState& follower : followers_)
    if (follower.log_end < end && counts(follower, now)) end = follower.log_end;
  return end;
}

// A proposal in flight may be in force already or never come into force, so both it and the committed set must hold.
Offset Leader::committable(Instant now) const {
  const bool proposes_slack = pending_ && pending_->change.slack;
  if (!uses_quorum() && !proposes_slack) return end_of_all_that_count(now);
  const LeaderProgressView view = progress();
  Offset end = wants_no_slack(now) ? end_of_all_that_count(now) : view.reached_by(needed(), term_.isr);
  if (!(proposes_slack && is_planted(PlantedBug::kCommitsByProposalOnly)))
    end = std::min(end, view.committable());
  if (pending_ && pending_->joins) end = std::min(end, find(*pending_->joins)->log_end);
  if (!proposes_slack || is_planted(PlantedBug::kIgnoresProposalInFlight)) return end;
  std::vector<BrokerId> proposed;
  for (const IsrMember& member : pending_->change.isr) proposed.push_back(member.id);
  return std::min(end,
                  view.reached_by(proposed.size() - static_cast<size_t>(*pending_->change.slack), proposed));
}

bool Leader::raise_high_watermark(Instant now) {
  if (high_watermark_ == log_end_ || !durable_ || awaits_metadata()) return false;
  if (!has_min_isr() && !is_planted(PlantedBug::kHighWatermarkUnderMinIsr)) return false;  // H2
  const Offset end = std::min(committable(now), unsynced_from_.value_or(log_end_));
  if (end <= high_watermark_) return false;
  high_watermark_ = end;
  return true;
}

Offset Leader::low_watermark(Offset own_start) const {
  Offset low = own_start;
  for (const FollowerState& follower : followers_) {
    if (follower.log_start >= low) continue;
    if (const auto broker = brokers_.standing(follower.id); broker && !broker->fenced)
      low = follower.log_start;
  }
  return low;
}

// ---- followers

Leader::FetchEffect Leader::on_fetch(const Fetch& fetch, Offset leader_end, Instant now) {
  FetchEffect effect;
  FollowerState* follower = find(fetch.replica);
  ASSERT(follower, "only replicas' fetches come here");
  if (fetch.broker_epoch != BrokerEpoch(-1)) {
    const auto broker = brokers_.standing(fetch.replica);
    if (broker && !broker->fenced && broker->epoch > fetch.broker_epoch) {
      effect.error = ErrorCode::kNotLeaderOrFollower;
      return effect;
    }
  }
  const Offset acknowledged = fetch.synced < Offset(0) ? fetch.offset : std::min(fetch.synced, fetch.offset);
  follower->on_fetch(fetch.offset, acknowledged, fetch.log_start, fetch.broker_epoch, leader_end, now);
  const bool joins = !pending_ && !in_isr(follower->id) && follower->log_end >= high_watermark_ &&
                     (follower->log_end >= epoch_start_ || is_planted(PlantedBug::kJoinBeforeEpochStart)) &&
                     may_join(*follower) && joins_by_plain_proposal(now);  // H3
  if (joins && (follower->refusals < kPromptProposals || follower->unfit_at <= now - kUnfitPatience)) {
    std::vector<BrokerId> isr = term_.isr;
    isr.push_back(follower->id);
    effect.change = propose(std::move(isr), follower->id);
  }
  // Whether or not it has more than before: who counts changes with the brokers' standing and with time, too.
  effect.high_watermark_rose = raise_high_watermark(now);
  return effect;
}

void Leader::on_rest(BrokerId replica, Instant when) {
  FollowerState* follower = find(replica);
  if (follower && follower->log_end == log_end_ && in_isr(replica))
    follower->last_caught_up = std::max(follower->last_caught_up, when);
}

bool Leader::is_deserted(Instant since) const {
  const bool others_may_be_eligible = pending_ || !has_min_isr();
  const auto may_succeed = [&](const FollowerState& f) {
    return in_isr(f.id) ||
           (others_may_be_eligible && !lists(term_.offline, f.id) && !lists(term_.adding, f.id));
  };
  const auto has_fetched = [&](const FollowerState& f) { return f.has_fetched_after(since); };
  return std::ranges::any_of(followers_, may_succeed) && std::ranges::none_of(followers_, has_fetched);
}

std::optional<IsrChange> Leader::shrink(Instant now) {
  if (pending_ || followers_.empty()) return std::nullopt;
  std::vector<BrokerId> stay;
  for (BrokerId id : term_.isr) {
    const FollowerState* follower = find(id);
    if (id == self_ || (follower && follower->is_caught_up(log_end_, now, rules_.max_lag)))
      stay.push_back(id);
  }
  // Below the min ISR, a coordinator cannot store what it concludes from the mark.
  const bool has_recovered =
      term_.recovering && durable_ && has_min_isr() && now - elected_at_ >= rules_.max_lag / 2;
  if (stay.size() == term_.isr.size() && !has_recovered) return std::nullopt;
  return propose(std::move(stay), std::nullopt);
}

// A member that never fetched from this leader is proposed without its broker epoch: if it has restarted meanwhile, the
// controller has taken it out of the ISR, and with that the partition epoch is another.
const IsrChange& Leader::propose(std::vector<BrokerId> isr, std::optional<BrokerId> joins,
                                 std::optional<int8_t> slack) {
  IsrChange change{++last_number_, term_.epoch, term_.partition_epoch, {}, slack};
  for (BrokerId id : isr) {
    IsrMember& member = change.isr.emplace_back(IsrMember{id, BrokerEpoch(-1)});
    if (id == self_) {
      if (const auto broker = brokers_.standing(id)) member.epoch = broker->epoch;
    } else if (const FollowerState* follower = find(id); follower && follower->broker_epoch) {
      member.epoch = *follower->broker_epoch;
    }
  }
  pending_ = Pending{std::move(change), joins};
  return pending_->change;
}

Leader::AnswerEffect Leader::on_answer(uint64_t number, const IsrAnswer& answer, Instant now) {
  AnswerEffect effect;
  if (!pending_ || pending_->change.number != number) return effect;  // metadata told more meanwhile
  switch (answer.error) {
    case ErrorCode::kNone: break;
    case ErrorCode::kIneligibleReplica:
    case ErrorCode::kOperationNotAttempted:
      if (pending_->joins && answer.error == ErrorCode::kIneligibleReplica) {
        FollowerState& refused = *find(*pending_->joins);
        refused.unfit_at = now;
        ++refused.refusals;
      }
      pending_.reset();
      if (uses_quorum()) {
        proposer_.on_refused(now);
        if (answer.error == ErrorCode::kIneligibleReplica) proposer_.on_ineligible();
      }
      effect.high_watermark_rose = raise_high_watermark(now);
      return effect;
    // The leader's view is out of date, or (NEW_LEADER_ELECTED) is about to be: the metadata log will tell.
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kUnknownTopicId:
    case ErrorCode::kFencedLeaderEpoch:
    case ErrorCode::kInvalidUpdateVersion:
    case ErrorCode::kInvalidRequest:
    case ErrorCode::kNewLeaderElected: return effect;
    default: effect.again = pending_->change; return effect;
  }
  if (answer.leader_epoch != term_.epoch || answer.partition_epoch < term_.partition_epoch) return effect;
  // The response names only the ISR. The members and the slack follow from the proposal.
  if (const std::optional<int8_t> slack = pending_->change.slack) {
    term_.slack = *slack;
    term_.other_members.clear();
    term_.hand_over = term_.hand_over && *slack > 0;
  } else if (term_.slack > 0) {
    for (const BrokerId id : term_.isr)
      if (!lists(answer.isr, id)) term_.other_members.push_back(id);
  } else if (awaited_ || !pending_->joins || term_.isr.size() < needed()) {  // H5
    awaited_ = answer.partition_epoch;
  }
  pending_.reset();
  on_isr_changed();
  term_.has_eligible |= answer.isr.size() < term_.isr.size();  // until the metadata tells
  term_.isr = answer.isr;
  term_.recovering = false;
  term_.partition_epoch = answer.partition_epoch;
  effect.changed = true;
  effect.high_watermark_rose = raise_high_watermark(now);
  return effect;
}

// ---- quorum acknowledgements

// Planned moves go through slack 0, where every member of the ISR has everything.
bool Leader::wants_no_slack(Instant now) const {
  if (rules_.quorum_required_acks == 0 || rules_.shutting_down || term_.hand_over) return true;
  if (!term_.reassigning) return false;
  if (lacks_only_new_replicas()) return true;
  bool can_complete = true;
  for (const BrokerId id : term_.adding) {
    if (in_isr(id)) return true;  // a cancellation must leave replicas that have everything
    const FollowerState* added = find(id);
    const bool caught_up = added && added->verified && !lists(term_.offline, id) &&
                           added->is_caught_up(log_end_, now, rules_.max_lag);
    if (caught_up && term_.isr.size() < needed()) return true;  // writes resume when it joins
    can_complete = can_complete && (caught_up || lists(term_.removing, id));
  }
  return can_complete;
}

// Below k no proposal with slack is possible, so followers join one by one as they do without quorum.required.acks.
bool Leader::joins_by_plain_proposal(Instant now) const {
  return term_.slack == 0 && (wants_no_slack(now) || term_.isr.size() + 1 < needed());
}

SlackProposer::Input Leader::slack_input(Instant now) const {
  return {progress(),
          brokers_,
          needed(),
          wants_no_slack(now),
          std::max(high_watermark_, epoch_start_),
          rules_.max_lag,
          now,
          high_watermark_ < log_end_};
}

std::optional<IsrChange> Leader::review(Instant now) {
  if (!uses_quorum() || pending_ || !durable_) return std::nullopt;
  std::optional<SlackProposal> proposal = proposer_.propose(slack_input(now));
  if (!proposal) return std::nullopt;
  return propose(std::move(proposal->isr), std::nullopt, proposal->slack);
}

std::optional<Instant> Leader::next_review(Instant now) const {
  std::optional<Instant> next = uses_quorum() && !pending_ ? proposer_.next_attempt(now) : std::nullopt;
  if (!wants_no_slack(now)) return next;
  // An unfit follower ceases to count with time alone, and no other fetch may come.
  for (const FollowerState& follower : followers_) {
    if (in_isr(follower.id) || follower.unfit_at <= now - rules_.max_lag) continue;
    const Instant end = follower.last_progress + kUnfitPatience + Duration(1);
    if (end > now) next = std::min(end, next.value_or(end));
  }
  return next;
}

bool Leader::is_reconfiguring(Instant now) const {
  return uses_quorum() && (pending_ || SlackProposer::wants_change(slack_input(now)));
}

// ---- reading from a follower

std::optional<BrokerId> Leader::preferred_replica(const std::string& rack, Offset offset) const {
  if (rack.empty()) return std::nullopt;
  if (const auto own = brokers_.standing(self_); own && own->rack == rack) return std::nullopt;
  const FollowerState* best = nullptr;
  for (const FollowerState& follower : followers_) {
    if (!in_isr(follower.id) || follower.log_end < offset || follower.log_start > offset) continue;
    const auto broker = brokers_.standing(follower.id);
    if (!broker || broker->fenced || broker->rack != rack) continue;
    const auto rank = [](const FollowerState& f) { return std::tuple(f.log_end, f.last_caught_up, f.id); };
    if (!best || rank(follower) > rank(*best)) best = &follower;
  }
  return best ? std::optional(best->id) : std::nullopt;
}

}  // namespace moldau
