#include <fcntl.h>

#include <deque>
#include <utility>

#include "io/posix/posix_socket.h"
#include "io/posix/posix_transport.h"
#include "io/posix/system_error.h"

namespace moldau::io {
namespace {

using boost::system::error_code;
using Resolver = boost::asio::ip::basic_resolver<Tcp, PosixLane::Executor>;

using ConnectingSocket = boost::asio::basic_stream_socket<Tcp, PosixLane::Executor>;

constexpr Duration kNextAddressAfter = std::chrono::milliseconds(250);

// One attempt to connect to a host. It starts with the first address, and adds the next one when an address fails or
// stays silent (RFC 8305). The first connection wins. What Asio waits for keeps the attempt alive.
class Attempt final : public std::enable_shared_from_this<Attempt> {
 public:
  Attempt(PosixLane& lane, Endpoint to, Transport::Connected connected)
      : lane_(lane), to_(std::move(to)), connected_(std::move(connected)), resolver_(lane.executor()) {}

  void start() {
    if (const auto address = numeric(to_)) {
      addresses_.push_back(*address);
      return try_next();
    }
    try {
      resolve();
    } catch (const boost::system::system_error& failure) {  // no thread to look it up with
      lane_.post([self = shared_from_this(), error = failure.code()] { self->fail(error); });
    }
  }

 private:
  void resolve() {
    resolver_.async_resolve(to_.host, std::to_string(to_.port), Resolver::numeric_service,
                            [self = shared_from_this()](error_code error, Resolver::results_type found) {
                              if (error) return self->connected_(resolve_error(error, self->to_.host));
                              self->addresses_.assign(found.begin(), found.end());
                              order_as_java(self->addresses_);
                              self->try_next();
                            });
  }

  void try_next() {
    const Tcp::endpoint address = addresses_[sockets_.size()];
    ConnectingSocket& socket = sockets_.emplace_back(lane_.executor());
    socket.async_connect(address, [self = shared_from_this(), &socket, address](error_code error) {
      if (!self->connected_) return;
      if (error) return self->on_failed(error);
      self->succeed(socket, address);
    });
    next_timer_.cancel();
    if (sockets_.size() < addresses_.size())
      next_timer_ = lane_.after(kNextAddressAfter, [this] { try_next(); });
  }

  void on_failed(error_code error) {
    if (++failed_ == addresses_.size()) return fail(error);
    if (sockets_.size() < addresses_.size()) try_next();
  }

  // The socket gets a registration of its own: the one that connecting needed tells of room to write, too.
  void succeed(ConnectingSocket& socket, const Tcp::endpoint& address) {
    error_code error;
    socket.set_option(Tcp::no_delay(true), error);
    socket.set_option(boost::asio::socket_base::keep_alive(true), error);
    Descriptor descriptor(socket.release(error));
    ::fcntl(descriptor.get(), F_SETFD, FD_CLOEXEC);
    next_timer_.cancel();
    for (ConnectingSocket& other : sockets_) other.close(error);
    std::exchange(connected_, nullptr)(std::make_unique<PosixSocket>(lane_, std::move(descriptor), address));
  }

  void fail(error_code reason) {
    IoError error = system_error(reason.value(), "cannot connect to " + to_.text()).error();
    if (error.kind == IoError::Kind::kClosed)
      error.kind = IoError::Kind::kRefused;  // timed out, or reset meanwhile
    connected_(std::unexpected(std::move(error)));
  }

  PosixLane& lane_;
  const Endpoint to_;
  Transport::Connected connected_;
  Resolver resolver_;
  std::vector<Tcp::endpoint> addresses_;
  std::deque<ConnectingSocket> sockets_;  // one for each address that was tried
  size_t failed_ = 0;
  Timer next_timer_;
};

}  // namespace

void PosixTransport::connect(Lane& lane, const Endpoint& to, Connected connected) {
  lane.run([&lane, to, connected = std::move(connected)]() mutable {
    std::make_shared<Attempt>(static_cast<PosixLane&>(lane), std::move(to), std::move(connected))->start();
  });
}

}  // namespace moldau::io
