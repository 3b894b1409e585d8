#include "raft/metadata/lane_images.h"

#include "base/assert.h"
#include "io/fan_out.h"
#include "io/stall_watch.h"

namespace moldau {

LaneImages::LaneImages(io::Runtime& runtime)
    : runtime_(runtime), lanes_(runtime.all_lanes()), slots_(lanes_.size()) {}

void LaneImages::publish(std::shared_ptr<const ClusterImage> image, io::Task done) {
  io::Lane& control = runtime_.control_lane();
  ASSERT(control.inside());
  {
    const std::lock_guard lock(mutex_);
    newest_ = image;
  }
  // The control lane itself waits for each lane, because only it knows which are stalled.
  const std::vector<io::Lane*> waiters(lanes_.size(), &control);
  const auto hand_to = [this, &control, image = std::move(image)](size_t i, io::Task handed) {
    io::StallWatch* watch = runtime_.stall_watch();
    if (watch && lanes_[i] != &control) handed = watch->or_when_stalled(i, std::move(handed));
    lanes_[i]->run([this, &control, i, image, handed = std::move(handed)]() mutable {
      slots_[i].image = image;
      control.run(std::move(handed));
    });
  };
  io::fan_out(control, waiters, hand_to, std::move(done));
}

}  // namespace moldau
