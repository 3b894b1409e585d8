// StallWatch: notices a data lane that is blocked in a file call, and reports it.
//
// Owner: the control lane. Only enter() and leave() are called on the data lanes; they take no lock.
//
// Invariants
//   S1  a lane is stalled from when the watch has seen it in one call for kStalledAfter until the watch sees that call end
//   S2  the watch has a timer only while lanes make calls, so an idle node has no ticks
//   S3  the watch reads a call's path only while `reading_path` keeps the lane from leaving the call
#pragma once
#include <atomic>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "io/lane.h"
#include "io/logger.h"
#include "io/lost_time_watch.h"

namespace moldau::io {

class StallWatch {
 public:
  static constexpr Duration kStalledAfter = std::chrono::seconds(1);
  static constexpr Duration kCheckInterval = std::chrono::milliseconds(250);

  // `post_now` posts to `control` without batching, because the caller may be about to block.
  StallWatch(Lane& control, Lane& admin, std::function<void(Task)> post_now, Logger& logger, size_t lanes);

  // Around a file call of lane `lane`. `path` lives until leave(). Calls do not nest.
  void enter(size_t lane, const std::string& path);
  void leave(size_t lane);

  // The log lines name the one of these that contains the file.
  void set_directories(std::vector<std::string> directories) { directories_ = std::move(directories); }
  size_t lanes() const { return lanes_.size(); }
  bool sees_calls() const { return checking_; }  // lately
  bool is_stalled(size_t lane) const { return lanes_[lane].stalled; }
  int64_t stalls(size_t lane) const { return lanes_[lane].stalls; }  // since the start
  LostTimeWatch& lost_time() { return lost_time_; }  // finds the stalls that are too short for this class

  // For a wait that a stalled lane must not prolong. `done` runs once: when the result is called, or as soon as the lane is
  // stalled, but not before this returns. Call the result on the control lane.
  Task or_when_stalled(size_t lane, Task done);

  // Ends the connections of all data lanes, stalled or not, if the runtime can do that.
  void hang_up() const { hang_up_(); }
  void set_hang_up(std::function<void()> hang_up) { hang_up_ = std::move(hang_up); }

 private:
  struct alignas(64) WatchedLane {
    std::atomic<uint64_t> calls{0};  // odd during a call
    std::atomic<bool> reading_path{false};
    const std::string* path = nullptr;
    // The rest belongs to the control lane.
    uint64_t seen_calls = 0;
    Instant seen_at;
    bool stalled = false;
    int64_t stalls = 0;
    std::string directory;
    std::list<std::shared_ptr<Task>> waits;
  };

  void check();
  bool check_lane(size_t index);
  void begin_stall(size_t index);
  std::string directory_of(const std::string& path) const;

  Lane& control_;
  const std::function<void(Task)> post_now_;
  Logger& logger_;
  std::vector<WatchedLane> lanes_;
  std::atomic<bool> checking_{false};
  std::vector<std::string> directories_;
  std::function<void()> hang_up_ = [] {};
  Timer timer_;
  LostTimeWatch lost_time_;
};

}  // namespace moldau::io
