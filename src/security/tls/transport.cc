#include "security/tls/transport.h"

#include <fmt/format.h>

#include <list>
#include <mutex>

#include "security/tls/socket.h"

namespace moldau::tls {

// Sockets share it with their transport, which they may outlive.
struct CurrentContext {
  std::shared_ptr<const Context> get(bool accepts) {
    const std::lock_guard lock(mutex);
    return accepts && refuses_clients ? nullptr : context;
  }

  std::mutex mutex;
  std::shared_ptr<const Context> context;
  bool refuses_clients = false;
};

struct Transport::Shared {
  Shared(io::Runtime& of, std::shared_ptr<const Context> first, TransportOptions given)
      : runtime(of), options(std::move(given)) {
    current->context = std::move(first);
    std::vector<io::Lane*> lanes = runtime.all_lanes();
    if (&runtime.admin_lane() != &runtime.control_lane()) lanes.push_back(&runtime.admin_lane());
    if (&runtime.tier_lane() != &runtime.control_lane()) lanes.push_back(&runtime.tier_lane());
    for (io::Lane* lane : lanes) {
      accepting.push_back(std::make_shared<HandshakeQueue>(*lane, runtime.pool()));
      connecting.push_back(std::make_shared<HandshakeQueue>(*lane, runtime.pool()));
    }
    opening.resize(connecting.size());
  }

  // `host`: nullopt for an accepted socket.
  std::unique_ptr<Socket> wrap(const io::Lane& lane, std::unique_ptr<io::Socket> below,
                               std::optional<std::string> host) {
    HandshakeOptions handshake{
        .context = [source = current, accepts = !host] { return source->get(accepts); },
        .principal_rules = host ? nullptr : options.principal_rules,
        .limit = options.handshake_limit,
        .queue = (host ? connecting : accepting)[static_cast<size_t>(lane.index())]};
    handshake.host = std::move(host);
    return std::make_unique<Socket>(std::move(below), std::move(handshake));
  }

  io::IoError failed_connect(const io::Endpoint& to, io::IoError error) {
    if (error.is_disconnect())
      error.message =
          "the connection was closed during the TLS handshake: the node is stopping, or the listener may not "
          "use TLS";
    error.message = fmt::format("cannot connect to {}: {}", to.text(), error.message);
    if (options.logs_failed_connects) runtime.logger().limited(io::Level::kWarn, "net", error.message);
    return error;
  }

  io::Runtime& runtime;
  const TransportOptions options;
  std::vector<std::shared_ptr<HandshakeQueue>> accepting, connecting;  // by lane
  const std::shared_ptr<CurrentContext> current = std::make_shared<CurrentContext>();
  std::vector<std::list<std::unique_ptr<Socket>>>
      opening;  // by lane: outgoing sockets during their handshakes
};

Transport::Transport(io::Runtime& runtime, std::shared_ptr<const Context> context, TransportOptions options)
    : shared_(std::make_shared<Shared>(runtime, std::move(context), std::move(options))) {}

io::IoResult<std::unique_ptr<io::Listener>> Transport::listen(const io::Endpoint& at,
                                                              std::span<io::Lane* const> lanes,
                                                              Accepted accepted) {
  return shared_->runtime.transport().listen(
      at, lanes,
      [shared = shared_, accepted = std::move(accepted)](io::Lane& lane, std::unique_ptr<io::Socket> below) {
        accepted(lane, shared->wrap(lane, std::move(below), std::nullopt));
      });
}

void Transport::connect(io::Lane& lane, const io::Endpoint& to, Connected connected) {
  auto on_connected = [weak = std::weak_ptr(shared_), &lane, to, connected = std::move(connected)](
                          io::IoResult<std::unique_ptr<io::Socket>> below) mutable {
    const auto shared = weak.lock();
    if (!shared) return;
    if (!below) return connected(std::move(below));
    auto& opening = shared->opening[static_cast<size_t>(lane.index())];
    // An empty host would not be verified.
    const auto place = opening.insert(
        opening.end(), shared->wrap(lane, *std::move(below), to.host.empty() ? "localhost" : to.host));
    (*place)->when_writable(
        [&owner = *shared, &opening, place, to, connected = std::move(connected)]() mutable {
          std::unique_ptr<Socket> socket = std::move(*place);
          opening.erase(place);
          if (socket->failure())
            return connected(std::unexpected(owner.failed_connect(to, *socket->failure())));
          connected(std::unique_ptr<io::Socket>(std::move(socket)));
        });
  };
  shared_->runtime.transport().connect(lane, to, std::move(on_connected));
}

std::vector<std::string> Transport::addresses_of(const std::string& host) {
  return shared_->runtime.transport().addresses_of(host);
}

std::shared_ptr<const Context> Transport::context() const {
  return shared_->current->get(false);
}

void Transport::replace_context(std::shared_ptr<const Context> context) {
  const std::lock_guard lock(shared_->current->mutex);
  shared_->current->context.swap(context);
}

void Transport::refuse_clients(bool refuses) {
  const std::lock_guard lock(shared_->current->mutex);
  shared_->current->refuses_clients = refuses;
}

}  // namespace moldau::tls
