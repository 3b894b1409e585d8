#include "io/process/output_queue.h"

#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <condition_variable>
#include <mutex>
#include <string>
#include <system_error>
#include <thread>
#include <utility>

#include "io/process/cpu.h"

namespace moldau::io {
namespace {

constexpr Duration kFlushPatience = std::chrono::seconds(1);
constexpr Duration kMaxFileWait = std::chrono::milliseconds(2);
constexpr size_t kMaxWriteBytes = size_t{16} << 10;  // so that flush() sees a slow reader's progress

// After an error, such as a closed pipe or a full disk, the text is lost and the node goes on.
void write_all(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(descriptor, text.data(), text.size());
    if (written >= 0) {
      text.remove_prefix(static_cast<size_t>(written));
    } else if (errno == EAGAIN) {
      pollfd writable{descriptor, POLLOUT, 0};
      ::poll(&writable, 1, -1);
    } else if (errno != EINTR) {
      return;
    }
  }
}

bool is_regular_file(int descriptor) {
  struct stat status {};
  return ::fstat(descriptor, &status) == 0 && S_ISREG(status.st_mode);
}

}  // namespace

struct OutputQueue::State {
  explicit State(int to) : descriptor(to), is_file(is_regular_file(to)) {}

  void drain() {
    name_thread("output");
    use_every_cpu();
    std::unique_lock lock(mutex);
    for (;;) {
      changed.wait(lock, [&] { return closed || !queued.empty(); });
      if (closed) return;
      const std::string text = std::exchange(queued, {});
      for (size_t at = 0; at < text.size() && !closed; at += kMaxWriteBytes) {
        const std::string_view part = std::string_view(text).substr(at, kMaxWriteBytes);
        lock.unlock();
        write_all(descriptor, part);
        lock.lock();
        written += part.size();
        changed.notify_all();
      }
    }
  }

  const int descriptor;
  const bool is_file;
  std::mutex mutex;
  std::condition_variable changed;
  std::string queued;
  size_t accepted = 0, written = 0;  // bytes since the start
  bool has_thread = false;
  bool closed = false;
};

OutputQueue::OutputQueue(int descriptor) : state_(std::make_shared<State>(descriptor)) {}

OutputQueue::~OutputQueue() {
  flush();
  const std::lock_guard lock(state_->mutex);
  state_->closed = true;
  state_->changed.notify_all();
}

bool OutputQueue::write(std::string_view text) {
  State& state = *state_;
  std::unique_lock lock(state.mutex);
  if (state.accepted - state.written + text.size() > kMaxQueuedBytes) return false;
  if (!state.has_thread) {
    try {
      std::thread([shared = state_] { shared->drain(); }).detach();
      state.has_thread = true;
    } catch (const std::system_error&) {
      return false;
    }
  }
  const bool was_empty = state.written == state.accepted;
  state.queued += text;
  const size_t end = state.accepted += text.size();
  state.changed.notify_all();
  if (state.is_file && was_empty)
    state.changed.wait_for(lock, kMaxFileWait, [&] { return state.written >= end; });
  return true;
}

void OutputQueue::flush() {
  State& state = *state_;
  std::unique_lock lock(state.mutex);
  const size_t end = state.accepted;
  while (state.written < end) {
    const size_t before = state.written;
    if (!state.changed.wait_for(lock, kFlushPatience, [&] { return state.written > before; })) return;
  }
}

}  // namespace moldau::io
