// SocketWire: Wire over a runtime's transport, on its first lane. While a caller waits, `pump` runs the world: the
// machine's (PosixRuntime::run_until) or a simulated one.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "client/client_security.h"
#include "client/wire.h"
#include "net/client/client_connection.h"

namespace moldau::client {

class SocketWire final : public Wire {
 public:
  // Runs the runtime until `done`, which is asked on the lane's thread.
  using Pump = std::function<void(const std::function<bool()>& done)>;

  SocketWire(io::Runtime& runtime, ClientSecurity security, Pump pump);
  ~SocketWire() override;

  std::vector<io::IoResult<Buffer>> exchange(std::vector<Outgoing> batch, Duration limit) override;
  void cancel_when(std::function<bool()> cancelled) override { cancelled_ = std::move(cancelled); }
  io::IoResult<http::Response> get(const io::Endpoint& at, const std::string& target,
                                   Duration limit) override;
  std::vector<std::string> addresses_of(const std::string& host) override {
    return runtime_.transport().addresses_of(host);
  }
  void on_slow_response(const std::function<void(std::string_view)>& listener) override {
    on_slow_ = listener;
  }
  void pause(Duration how_long) override;
  Instant now() const override { return runtime_.clock().now(); }

 private:
  struct Link;
  struct Exchange;
  void start(const std::shared_ptr<Exchange>& exchange, size_t index);
  void poll_cancellation(const std::shared_ptr<Exchange>& exchange);
  void report_missing(const Exchange& exchange);
  void inside(io::Task task);  // runs it on the lane and waits

  io::Runtime& runtime_;
  io::Lane& lane_;
  ClientSecurity security_;
  Pump pump_;
  std::function<bool()> cancelled_;
  std::function<void(std::string_view)> on_slow_;
  std::map<std::string, std::shared_ptr<Link>> links_;  // by endpoint
};

}  // namespace moldau::client
