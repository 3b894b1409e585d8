#include "replication/repair/driver/lane_repairs.h"

#include <algorithm>

#include "base/backoff.h"

namespace moldau {
namespace {

constexpr int kMaxRepairsPerLane = 4;
constexpr Backoff kRepairBackoff{std::chrono::milliseconds(100), std::chrono::seconds(10)};

}  // namespace

void LaneRepairs::on_damage(const TopicPartition& id) {
  if (!leaders_) return;
  const auto [at, is_new] = jobs_.try_emplace(id);
  at->second.failures = 0;
  if (is_new || at->second.retry) enqueue(id);
}

void LaneRepairs::notify_leader(BrokerId leader, const RepairPeers::Request& request) {
  if (leaders_) leaders_->notify(leader, request);
}

void LaneRepairs::stop() {
  leaders_.reset();
  jobs_.clear();
  queue_.clear();
}

void LaneRepairs::enqueue(const TopicPartition& id) {
  queue_.push_back(id);
  jobs_.at(id).retry.cancel();
  start_runs();
}

void LaneRepairs::start_runs() {
  while (running_ < kMaxRepairsPerLane && !queue_.empty()) {
    const TopicPartition id = queue_.front();
    queue_.pop_front();
    ++running_;
    jobs_.at(id).run =
        std::make_unique<RepairRun>(*lane_.host(), peers_, lane_.find(id), [this, id] { on_run_ended(id); });
  }
}

void LaneRepairs::on_run_ended(const TopicPartition& id) {
  --running_;
  if (lane_.host()->damaged.contains(id)) {
    Job& job = jobs_.at(id);
    job.run.reset();
    job.retry = lane_.lane().after(kRepairBackoff.delay(job.failures++, lane_.lane().clock().now()),
                                   [this, id] { enqueue(id); });
  } else {
    jobs_.erase(id);
  }
  start_runs();
}

}  // namespace moldau
