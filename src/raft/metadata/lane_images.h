// LaneImages: each lane's own pointer to the newest image, so that a request handler gets it without an
// atomic operation.
#pragma once
#include <memory>
#include <mutex>
#include <vector>

#include "io/runtime.h"
#include "ports/images.h"

namespace moldau {

class LaneImages final : public ports::ImagesPort {
 public:
  explicit LaneImages(io::Runtime& runtime);

  const ClusterImage& current(const io::Lane& lane) const override { return *shared(lane); }
  // To keep it beyond the task.
  const std::shared_ptr<const ClusterImage>& shared(const io::Lane& lane) const {
    return slots_[static_cast<size_t>(lane.index())].image;
  }
  // For any other thread. No lane has a newer one.
  std::shared_ptr<const ClusterImage> newest() const {
    const std::lock_guard lock(mutex_);
    return newest_;
  }

  // On the control lane: hands the image to all lanes. `done` runs there when each has it or is stalled. A stalled lane
  // gets the images in order when it resumes.
  void publish(std::shared_ptr<const ClusterImage> image, io::Task done);

 private:
  struct alignas(64) Slot {  // touched by its lane only
    std::shared_ptr<const ClusterImage> image = std::make_shared<ClusterImage>();
  };

  io::Runtime& runtime_;
  std::vector<io::Lane*> lanes_;
  std::vector<Slot> slots_;
  mutable std::mutex mutex_;  // guards the next
  std::shared_ptr<const ClusterImage> newest_ = slots_.front().image;
};

}  // namespace moldau
