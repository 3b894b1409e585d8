#include "cmd/standard_output.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <iostream>

namespace moldau::cmd {

StandardOutput::StandardOutput() : replaced_(std::cout.rdbuf(this)) {
  setp(buffer_.data(), buffer_.data() + buffer_.size());
}

StandardOutput::~StandardOutput() {
  std::cout.rdbuf(replaced_);
}

int StandardOutput::sync() {
  for (const char* next = pbase(); next != pptr() && error_ == 0;) {
    const ssize_t written = ::write(STDOUT_FILENO, next, static_cast<size_t>(pptr() - next));
    if (written >= 0) {
      next += written;
    } else if (errno == EAGAIN) {  // the parent process made the descriptor non-blocking
      pollfd writable{STDOUT_FILENO, POLLOUT, 0};
      ::poll(&writable, 1, -1);
    } else if (errno != EINTR) {
      error_ = errno;
    }
  }
  setp(buffer_.data(), buffer_.data() + buffer_.size());
  return error_ == 0 ? 0 : -1;
}

StandardOutput::int_type StandardOutput::overflow(int_type c) {
  if (sync() != 0) return traits_type::eof();
  return c == traits_type::eof() ? traits_type::not_eof(c) : sputc(traits_type::to_char_type(c));
}

int StandardOutput::finish(int code) {
  if (sync() == 0) return code;
  if (error_ == EPIPE) {
    std::signal(SIGPIPE, SIG_DFL);  // the runtime ignores it for the sake of sockets
    std::raise(SIGPIPE);
  } else {
    std::cerr << "moldau: cannot write to standard output: " << std::strerror(error_) << '\n';
  }
  return 1;
}

void occupy_closed_standard_streams(bool usable) {
  for (const int descriptor : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::fcntl(descriptor, F_GETFD) != -1) continue;
    const int wrong_direction = descriptor == STDIN_FILENO ? O_WRONLY : O_RDONLY;
    if (::open("/dev/null", usable ? O_RDWR : wrong_direction) < 0)
      return;  // it takes the lowest free number
  }
}

}  // namespace moldau::cmd
