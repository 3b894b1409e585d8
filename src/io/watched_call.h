// WatchedCall: marks a file call for the StallWatch while it lasts. It does nothing on a thread that is not a watched lane.
#pragma once
#include <string>

#include "io/stall_watch.h"

namespace moldau::io {

class WatchedCall {
 public:
  // Called whenever a thread enters or leaves a lane. `watch` may be null.
  static void watch_this_thread(StallWatch* watch, size_t lane) {
    watch_ = watch;
    lane_ = lane;
  }

  explicit WatchedCall(const std::string& path) {
    if (watch_) watch_->enter(lane_, path);
  }
  ~WatchedCall() {
    if (watch_) watch_->leave(lane_);
  }
  WatchedCall(const WatchedCall&) = delete;
  WatchedCall& operator=(const WatchedCall&) = delete;

 private:
  static inline thread_local StallWatch* watch_ = nullptr;
  static inline thread_local size_t lane_ = 0;
};

}  // namespace moldau::io
