#include "client/registry/connection.h"

#include "client/pool/posix/client_runtime.h"
#include "security/tls/transport.h"

namespace moldau::registry {
namespace {

class SocketConnection {
 public:
  SocketConnection(std::unique_ptr<client::ClientRuntime> runtime,
                   std::shared_ptr<const tls::Context> context)
      : runtime_(std::move(runtime)), lane_(*runtime_->lanes().front()) {
    if (context) tls_.emplace(*runtime_, std::move(context));
    http_.emplace(lane_, tls_ ? *tls_ : runtime_->transport(),
                  http::ClientOptions{.max_idle_connections = 1});
  }

  ~SocketConnection() {
    lane_.post([this] {
      request_.reset();
      http_.reset();
      tls_.reset();
    });
    runtime_->run_until([this] { return !http_; });
  }

  http::ClientResult send(http::ClientRequest request) {
    std::optional<http::ClientResult> result;
    lane_.post([&] {
      request_ =
          http_->send(std::move(request), [&](http::ClientResult given) { result = std::move(given); });
    });
    runtime_->run_until([&] { return result.has_value(); });
    return *std::move(result);
  }

 private:
  std::unique_ptr<client::ClientRuntime> runtime_;
  io::Lane& lane_;
  std::optional<tls::Transport> tls_;
  std::optional<http::Client> http_;
  std::shared_ptr<void> request_;
};

}  // namespace

Result<Connection> open_connection(const Settings& settings) {
  TRY_ASSIGN(auto runtime, client::ClientRuntime::make(std::nullopt));
  Result<std::shared_ptr<const tls::Context>> context;
  if (settings.tls) context = tls::Context::load(*settings.tls, {.connects = true}, runtime->files());
  if (!context)
    return fail(ErrorCode::kBrokerNotAvailable, "TLS to the schema registry: " + context.error().message);
  auto connection = std::make_shared<SocketConnection>(std::move(runtime), *std::move(context));
  return [connection](http::ClientRequest request) { return connection->send(std::move(request)); };
}

}  // namespace moldau::registry
