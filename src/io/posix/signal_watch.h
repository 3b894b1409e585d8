// SignalWatch: SIGTERM, SIGINT and SIGHUP as calls on a lane, each time one arrives.
#pragma once
#include <csignal>
#include <functional>
#include <vector>

#include "io/posix/posix_lane.h"

namespace moldau::io {

class SignalWatch {
 public:
  using Handler = std::function<void(int signal)>;
  // Made and destroyed while no thread runs the lane. A process has one at a time.
  SignalWatch(PosixLane& lane, Handler handler);
  // After one signal the process is ending, and further ones stay ignored: they must not change its exit code.
  ~SignalWatch();

 private:
  void wait();

  Poller::Watch watch_;
  std::vector<int> signals_{SIGTERM, SIGINT};
  Handler handler_;
  bool signalled_ = false;
};

}  // namespace moldau::io
