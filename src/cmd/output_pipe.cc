#include "cmd/output_pipe.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

namespace moldau::cmd {
namespace {

// The kernel reports a reader that has left, but not a pipe that has become empty.
bool await_empty_pipe(const std::function<bool()>& stop) {
  constexpr int64_t kLongestPauseNs = 20'000'000;
  bool gives_up = false;
  for (timespec pause{0, 20'000};; pause.tv_nsec = std::min(2 * pause.tv_nsec, kLongestPauseNs)) {
    int unread = 0;
    if (::ioctl(STDOUT_FILENO, FIONREAD, &unread) != 0) return false;
    if (unread == 0 || gives_up) return unread == 0;
    pollfd output{STDOUT_FILENO, 0, 0};
    gives_up = ::ppoll(&output, 1, &pause, nullptr) > 0 || (pause.tv_nsec == kLongestPauseNs && stop());
  }
}

}  // namespace

std::function<bool(const std::function<bool()>&)> output_pipe_waiter() {
  struct stat output {};
  if (::fstat(STDOUT_FILENO, &output) != 0 || !S_ISFIFO(output.st_mode)) return nullptr;
  return await_empty_pipe;
}

}  // namespace moldau::cmd
