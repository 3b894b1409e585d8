#include "controller/driver/healer.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/simulation_hooks.h"
#include "controller/driver/controller_term.h"
#include "controller/healing/journal.h"
#include "controller/healing/planner.h"
#include "controller/healing/settings.h"

namespace moldau {
namespace {

constexpr Duration kMinHealingInterval = std::chrono::milliseconds(250);
constexpr Duration kHealingIntervalPerPartition = std::chrono::microseconds(50);  // a pass visits each

// Smaller changes than 0.1 % of a disk are not worth a pass.
std::pair<double, double> coarse_usage(const healing::Disk& disk) {
  const auto total = static_cast<double>(std::max<int64_t>(disk.total_bytes, 1));
  const auto largest = static_cast<double>(disk.largest.empty() ? 0 : disk.largest.front().size_bytes);
  return {std::floor(1000 * static_cast<double>(disk.usable_bytes) / total),
          std::ceil(1000 * largest / total)};
}

}  // namespace

void Healer::start() {
  running_ = true;
  memory_.term_start = term_.now();
  wake();
}

void Healer::stop() {
  running_ = false;
  pass_timer_.cancel();
  deadline_timer_.cancel();
}

void Healer::wake() {
  if (!running_ || scheduled_) return;
  const ClusterImage& image = term_.view().image;
  if (!healing::is_enabled(image) && !healing::Journal::exists(image) && !healing::has_replica_goals(image))
    return;
  scheduled_ = true;
  pass_timer_ = runtime_.control_lane().at(std::max(earliest_pass_, term_.now()), [this] { run_pass(); });
}

void Healer::note_broker(BrokerId id, const BrokerRegistration* before, const BrokerRegistration* after) {
  if (running_) memory_.note_broker(id, before, after, term_.now());
}

void Healer::note_disks(const protocol::BrokerHeartbeatRequest& heartbeat) {
  const auto known = term_.sessions().disks_of(BrokerId(heartbeat.broker_id));
  const bool same = std::ranges::equal(known, heartbeat.disks, {}, coarse_usage, coarse_usage);
  if (!same || !status_.moves.empty()) wake();
}

void Healer::run_pass() {
  scheduled_ = false;
  const ControllerView view = term_.view();
  earliest_pass_ = term_.now() +
                   std::max(kMinHealingInterval, kHealingIntervalPerPartition * view.image.partition_count());
  Plan<healing::Outcome> plan = healing::plan_pass(view, memory_, term_.now());
  OwnPlan changes;
  changes.records = std::move(plan.records);
  changes.refused = std::move(plan.refused);
  const std::string_view why = plan.response.status.enabled
                                   ? "automatic healing (auto.heal.enable)"
                                   : "the growth of a default replication factor, or the end of healing";
  if (!term_.apply_own(changes, {plan.response.status.enabled ? Operation::kHealing : Operation::kGrowth},
                       why))
    return wake();

  healing::Outcome& outcome = plan.response;
  if (outcome.status.completed > 0) reached<"healing completed a move">();
  if (outcome.status.cancelled > 0) reached<"healing cancelled a move">();
  if (outcome.status.paused && !status_.paused)
    term_.warn("automatic healing is paused: " + outcome.status.waits_for.front());
  if (!outcome.lines.empty())
    term_.when_committed(
        [&logger = runtime_.logger(), lines = std::move(outcome.lines)](const Status& committed) {
          if (!committed) return;
          for (const std::string& line : lines) logger.info("controller", line);
        });
  outcome.status.completed += status_.completed;
  outcome.status.cancelled += status_.cancelled;
  status_ = std::move(outcome.status);
  deadline_timer_.cancel();
  if (outcome.next_deadline)
    deadline_timer_ = runtime_.control_lane().at(*outcome.next_deadline, [this] { wake(); });
}

}  // namespace moldau
