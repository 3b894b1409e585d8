#include "io/stall_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "base/assert.h"

namespace moldau::io {

StallWatch::StallWatch(Lane& control, Lane& admin, std::function<void(Task)> post_now, Logger& logger,
                       size_t lanes)
    : control_(control),
      post_now_(std::move(post_now)),
      logger_(logger),
      lanes_(lanes),
      lost_time_({control, admin, lanes, [this](size_t lane) { return lanes_[lane].calls.load(); }}) {}

// All atomic operations are sequentially consistent. Either this sees `checking_` cleared, or check() sees the call.
void StallWatch::enter(size_t lane, const std::string& path) {
  lanes_[lane].path = &path;
  ++lanes_[lane].calls;
  if (!checking_ && !checking_.exchange(true)) post_now_([this] { check(); });
}

void StallWatch::leave(size_t lane) {
  ++lanes_[lane].calls;
  while (lanes_[lane].reading_path) std::this_thread::yield();
}

void StallWatch::check() {
  bool active = false;
  for (size_t i = 0; i < lanes_.size(); ++i) active |= check_lane(i);
  if (!active) {
    checking_ = false;
    const bool missed =
        std::ranges::any_of(lanes_, [](const WatchedLane& lane) { return lane.calls != lane.seen_calls; });
    if (!missed || checking_.exchange(true)) return;
  }
  timer_ = control_.after(kCheckInterval, [this] { check(); });
}

// Returns whether the lane is in a call, or has made one since the last check.
bool StallWatch::check_lane(size_t index) {
  WatchedLane& lane = lanes_[index];
  const uint64_t calls = lane.calls;
  const Instant now = control_.clock().now();
  if (calls == lane.seen_calls) {
    const bool in_call = calls % 2 == 1;
    if (in_call && !lane.stalled && now - lane.seen_at >= kStalledAfter) begin_stall(index);
    return in_call;
  }
  if (std::exchange(lane.stalled, false))
    logger_.warn("server",
                 fmt::format("lane {} has resumed after waiting about {:.1f} s for the disk of {}", index,
                             std::chrono::duration<double>(now - lane.seen_at).count(), lane.directory));
  lane.seen_calls = calls;
  lane.seen_at = now;
  return true;
}

void StallWatch::begin_stall(size_t index) {
  WatchedLane& lane = lanes_[index];
  lane.reading_path = true;
  lane.stalled = lane.calls == lane.seen_calls;
  const std::string path = lane.stalled ? *lane.path : "";
  lane.reading_path = false;
  if (!lane.stalled) return;
  ++lane.stalls;
  lane.directory = directory_of(path);
  logger_.warn("server",
               fmt::format("lane {} is stalled by the disk of {}: a call on {} has not returned. The lane's "
                           "partitions and connections wait until it does",
                           index, lane.directory, path));
  for (const auto& wait : std::exchange(lane.waits, {})) control_.post(std::exchange(*wait, nullptr));
}

std::string StallWatch::directory_of(const std::string& path) const {
  std::string longest;
  for (const std::string& directory : directories_)
    if (directory.size() > longest.size() && path.starts_with(directory + "/")) longest = directory;
  return longest.empty() ? path.substr(0, path.rfind('/')) : longest;
}

Task StallWatch::or_when_stalled(size_t lane, Task done) {
  ASSERT(control_.inside());
  if (lanes_[lane].stalled) {
    control_.post(std::move(done));
    return [] {};
  }
  auto& waits = lanes_[lane].waits;
  const auto place = waits.insert(waits.end(), std::make_shared<Task>(std::move(done)));
  return [&waits, place, wait = *place] {
    if (!*wait) return;  // begin_stall() has taken it
    waits.erase(place);
    std::exchange(*wait, nullptr)();
  };
}

}  // namespace moldau::io
