#include <algorithm>
#include <cerrno>

#include "base/assert.h"
#include "io/posix/posix_socket.h"
#include "io/posix/posix_transport.h"
#include "io/posix/socket_hand_over.h"
#include "io/posix/system_error.h"

namespace moldau::io {
namespace {

constexpr int kMostAccepts = 64;  // at a time; other sockets of the lane wait meanwhile
constexpr size_t kMaxHandedOver = 16;
constexpr Duration kHandOverPause = std::chrono::milliseconds(1);
constexpr Duration kPause = std::chrono::milliseconds(100);
constexpr Duration kWarnEvery = std::chrono::seconds(10);

// accept(2) passes on what befell a connection that was waiting.
bool is_about_one_connection(int error) {
  switch (error) {
    case EINTR:
    case ECONNABORTED:
    case EPROTO:
    case ENOPROTOOPT:
    case ENETDOWN:
    case ENETUNREACH:
    case EHOSTDOWN:
    case EHOSTUNREACH:
    case ENONET:
    case EOPNOTSUPP: return true;
    default: return false;
  }
}

// Out of descriptors, accepting pauses: who waits in the backlog is served when descriptors are free again.
// (A reserve descriptor, to accept and close with, would only turn a wait into a refusal.)
class PosixListener final : public Listener {
 public:
  PosixListener(Descriptor acceptor, Endpoint local, PosixLane& home, std::span<Lane* const> lanes,
                Transport::Accepted accepted, Logger& logger)
      : acceptor_(std::move(acceptor)),
        watch_(home.poller(), acceptor_.get()),
        local_(std::move(local)),
        home_(home),
        hand_over_(home, lanes, std::move(accepted)),
        logger_(logger),
        sockets_(static_cast<PosixLane*>(lanes.front())->sockets()) {
    sockets_.add_listener(acceptor_.get());
    wait();
  }
  ~PosixListener() override { sockets_.remove(acceptor_.get()); }
  Endpoint local() const override { return local_; }
  int error() const { return watch_.error(); }

 private:
  void wait() {
    watch_.when_ready(Poller::kRead, [this] { accept_some(); });
  }

  void accept_some() {
    for (int i = 0; i < kMostAccepts; ++i) {
      // Each socket on its way to a lane holds a descriptor that no limit counts yet.
      if (hand_over_.pending() >= kMaxHandedOver) {
        again_ = home_.after(kHandOverPause, [this] { wait(); });
        return;
      }
      Tcp::endpoint peer;
      auto size = static_cast<socklen_t>(peer.capacity());
      Descriptor accepted(::accept4(acceptor_.get(), peer.data(), &size, SOCK_NONBLOCK | SOCK_CLOEXEC));
      if (accepted) {
        hand_over_.offer(std::move(accepted), peer);
      } else if (errno == EAGAIN) {
        watch_.not_ready(Poller::kRead);
        break;
      } else if (!is_about_one_connection(errno)) {
        return pause(errno);
      }
    }
    wait();
  }

  void pause(int error) {
    const Instant now = home_.clock().now();
    if (warned_ == Instant{} || now - warned_ > kWarnEvery) {
      warned_ = now;
      logger_.warn("io", "pausing new connections on " + local_.text() + ": " +
                             system_error(error, "accept").error().message);
    }
    again_ = home_.after(kPause, [this] { wait(); });
  }

  const Descriptor acceptor_;
  Poller::Watch watch_;
  const Endpoint local_;
  Lane& home_;
  SocketHandOver hand_over_;
  Logger& logger_;
  OpenSockets& sockets_;
  Instant warned_{};
  Timer again_;
};

// Accepted sockets inherit no-delay and keep-alive: two calls a listener instead of two a connection.
// Returns errno, or 0.
int bind(Descriptor& acceptor, const Tcp::endpoint& address, int backlog) {
  const int family = address.protocol().family();
  Descriptor socket(::socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket) return errno;
  const int on = 1, off = 0;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (family == AF_INET6) ::setsockopt(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
  set_tcp_options(socket.get());
  if (::bind(socket.get(), address.data(), static_cast<socklen_t>(address.size())) != 0 ||
      ::listen(socket.get(), backlog) != 0)
    return errno;
  acceptor = std::move(socket);
  return 0;
}

// In order of preference; the first one that this machine has is bound. As in Java, a name prefers its IPv4
// addresses. The IPv6 wildcard accepts IPv4 too.
IoResult<std::vector<Tcp::endpoint>> addresses_to_listen_on(const Endpoint& at) {
  if (at.host.empty()) return std::vector<Tcp::endpoint>{{Tcp::v6(), at.port}, {Tcp::v4(), at.port}};
  return look_up(at);
}

}  // namespace

IoResult<std::unique_ptr<Listener>> PosixTransport::listen(const Endpoint& at, std::span<Lane* const> lanes,
                                                           Accepted accepted) {
  ASSERT(!lanes.empty() && PosixLane::current(), "listen is called on a lane");
  PosixLane& home = *PosixLane::current();
  int error = 0;
  TRY_ASSIGN(const std::vector<Tcp::endpoint> addresses, addresses_to_listen_on(at));
  Descriptor acceptor;
  for (const Tcp::endpoint& address : addresses) {
    error = bind(acceptor, address, backlog_);
    if (error != EADDRNOTAVAIL && error != EAFNOSUPPORT) break;
  }
  if (error) return system_error(error, "cannot listen on " + at.text());
  Endpoint local{at.host, local_address(acceptor.get()).port()};
  auto listener = std::make_unique<PosixListener>(std::move(acceptor), std::move(local), home, lanes,
                                                  std::move(accepted), logger_);
  if (listener->error() != 0) return system_error(listener->error(), "cannot listen on " + at.text());
  return listener;
}

}  // namespace moldau::io
