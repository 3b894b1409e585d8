#include "replication/repair/driver/lane_repairs.h"

#include <algorithm>

namespace moldau {
namespace {

constexpr int kMaxRepairsPerLane = 4;
constexpr Duration kMinRepairBackoff = std::chrono::milliseconds(100);
constexpr Duration kMaxRepairBackoff = std::chrono::seconds(10);

}  // namespace

void LaneRepairs::on_damage(const TopicPartition& id) {
  if (!leaders_) return;
  const auto [at, is_new] = jobs_.try_emplace(id);
  at->second.backoff = kMinRepairBackoff;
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
    job.retry = lane_.lane().after(job.backoff, [this, id] { enqueue(id); });
    job.backoff = std::min(job.backoff * 2, kMaxRepairBackoff);
  } else {
    jobs_.erase(id);
  }
  start_runs();
}

}  // namespace moldau
