#include "raft/quorum_meter.h"

#include <algorithm>
#include <utility>

namespace moldau {
namespace {

double fractional_ms(Duration duration) {
  return static_cast<double>(duration.count()) / static_cast<double>(from_ms(1).count());
}

std::string_view state_name(const Quorum& quorum) {
  const bool voted = quorum.voted_for().has_value();
  switch (quorum.role()) {
    case Quorum::Role::kLeader: return "leader";
    case Quorum::Role::kCandidate: return "candidate";
    case Quorum::Role::kResigned: return "resigned";
    case Quorum::Role::kFollower: return quorum.is_voter() ? "follower" : "observer";
    case Quorum::Role::kProspective: return voted ? "prospective-voted" : "prospective";
    case Quorum::Role::kUnattached: break;
  }
  return voted ? "unattached-voted" : "unattached";
}

}  // namespace

void RecentValues::record(double value, Instant now) {
  const int64_t number = now.time_since_epoch() / kWindow;
  Window& window = windows_[static_cast<size_t>(number) % windows_.size()];
  if (window.number != number) window = {.number = number};
  ++window.count;
  window.sum += value;
  window.max = std::max(window.max, value);
}

RecentValues::Window RecentValues::total(Instant now) const {
  Window total;
  for (const Window& window : windows_) {
    if (window.number + 1 < now.time_since_epoch() / kWindow) continue;
    total.count += window.count;
    total.sum += window.sum;
    total.max = std::max(total.max, window.max);
  }
  return total;
}

double RecentValues::sum_per_second(Instant now) const {
  return total(now).sum * 1000 / fractional_ms(kWindow + now.time_since_epoch() % kWindow);
}

std::optional<metrics::RaftSample::Latency> RecentValues::latency(Instant now) const {
  const Window recent = total(now);
  if (recent.count == 0) return std::nullopt;
  return metrics::RaftSample::Latency{recent.sum / static_cast<double>(recent.count), recent.max};
}

void QuorumMeter::on_role(Quorum::Role role, Instant now) {
  using enum Quorum::Role;
  if (role != kLeader) uncommitted_.clear();
  if ((role == kProspective || role == kCandidate) && !election_started_at_) election_started_at_ = now;
  if ((role == kLeader || role == kFollower) && election_started_at_)
    election_ms_.record(fractional_ms(now - *std::exchange(election_started_at_, std::nullopt)), now);
}

void QuorumMeter::on_append(Offset base, Offset end, Instant now) {
  appended_.record(static_cast<double>(end - base), now);
  uncommitted_.push_back({end, now});
}

void QuorumMeter::on_commit(Offset high_watermark, Instant now) {
  for (; !uncommitted_.empty() && uncommitted_.front().end <= high_watermark; uncommitted_.pop_front())
    commit_ms_.record(fractional_ms(now - uncommitted_.front().appended_at), now);
}

metrics::RaftSample QuorumMeter::sample(const Quorum& quorum, BrokerId self, const OffsetAndEpoch& log_end,
                                        Instant now) const {
  const auto unknown = [&](BrokerId id) { return id != self && quorum.known_endpoints(id).empty(); };
  return {.state = state_name(quorum),
          .leader = quorum.leader().leader,
          .vote = quorum.voted_for() ? quorum.voted_for()->id : kNoBroker,
          .epoch = quorum.epoch(),
          .high_watermark = quorum.high_watermark().value_or(Offset(-1)),
          .log_end = log_end,
          .voters = std::ssize(quorum.voters().nodes()),
          .unknown_voter_connections = std::ranges::count_if(quorum.voters().ids(), unknown),
          .appended_records_per_s = appended_.sum_per_second(now),
          .fetched_records_per_s = fetched_.sum_per_second(now),
          .commit_latency = commit_ms_.latency(now),
          .election_latency = election_ms_.latency(now),
          .channel = {}};
}

}  // namespace moldau
