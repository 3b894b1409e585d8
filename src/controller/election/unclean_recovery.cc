#include "controller/election/unclean_recovery.h"

#include <algorithm>
#include <iterator>
#include <tuple>

#include "base/simulation_hooks.h"
#include "controller/configs/topic_configs.h"
#include "controller/partition/partition_change.h"

namespace moldau {
namespace {

using Replica = UncleanRecovery::Replica;

// A broker that sends heartbeats and has not reported is loading its logs, which can take minutes after a crash.
constexpr int kTimeoutsForRunningBroker = 10;

bool has_reported(const Replica& replica) {
  return replica.report != nullptr;
}

// Keeps the candidates that pass and those that continue their logs, unless none passes.
template <class Test>
void prefer(std::vector<const Replica*>& candidates, const Test& passes) {
  std::vector<const Replica*> passed;
  std::ranges::copy_if(candidates, std::back_inserter(passed), passes);
  if (passed.empty()) return;
  std::erase_if(candidates, [&](const Replica* candidate) {
    return std::ranges::none_of(passed, [&](const Replica* other) {
      return candidate->report->log.contains(other->report->log, other->report->log.end);
    });
  });
}

}  // namespace

UncleanRecovery::UncleanRecovery(const ControllerView& view, const TopicPartition& which,
                                 const PartitionRegistration& partition)
    : view_(view),
      topic_(*view.image.topic(which.topic_id)),
      partition_(partition),
      first_report_(view.log_ends ? view.log_ends->first_report(which) : std::nullopt),
      replicas_(compare_replicas(view, which, partition)) {}

bool UncleanRecovery::is_inevitable() const {
  return is_isr_suspect(partition_) ||
         partition_.isr.size() + partition_.elr.size() <= static_cast<size_t>(partition_.slack);
}

// The last epoch alone is not enough: a leader commits older records without writing one of its own, so a deposed leader
// may have a later epoch and lack them. Members and high watermarks show which of two diverging logs was committed.
const Replica* UncleanRecovery::best_of(bool only_electable) const {
  std::vector<const Replica*> candidates;
  std::optional<Offset> members_end;
  for (const Replica& replica : replicas_) {
    if (!replica.report || (only_electable && !replica.electable)) continue;
    candidates.push_back(&replica);
    if (replica.member && !replica.refuted)
      members_end = std::max(members_end.value_or(Offset(0)), replica.report->log.end);
  }
  if (candidates.empty()) return nullptr;
  prefer(candidates, [&](const Replica* candidate) {
    return std::ranges::any_of(replicas_, [&](const Replica& r) {
      return r.member && !r.refuted && r.report && r.log().end == members_end &&
             candidate->log().contains(r.log(), r.log().end - r.log().uncommitted);
    });
  });
  const int support = std::ranges::max(candidates, {}, &Replica::support)->support;
  std::erase_if(candidates, [&](const Replica* candidate) { return candidate->support < support; });
  return *std::ranges::max_element(candidates, [](const Replica* a, const Replica* b) {
    if (a->report->log.is_behind(b->report->log)) return true;
    if (b->report->log.is_behind(a->report->log)) return false;
    return std::tie(a->electable, a->kept_log, a->member) < std::tie(b->electable, b->kept_log, b->member);
  });
}

bool UncleanRecovery::awaits_active_broker() const {
  return std::ranges::any_of(replicas_, [](const Replica& r) { return r.electable && !r.report; });
}

bool UncleanRecovery::awaits_running_broker(Instant now) const {
  return std::ranges::any_of(replicas_, [&](const Replica& r) {
    return !r.report && r.broker && (r.kept_log || r.broker->fenced) &&
           view_.sessions.is_valid(r.id, r.broker->epoch, now);
  });
}

bool UncleanRecovery::may_be_on_missing_disks() const {
  const auto lacks_log = [](const Replica& r) {
    return !r.kept_log && (!r.report || r.log().missing || r.log().end == Offset(0));
  };
  // A replica that a reassignment is still filling stands in for no other.
  if (!partition_.adding_replicas.empty() && std::ranges::all_of(replicas_, [&](const Replica& r) {
        return lacks_log(r) || (!r.member && partition_.adding_replicas.contains(r.id));
      }))
    return true;
  const auto lacks_disk = [&](const Replica& r) {
    return lacks_log(r) && partition_.directory_of(r.id) != kLostDirectory;
  };
  return std::ranges::any_of(replicas_, [&](const Replica& r) { return r.member && lacks_disk(r); }) &&
         std::ranges::count_if(replicas_, lacks_disk) >=
             effective_min_isr(view_.image, topic_, view_.options);
}

const Replica* UncleanRecovery::without_log() const {
  const auto found = std::ranges::find_if(replicas_, [&](const Replica& r) {
    return r.report && r.log().missing && r.broker->is_active() && !view_.sessions.is_leaving(r.id);
  });
  return found == replicas_.end() ? nullptr : &*found;
}

const Replica* UncleanRecovery::automatic_winner(Instant now) const {
  const Replica* candidate = best();
  if (!is_inevitable() || !candidate || !candidate->electable || may_be_on_missing_disks()) return nullptr;
  if (std::ranges::all_of(replicas_, has_reported)) return candidate;
  // Unless they lost power, slack + 1 members have every committed record between them.
  int with_log = 0;
  Instant since = *first_report_;
  for (const Replica& r : replicas_) {
    if (r.report && r.report->log.committed > candidate->report->log.end) return nullptr;  // no proven loss
    if (!r.member || !r.report) continue;
    if (!r.kept_log && r.report->log.committed <= r.report->log.end) continue;  // its loss is of unknown size
    ++with_log;
    since = std::max(since, r.report->since);
  }
  if (with_log <= partition_.slack) return nullptr;
  if (std::ranges::any_of(replicas_, [](const Replica& r) { return r.member && !r.report; })) return nullptr;
  const Duration waited = (now - since) / (awaits_running_broker(now) ? kTimeoutsForRunningBroker : 1);
  return waited >= view_.options.unclean_recovery_timeout ? candidate : nullptr;
}

bool UncleanRecovery::has_waited_with(Consent consent, Instant now) const {
  if (consent == Consent::kNone || !first_report_) return false;
  const Duration waited = now - *first_report_;
  const bool timed_out = waited >= view_.options.session_timeout;
  if (consent == Consent::kRequested) return timed_out || !awaits_active_broker();
  if (std::ranges::all_of(replicas_, has_reported) && best()->electable) return true;
  // A broker that has become active just before the limit still needs a heartbeat for its report.
  const Duration limit = std::max(view_.options.unclean_recovery_timeout, view_.options.session_timeout) +
                         (awaits_active_broker() ? view_.options.session_timeout : Duration(0));
  return timed_out && (!awaits_running_broker(now) || waited >= limit);
}

const Replica* UncleanRecovery::winner(Consent consent, Instant now) const {
  const Replica* found = automatic_winner(now);
  if (!found && has_waited_with(consent, now)) found = best_of(true);
  if (found) reached<"unclean recovery">();
  if (found && !found->member) reached<"unclean recovery elects a replica that is no member">();
  return found;
}

}  // namespace moldau
