#include "io/posix/posix_socket.h"

#include <limits.h>
#include <sys/sendfile.h>
#include <sys/uio.h>

#include <algorithm>
#include <cerrno>

#include "base/assert.h"
#include "io/posix/system_error.h"
#include "io/watched_call.h"

namespace moldau::io {
namespace {

constexpr size_t kMostPartsSent = 64;                 // of one sendmsg
constexpr int64_t kMostFileBytes = int64_t{1} << 20;  // of one sendfile: other sockets wait meanwhile

}  // namespace

PosixSocket::PosixSocket(PosixLane& lane, Descriptor descriptor, const Tcp::endpoint& peer)
    : lane_(lane), descriptor_(std::move(descriptor)), watch_(lane.poller(), descriptor_.get()), peer_(peer) {
  // Out of memory for the registration: closed, as the first call finds out.
  if (watch_.error() != 0)
    descriptor_ = Descriptor();
  else
    lane_.sockets().add(descriptor_.get());
}

Endpoint PosixSocket::local() const {
  return endpoint_of(local_address(descriptor_.get()));
}

IoResult<size_t> PosixSocket::blocked_or_failed(Poller::Direction direction) {
  if (errno != EAGAIN) return failed(errno);
  watch_.not_ready(direction);
  return 0;
}

std::unexpected<IoError> PosixSocket::failed(int error) const {
  auto failure = system_error(error, peer().text());
  failure.error().kind = IoError::Kind::kClosed;  // whatever the reason: this connection is over
  return failure;
}

IoResult<size_t> PosixSocket::read_some(std::span<const MutableBytes> into) {
  ASSERT(lane_.inside(), "a socket is used on its lane");
  iovec vectors[kMostPartsSent];
  size_t count = 0, room = 0;
  for (const MutableBytes part : into) {
    if (part.empty()) continue;
    vectors[count++] = {part.data(), part.size()};
    room += part.size();
    if (count == kMostPartsSent) break;
  }
  if (room == 0 || std::exchange(drained_, false)) return 0;
  msghdr message{};
  message.msg_iov = vectors;
  message.msg_iovlen = count;
  ssize_t n;
  do {
    n = ::recvmsg(descriptor_.get(), &message, 0);
  } while (n < 0 && errno == EINTR);
  if (n == 0) return std::unexpected(IoError{IoError::Kind::kEnded, peer().text() + ": closed by the peer"});
  if (n < 0) return blocked_or_failed(Poller::kRead);
  drained_ = static_cast<size_t>(n) < room;
  if (drained_) watch_.read_was_short();
  return static_cast<size_t>(n);
}

IoResult<size_t> PosixSocket::write_some(std::span<const Bytes> parts, bool more_follows) {
  ASSERT(lane_.inside(), "a socket is used on its lane");
  iovec vectors[kMostPartsSent];
  size_t count = 0, total = 0;
  for (const Bytes part : parts) {
    if (part.empty()) continue;
    vectors[count++] = {const_cast<uint8_t*>(part.data()), part.size()};
    total += part.size();
    if (count == kMostPartsSent) break;
  }
  if (total == 0) return 0;
  msghdr message{};
  message.msg_iov = vectors;
  message.msg_iovlen = count;
  ssize_t n;
  do {
    n = ::sendmsg(descriptor_.get(), &message, MSG_NOSIGNAL | (more_follows ? MSG_MORE : 0));
  } while (n < 0 && errno == EINTR);
  if (n < 0) return blocked_or_failed(Poller::kWrite);
  return static_cast<size_t>(n);
}

// A short sendfile doesn't say whether the socket is full or the file's end is near: the next one does.
IoResult<size_t> PosixSocket::send_file(const File& file, int64_t position, int64_t length) {
  ASSERT(lane_.inside(), "a socket is used on its lane");
  if (length <= 0) return 0;
  const WatchedCall watched(file.path());
  off_t offset = position;
  ssize_t n;
  do {
    n = ::sendfile(descriptor_.get(), file.descriptor(), &offset,
                   static_cast<size_t>(std::min(length, kMostFileBytes)));
  } while (n < 0 && errno == EINTR);
  if (n > 0) return static_cast<size_t>(n);
  if (n == 0) {
    return std::unexpected(
        IoError{IoError::Kind::kFailed, file.path() + ": ends before the bytes that are to be sent"});
  }
  if (errno == EAGAIN || kind_of(errno) == IoError::Kind::kClosed) return blocked_or_failed(Poller::kWrite);
  return system_error(errno, "sending " + file.path() + " to " + peer().text());
}

void PosixSocket::when_readable(Task task) {
  ASSERT(lane_.inside(), "a socket is used on its lane");
  watch_.when_ready(Poller::kRead, std::move(task));
  drained_ = false;
}

void PosixSocket::when_writable(Task task) {
  ASSERT(lane_.inside(), "a socket is used on its lane");
  watch_.when_ready(Poller::kWrite, std::move(task));
}

}  // namespace moldau::io
