#include "server/disks/control_watch.h"

#include <utility>

#include "io/stall_watch.h"
#include "metadata/degraded_deadline.h"

namespace moldau::server {

void ControlWatch::start(Partitions& partitions) {
  partitions_ = &partitions;
  runtime_.admin_lane().post([this] { tick(); });
}

void ControlWatch::tick() {
  constexpr Duration kTick = std::chrono::seconds(1);
  const int unanswered = unanswered_ticks_++;
  if (unanswered == 0) {
    is_deserted_ = has_hung_up_ = false;
    runtime_.control_lane().post([this] { respond(); });
  } else if (stalled_ticks_ == 0 && asked_lanes_ == 0 && !has_hung_up_ && !is_deserted_) {
    ask_data_lanes();
  } else if (unanswered + stalled_ticks_ >= degraded_deadline() / kTick) {
    if (!std::exchange(has_hung_up_, true))
      runtime_.logger().warn("server",
                             "closing all client connections, because the control lane is blocked. Check the "
                             "disk of the metadata log");
    runtime_.stall_watch()->hang_up();
  }
  // Clients that come back must not wait for a handshake.
  timer_ = runtime_.admin_lane().after(has_hung_up_ ? kTick / 10 : kTick, [this] { tick(); });
}

void ControlWatch::respond() {
  bool is_stalled = false;
  for (size_t i = 0; i < partitions_->lanes(); ++i) is_stalled |= runtime_.stall_watch()->is_stalled(i);
  stalled_ticks_ = is_stalled ? stalled_ticks_ + 1 : 0;
  unanswered_ticks_ = 0;
}

void ControlWatch::ask_data_lanes() {
  asked_lanes_ = partitions_->lanes();
  for (size_t i = 0; i < partitions_->lanes(); ++i) {
    PartitionLane& lane = partitions_->lane(i);
    lane.lane().post([this, &lane] {
      lane.for_each([this](const std::shared_ptr<Partition>& partition) {
        if (partition->role().is_deserted()) is_deserted_ = true;
      });
      --asked_lanes_;
    });
  }
}

}  // namespace moldau::server
