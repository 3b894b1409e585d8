// OpenSockets: the descriptors of one lane's sockets, so that another thread can end them while the lane is blocked.
#pragma once
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <mutex>
#include <set>

namespace moldau::io {

class OpenSockets {
 public:
  void add(int descriptor) {
    const std::lock_guard lock(mutex_);
    descriptors_.insert(descriptor);
    is_shut_down_ = false;
  }
  void add_listener(int descriptor) {
    const std::lock_guard lock(mutex_);
    listeners_.insert(descriptor);
  }
  // Before it is closed.
  void remove(int descriptor) {
    const std::lock_guard lock(mutex_);
    descriptors_.erase(descriptor);
    listeners_.erase(descriptor);
  }
  // Both ends see the end of the stream. The lane still closes the descriptors.
  void shut_down() {
    const std::lock_guard lock(mutex_);
    for (const int descriptor : descriptors_) ::shutdown(descriptor, SHUT_RDWR);
    for (const int listener : listeners_) {  // the lane that accepts may be blocked too
      for (int i = 0; i < SOMAXCONN; ++i) {
        const int waiting = ::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC);
        if (waiting < 0) break;
        ::close(waiting);
      }
    }
    is_shut_down_ = true;
  }
  bool is_shut_down() const { return is_shut_down_; }  // and the lane has taken no socket since

 private:
  std::mutex mutex_;
  std::set<int> descriptors_, listeners_;
  std::atomic<bool> is_shut_down_{false};
};

}  // namespace moldau::io
