#include <cerrno>
#include <list>
#include <utility>

#include "io/posix/posix_socket.h"
#include "io/posix/posix_transport.h"
#include "io/posix/system_error.h"

namespace moldau::io {
namespace {

constexpr Duration kNextAddressAfter = std::chrono::milliseconds(250);

// One attempt to connect to a host. It starts with the first address, and adds the next one when an address fails or
// stays silent (RFC 8305). The first connection wins. Its waiting tasks keep the attempt alive.
class Attempt final : public std::enable_shared_from_this<Attempt> {
 public:
  Attempt(PosixLane& lane, Endpoint to, Transport::Connected connected)
      : lane_(lane), to_(std::move(to)), connected_(std::move(connected)) {}

  void start(PosixTransport& transport) {
    if (const auto address = numeric(to_)) {
      addresses_.push_back(*address);
      return try_next();
    }
    transport.resolve(lane_, to_, [self = shared_from_this()](const PosixTransport::Addresses& found) {
      if (!found) return self->connected_(std::unexpected(found.error()));
      self->addresses_ = *found;
      self->try_next();
    });
  }

 private:
  struct Connecting {
    Connecting(Poller& poller, Descriptor socket, Tcp::endpoint to)
        : descriptor(std::move(socket)), watch(poller, descriptor.get()), address(std::move(to)) {}

    Descriptor descriptor;
    Poller::Watch watch;
    const Tcp::endpoint address;
  };
  using Sockets = std::list<Connecting>;

  void try_next() {
    if (const int error = begin(addresses_[tried_++]); error != 0)
      lane_.post([self = shared_from_this(), error] { self->on_failed(error); });
    next_timer_.cancel();
    if (tried_ < addresses_.size()) next_timer_ = lane_.after(kNextAddressAfter, [this] { try_next(); });
  }

  // Returns errno, or 0.
  int begin(const Tcp::endpoint& address) {
    Descriptor descriptor(
        ::socket(address.protocol().family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!descriptor) return errno;
    if (::connect(descriptor.get(), address.data(), static_cast<socklen_t>(address.size())) != 0 &&
        errno != EINPROGRESS)
      return errno;
    const auto socket = sockets_.emplace(sockets_.end(), lane_.poller(), std::move(descriptor), address);
    if (socket->watch.error() != 0) return socket->watch.error();
    socket->watch.when_ready(Poller::kWrite,
                             [self = shared_from_this(), socket] { self->on_writable(socket); });
    return 0;
  }

  void on_writable(Sockets::iterator socket) {
    int error = 0;
    socklen_t size = sizeof error;
    if (::getsockopt(socket->descriptor.get(), SOL_SOCKET, SO_ERROR, &error, &size) != 0) error = errno;
    if (error == 0) return succeed(*socket);
    sockets_.erase(socket);
    on_failed(error);
  }

  void on_failed(int error) {
    if (!connected_) return;
    if (++failed_ == addresses_.size()) return fail(error);
    if (tried_ < addresses_.size()) try_next();
  }

  void succeed(Connecting& winner) {
    winner.watch.unregister(winner.descriptor.get());
    set_tcp_options(winner.descriptor.get());
    auto socket = std::make_unique<PosixSocket>(lane_, std::move(winner.descriptor), winner.address);
    next_timer_.cancel();
    sockets_.clear();
    std::exchange(connected_, nullptr)(std::move(socket));
  }

  void fail(int reason) {
    IoError error = system_error(reason, "cannot connect to " + to_.text()).error();
    if (error.kind == IoError::Kind::kClosed)
      error.kind = IoError::Kind::kUnreachable;  // timed out, or reset meanwhile
    connected_(std::unexpected(std::move(error)));
  }

  PosixLane& lane_;
  const Endpoint to_;
  Transport::Connected connected_;
  std::vector<Tcp::endpoint> addresses_;
  Sockets sockets_;
  size_t tried_ = 0;
  size_t failed_ = 0;
  Timer next_timer_;
};

}  // namespace

void PosixTransport::connect(Lane& lane, const Endpoint& to, Connected connected) {
  lane.run([this, &lane, to, connected = std::move(connected)]() mutable {
    std::make_shared<Attempt>(static_cast<PosixLane&>(lane), std::move(to), std::move(connected))
        ->start(*this);
  });
}

}  // namespace moldau::io
