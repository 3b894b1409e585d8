#include "io/posix/signal_watch.h"

#include <fcntl.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <system_error>

namespace moldau::io {
namespace {

std::atomic<int> signal_pipe_input{-1};

void write_to_signal_pipe(int signal) {
  const int saved = errno;
  const auto number = static_cast<uint8_t>(signal);
  [[maybe_unused]] const ssize_t written = ::write(signal_pipe_input, &number, 1);
  errno = saved;
}

// The end to read. The pipe is never closed, because a handler may be running on any thread.
int signal_pipe() {
  static const int output = [] {
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_NONBLOCK | O_CLOEXEC) != 0)
      throw std::system_error(errno, std::generic_category(), "pipe2");
    signal_pipe_input = ends[1];
    return ends[0];
  }();
  return output;
}

// 0 if the pipe is empty.
int next_signal() {
  uint8_t number = 0;
  return ::read(signal_pipe(), &number, 1) == 1 ? number : 0;
}

}  // namespace

SignalWatch::SignalWatch(PosixLane& lane, Handler handler)
    : watch_(lane.poller(), signal_pipe()), handler_(std::move(handler)) {
  if (watch_.error() != 0) throw std::system_error(watch_.error(), std::generic_category(), "epoll_ctl");
  while (next_signal() != 0) {  // those of an earlier watch
  }
  struct sigaction action {};
  ::sigaction(SIGHUP, nullptr, &action);
  if (action.sa_handler != SIG_IGN) signals_.push_back(SIGHUP);  // under nohup it stays ignored
  action.sa_handler = write_to_signal_pipe;
  action.sa_flags = SA_RESTART;
  sigfillset(&action.sa_mask);
  for (const int number : signals_) ::sigaction(number, &action, nullptr);
  wait();
}

SignalWatch::~SignalWatch() {
  for (const int number : signals_) ::signal(number, signalled_ ? SIG_IGN : SIG_DFL);
}

void SignalWatch::wait() {
  watch_.when_ready(Poller::kRead, [this] {
    if (const int signal = next_signal(); signal != 0) {
      signalled_ = true;
      handler_(signal);
    } else {
      watch_.not_ready(Poller::kRead);
    }
    wait();
  });
}

}  // namespace moldau::io
