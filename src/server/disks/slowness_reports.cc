#include "server/disks/slowness_reports.h"

#include <algorithm>
#include <utility>

#include "io/stall_watch.h"
#include "metadata/degraded_deadline.h"

namespace moldau::server {

SlownessReports::SlownessReports(io::Runtime& runtime, Partitions& partitions, SilentLeaders& leaders,
                                 std::function<void()> heartbeat_soon)
    : lane_(runtime.control_lane()),
      watch_(runtime.stall_watch() ? &runtime.stall_watch()->lost_time() : nullptr),
      leaders_(leaders),
      heartbeat_soon_(std::move(heartbeat_soon)) {
  for (size_t i = 0; i < partitions.lanes(); ++i) partitions.lane(i).host()->lost_time = watch_;
  if (watch_) watch_->set_listener(lifetime_.guard([this] { on_tick(); }));
}

// A leader with a hung disk gives way only to brokers that have been heard since its verdict.
void SlownessReports::on_tick() {
  using namespace std::chrono_literals;
  const Instant now = lane_.clock().now();
  if (reported_at_ > now - 250ms) return;
  const bool has_new_stall = reported_at_ <= now - 1s && watch_->report().lost.stalls != reported_stalls_;
  const auto may_be_hung = [](const auto& leader) { return leader.second < degraded_deadline(); };
  if (!has_new_stall && std::ranges::none_of(leaders_.overdue(now), may_be_hung)) return;
  reported_at_ = Instant::max();
  heartbeat_soon_();
}

void SlownessReports::set_threshold(Duration threshold) {
  if (watch_) watch_->set_threshold(threshold);
}

void SlownessReports::add_to(protocol::BrokerHeartbeatRequest& heartbeat) {
  if (!watch_) return;
  const io::LostTimeWatch::Report report = watch_->report();
  reported_at_ = lane_.clock().now();
  reported_stalls_ = report.lost.stalls;
  heartbeat.watched_ms = to_ms(report.watched);
  heartbeat.stalls = report.lost.stalls;
  heartbeat.paused_ms = to_ms(report.lost.paused);
  heartbeat.slow_append_ms = to_ms(report.lost.appends);
  heartbeat.slow_sync_ms = to_ms(report.lost.syncs);
}

}  // namespace moldau::server
