#include <algorithm>
#include <boost/asio/basic_socket_acceptor.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <cerrno>

#include "base/assert.h"
#include "io/lifetime.h"
#include "io/posix/posix_socket.h"
#include "io/posix/posix_transport.h"
#include "io/posix/socket_hand_over.h"
#include "io/posix/system_error.h"

namespace moldau::io {
namespace {

using boost::system::error_code;
using Acceptor = boost::asio::basic_socket_acceptor<Tcp, PosixLane::Executor>;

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
//
// Asio's accept would register the connection here, with the reactor of a lane that it doesn't belong to: so it
// is taken as a bare descriptor, and its own lane registers it.
class PosixListener final : public Listener {
 public:
  PosixListener(Acceptor acceptor, Endpoint local, Lane& home, std::span<Lane* const> lanes,
                Transport::Accepted accepted, Logger& logger)
      : acceptor_(std::move(acceptor)),
        local_(std::move(local)),
        home_(home),
        hand_over_(home, lanes, std::move(accepted)),
        logger_(logger) {
    wait();
  }
  Endpoint local() const override { return local_; }

 private:
  void wait() {
    acceptor_.async_wait(Acceptor::wait_read, lifetime_.guard([this](error_code) { accept_some(); }));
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
      Descriptor accepted(
          ::accept4(acceptor_.native_handle(), peer.data(), &size, SOCK_NONBLOCK | SOCK_CLOEXEC));
      if (accepted) {
        hand_over_.offer(std::move(accepted), peer);
      } else if (errno == EAGAIN) {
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

  Acceptor acceptor_;
  const Endpoint local_;
  Lane& home_;
  SocketHandOver hand_over_;
  Logger& logger_;
  Instant warned_{};
  Timer again_;
  Lifetime lifetime_;
};

// Accepted sockets inherit no-delay and keep-alive: two calls a listener instead of two a connection.
error_code bind(Acceptor& acceptor, const Tcp::endpoint& address, int backlog) {
  const int family = address.protocol().family();
  Descriptor descriptor(::socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  error_code error(errno, boost::system::system_category());
  if (!descriptor || acceptor.assign(address.protocol(), descriptor.get(), error)) return error;
  descriptor.release();
  acceptor.set_option(Acceptor::reuse_address(true), error);
  acceptor.set_option(Acceptor::keep_alive(true), error);
  acceptor.set_option(Tcp::no_delay(true), error);
  if (family == AF_INET6) acceptor.set_option(boost::asio::ip::v6_only(false), error);
  acceptor.native_non_blocking(true, error);
  if (acceptor.bind(address, error) || acceptor.listen(backlog, error))
    acceptor = Acceptor(acceptor.get_executor());
  return error;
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
  error_code error;
  TRY_ASSIGN(const std::vector<Tcp::endpoint> addresses, addresses_to_listen_on(at));
  Acceptor acceptor(home.executor());
  for (const Tcp::endpoint& address : addresses) {
    error = bind(acceptor, address, backlog_);
    if (error.value() != EADDRNOTAVAIL && error.value() != EAFNOSUPPORT) break;
  }
  if (error) return system_error(error.value(), "cannot listen on " + at.text());
  Endpoint local{at.host, acceptor.local_endpoint(error).port()};
  return std::make_unique<PosixListener>(std::move(acceptor), std::move(local), home, lanes,
                                         std::move(accepted), logger_);
}

}  // namespace moldau::io
