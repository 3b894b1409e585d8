#include "controller/driver/periodic_work.h"

#include <algorithm>
#include <utility>

#include "base/simulation_hooks.h"
#include "controller/admin/defaults_planner.h"
#include "controller/admin/token_planner.h"
#include "controller/admin/topic_undeletion.h"
#include "controller/driver/controller_term.h"
#include "controller/election/awaited_reports.h"
#include "controller/election/damaged_leaders.h"
#include "controller/election/unfit_moves.h"
#include "controller/election_planner.h"
#include "controller/healing/user_throttles.h"
#include "controller/placeholder_filling.h"
#include "controller/reassignment_planner.h"
#include "controller/state/demoted_brokers.h"

namespace moldau {
namespace {

constexpr Duration kSweepInterval = std::chrono::seconds(30);
constexpr size_t kMaxReassignmentsPerPass = 1000;

// Each pass walks over all partitions without a leader, and the key may be as low as 1 ms.
Duration unclean_interval(const ControllerOptions& options) {
  return std::max<Duration>(options.unclean_election_interval, std::chrono::milliseconds(100));
}

bool takes_replicas(const BrokerRegistration* broker) {
  return broker && broker->is_active() && broker->has_uncordoned_dir();
}

}  // namespace

void PeriodicWork::start() {
  running_ = true;
  note_throttles();
  sweep();
  review_reassignments();  // the previous controller may have ended right after a change of configuration
  if (options_.auto_leader_rebalance)
    balance_timer_ = lane_.after(options_.leader_imbalance_interval, [this] { balance(); });
  unclean_timer_ = lane_.after(unclean_interval(options_), [this] { elect_uncleanly(); });
  if (!options_.tokens.secret_key.empty()) go_on(&PeriodicWork::remove_expired_tokens);
}

void PeriodicWork::stop() {
  running_ = false;
  for (io::Timer* timer : {&balance_timer_, &unclean_timer_, &sweep_timer_, &token_timer_}) timer->cancel();
}

void PeriodicWork::note(BrokerId id, const BrokerRegistration* before, const BrokerRegistration* after) {
  if (running_ && after && after->is_active() && !(before && before->is_active())) review_leaderless();
  if (!running_ || !takes_replicas(after) || takes_replicas(before)) return;
  if (term_.view().index.with_placeholders().empty()) return;
  joined_.insert(id);
  if (!std::exchange(filling_, true)) go_on(&PeriodicWork::fill_next);
}

void PeriodicWork::go_on(void (PeriodicWork::*pass)()) {
  lane_.post([this, weak = term_.weak_from_this(), pass] {
    const std::shared_ptr<ControllerTerm> alive = weak.lock();
    if (alive && running_) (this->*pass)();
  });
}

void PeriodicWork::review_defaults() {
  if (running_ && !std::exchange(changing_defaults_, true)) go_on(&PeriodicWork::change_defaults);
}

void PeriodicWork::change_defaults() {
  changing_defaults_ = false;
  Plan<DefaultsOutcome> plan = plan_defaults(term_.view(), term_.voters());
  OwnPlan changes;
  changes.records = std::move(plan.records);
  if (!term_.apply_own(changes, {Operation::kConfiguration}, "a change of the cluster's defaults")) return;
  if (std::exchange(logged_defaults_, plan.response.text) != plan.response.text)
    term_.inform(logged_defaults_);
}

void PeriodicWork::balance() {
  const OwnPlan pass = plan_preferred_elections(term_.view(), term_.preferred_replicas(), term_.now());
  const bool again = term_.apply_own(pass, {Operation::kPreferredElection},
                                     "preferred leader election (auto.leader.rebalance.enable)") &&
                     pass.more;
  if (again) return go_on(&PeriodicWork::balance);
  balance_timer_ = lane_.after(options_.leader_imbalance_interval, [this] { balance(); });
}

void PeriodicWork::review_damaged_leaders() {
  if (running_ && !std::exchange(moving_damaged_, true)) go_on(&PeriodicWork::move_damaged_leaders);
}

void PeriodicWork::move_damaged_leaders() {
  moving_damaged_ = false;
  const OwnPlan pass = plan_damaged_leaders(term_.view(), elections_per_pass());
  if (term_.apply_own(pass, {Operation::kDamagedLog}, "the leader's log has damaged records") && pass.more)
    review_damaged_leaders();
}

void PeriodicWork::review_unfit(BrokerId broker) {
  if (running_ && unfit_.insert(broker).second && unfit_.size() == 1) go_on(&PeriodicWork::move_from_unfit);
}

void PeriodicWork::move_from_unfit() {
  for (const BrokerId broker : std::exchange(unfit_, {})) {
    const ControllerView view = term_.view();
    const auto [operation, state] =
        view.is_degraded(broker)         ? std::pair(Operation::kDegradation, "is degraded")
        : is_demoted(view.image, broker) ? std::pair(Operation::kDemotion, "is demoted")
                                         : std::pair(Operation::kFullDisk, "has a full disk");
    const OwnPlan pass = plan_unfit_moves(view, broker, elections_per_pass());
    if (term_.apply_own(pass, {operation, broker}, "broker " + std::to_string(broker.value) + " " + state) &&
        pass.more)
      review_unfit(broker);
  }
}

void PeriodicWork::elect_soon() {
  if (running_ && term_.log_ends().has_due() && !std::exchange(electing_, true))
    go_on(&PeriodicWork::elect_from_log_ends);
}

void PeriodicWork::elect_from_log_ends() {
  electing_ = false;
  const std::vector<TopicPartition> due = term_.log_ends().take_due(elections_per_pass());
  term_.apply_own(plan_log_end_elections(term_.view(), due, term_.now()), {Operation::kLogEndElection},
                  "election from the replicas' log ends");
  elect_soon();
}

// An unclean election may take a replica that is no member, and so sends no report.
void PeriodicWork::review_leaderless() {
  const ControllerView view = term_.view();
  if (view.image.feature_level(kQuorumAcksFeature) == 0) return;
  for (const TopicPartition& which : view.index.leaderless())
    if (view.image.partition(which)->awaits_log_ends()) term_.log_ends().mark_due(which);
  elect_soon();
}

void PeriodicWork::review_reassignments() {
  if (!running_ || term_.operations().reassigned_since().empty()) return;
  review_again_ = true;
  if (!std::exchange(completing_, true)) go_on(&PeriodicWork::complete_reassignments);
}

void PeriodicWork::complete_reassignments() {
  if (!last_reviewed_) review_again_ = false;
  const auto& all = term_.operations().reassigned_since();
  std::vector<TopicPartition> some;
  auto next = last_reviewed_ ? all.upper_bound(*last_reviewed_) : all.begin();
  const size_t limit = internal_limit("reassignments per pass", kMaxReassignmentsPerPass);
  for (; next != all.end() && some.size() < limit; ++next) some.push_back(next->first);
  last_reviewed_ = next == all.end() ? std::nullopt : std::optional(some.back());
  if (!term_.apply_own(plan_reassignment_completions(term_.view(), some), {Operation::kReassignment},
                       "a replica's heartbeat, a configuration change, a repair or a new active controller"))
    completion_failed_ = true;
  completing_ = last_reviewed_ || review_again_;
  if (completing_) go_on(&PeriodicWork::complete_reassignments);
}

void PeriodicWork::note_throttles() {
  if (!running_) return;
  std::vector<TopicPartition> moving;
  for (const auto& entry : term_.operations().reassigned_since()) moving.push_back(entry.first);
  OwnPlan notes;
  notes.atomic = false;
  notes.records = healing::note_user_throttles(term_.view().image, moving);
  term_.apply_own(notes, {Operation::kThrottle}, "a throttled reassignment");
}

void PeriodicWork::review_throttles() {
  if (running_ && !std::exchange(ending_throttles_, true)) go_on(&PeriodicWork::end_throttles);
}

void PeriodicWork::end_throttles() {
  ending_throttles_ = false;
  healing::EndedThrottles ended = healing::end_user_throttles(term_.view().image);
  OwnPlan pass;
  pass.records = std::move(ended.records);
  if (term_.apply_own(pass, {Operation::kThrottle}, "the end of a throttled reassignment") && ended.more)
    review_throttles();
}

void PeriodicWork::elect_uncleanly() {
  const OwnPlan pass = plan_unclean_elections(term_.view());
  const bool again = term_.apply_own(pass, {Operation::kUncleanElection},
                                     "unclean leader election (unclean.leader.election.enable)") &&
                     pass.more;
  if (again) return go_on(&PeriodicWork::elect_uncleanly);
  review_leaderless();
  unclean_timer_ = lane_.after(unclean_interval(options_), [this] { elect_uncleanly(); });
}

void PeriodicWork::review_placeholders() {
  if (running_ && !std::exchange(sweeping_, true)) go_on(&PeriodicWork::fill_all);
}

void PeriodicWork::fill_all() {
  sweeping_ = false;
  if (term_.view().index.with_placeholders().empty()) return;
  const OwnPlan pass = plan_filling_sweep(term_.view());
  if (term_.apply_own(pass, {Operation::kPlaceholderFilling}, "check for placeholder replicas") && pass.more)
    review_placeholders();
}

void PeriodicWork::sweep() {
  fill_all();
  if (std::exchange(completion_failed_, false)) review_reassignments();
  tell_of_lost_leaders();
  review_throttles();
  review_defaults();
  remove_expired_notes();
  sweep_timer_ = lane_.after(kSweepInterval, [this] { sweep(); });
}

void PeriodicWork::remove_expired_notes() {
  const OwnPlan pass = plan_note_expiry(term_.view().image, term_.wall_ms());
  if (term_.apply_own(pass, {Operation::kTopicDeletion}, "the time for an undelete has passed") && pass.more)
    go_on(&PeriodicWork::remove_expired_notes);
}

void PeriodicWork::remove_expired_tokens() {
  const OwnPlan pass = plan_token_removal(term_.view().image, term_.wall_ms());
  if (term_.apply_own(pass, {Operation::kSecurity}, "periodic check for expired delegation tokens") &&
      pass.more)
    return go_on(&PeriodicWork::remove_expired_tokens);
  // Each check walks over all tokens, and the key may be as low as 1 ms.
  const Duration interval =
      std::max<Duration>(options_.tokens.expiry_check_interval, std::chrono::milliseconds(100));
  token_timer_ = lane_.after(interval, [this] { remove_expired_tokens(); });
}

void PeriodicWork::tell_of_lost_leaders() {
  const auto warn_if_new = [this](std::string line, std::string& last) {
    if (line != last && !line.empty()) term_.warn(line);
    last = std::move(line);
  };
  warn_if_new(describe_awaited_reports(term_.view(), term_.now()), logged_reports_);
  warn_if_new(describe_conflicts(term_.view()), logged_conflicts_);
}

void PeriodicWork::fill_next() {
  filling_ = false;
  const auto next = joined_.begin();
  if (next == joined_.end()) return;
  const OwnPlan pass = plan_filling(term_.view(), *next);
  const bool again = term_.apply_own(pass, {Operation::kPlaceholderFilling, *next},
                                     "broker " + std::to_string(next->value) + " became available") &&
                     pass.more;
  if (!again) joined_.erase(next);
  if (!joined_.empty() && !std::exchange(filling_, true)) go_on(&PeriodicWork::fill_next);
}

}  // namespace moldau
