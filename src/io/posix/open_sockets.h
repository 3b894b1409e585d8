// OpenSockets: the descriptors of one lane's sockets, so that another thread can end them while the lane is blocked.
#pragma once
#include <sys/socket.h>

#include <mutex>
#include <set>

namespace moldau::io {

class OpenSockets {
 public:
  void add(int descriptor) {
    const std::lock_guard lock(mutex_);
    descriptors_.insert(descriptor);
  }
  // Before it is closed.
  void remove(int descriptor) {
    const std::lock_guard lock(mutex_);
    descriptors_.erase(descriptor);
  }
  // Both ends see the end of the stream. The lane still closes the descriptors.
  void shut_down() {
    const std::lock_guard lock(mutex_);
    for (const int descriptor : descriptors_) ::shutdown(descriptor, SHUT_RDWR);
  }

 private:
  std::mutex mutex_;
  std::set<int> descriptors_;
};

}  // namespace moldau::io
