#include "client/socket_wire.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "http/client/client.h"

namespace moldau::client {
namespace {

std::string admin_port_failure(const http::ClientError& error) {
  using enum http::ClientError::Kind;
  if (error.read_error && error.read_error->kind == io::IoError::Kind::kTls)
    return "cannot be reached: " + error.read_error->message;
  switch (error.kind) {
    case kConnect: return "cannot be reached: " + error.message;
    case kSend: return "closed the connection";
    case kIncomplete: return "closed the connection in the middle of its response";
    case kSpeaksTls:
      return "speaks TLS: set moldau.admin.security.protocol=SSL in the file of --command-config";
    case kTooLarge: return "sends too large a response";
    case kTimeout: return "did not respond in time";
    default: return "is not an admin port: its response is not HTTP";
  }
}

}  // namespace

// A connection that is open, or on its way.
struct SocketWire::Link {
  std::shared_ptr<net::ClientConnection> connection;
  std::vector<size_t> queued;  // of the exchange under way, while it opens
};

struct SocketWire::Exchange {
  std::vector<Outgoing> batch;
  std::vector<std::optional<io::IoResult<Buffer>>> results;
  size_t missing;
  bool expired = false;
  io::Timer timer, cancellation_timer, notice_timer;

  void put(size_t index, io::IoResult<Buffer> result) {
    if (results[index]) return;
    results[index] = std::move(result);
    --missing;
  }
};

SocketWire::SocketWire(io::Runtime& runtime, ClientSecurity security, Pump pump)
    : runtime_(runtime),
      lane_(*runtime.lanes().front()),
      security_(std::move(security)),
      pump_(std::move(pump)) {}

SocketWire::~SocketWire() {
  inside([this] {
    links_.clear();
    security_ = ClientSecurity(runtime_);  // ends the handshakes under way
  });
}

void SocketWire::inside(io::Task task) {
  auto done = std::make_shared<bool>(false);
  lane_.post([task = std::move(task), done]() mutable {
    task();
    *done = true;
  });
  pump_([done] { return *done; });
}

void SocketWire::pause(Duration how_long) {
  auto done = std::make_shared<bool>(false);
  io::Timer timer;
  lane_.post([&] { timer = lane_.after(how_long, [done] { *done = true; }); });
  pump_([done] { return *done; });
}

io::IoResult<http::Response> SocketWire::get(const io::Endpoint& at, const std::string& target,
                                             Duration limit) {
  std::optional<http::ClientResult> result;
  std::shared_ptr<void> request;
  io::Timer notice_timer;
  lane_.post([&] {
    if (on_slow_)
      notice_timer = lane_.after(
          kNoticeableWait, [this, &at] { on_slow_(fmt::format("the admin port {} to respond", at.text())); });
    http::Client client(lane_, security_.to_admin_ports());
    request = client.send({.to = at, .target = target, .timeout = limit},
                          [&](http::ClientResult given) { result = std::move(given); });
  });
  pump_([&] { return result.has_value(); });
  inside([&] { notice_timer.cancel(), request.reset(); });
  if (*result) return std::move(**result);
  return std::unexpected(io::IoError{.message = at.text() + " " + admin_port_failure(result->error())});
}

void SocketWire::start(const std::shared_ptr<Exchange>& exchange, size_t index) {
  const Outgoing& out = exchange->batch[index];
  std::shared_ptr<Link>& link = links_[out.to.text()];
  const auto send = [exchange](net::ClientConnection& connection, size_t i) {
    const Outgoing& one = exchange->batch[i];
    connection.send(one.frame, one.answered,
                    [exchange, i](io::IoResult<Buffer> answer) { exchange->put(i, std::move(answer)); });
  };
  if (link && link->connection && link->connection->open()) return send(*link->connection, index);
  if (link && !link->connection) return link->queued.push_back(index);
  link = std::make_shared<Link>();
  link->queued.push_back(index);
  net::ClientConnection::open(security_.to_brokers(), lane_, out.to, net::ClientConnection::kLongestFrame,
                              [link = std::weak_ptr(link), exchange,
                               send](io::IoResult<std::shared_ptr<net::ClientConnection>> opened) {
                                const auto alive = link.lock();
                                if (!alive) return;  // given up meanwhile
                                for (size_t i : std::exchange(alive->queued, {})) {
                                  if (!opened) {
                                    exchange->put(i, std::unexpected(opened.error()));
                                    continue;
                                  }
                                  alive->connection = *opened;
                                  send(**opened, i);
                                }
                              });
}

void SocketWire::report_missing(const Exchange& exchange) {
  for (size_t i = 0; i < exchange.batch.size(); ++i) {
    if (exchange.results[i]) continue;
    const std::string to = exchange.batch[i].to.text();
    const auto link = links_.find(to);
    on_slow_(link != links_.end() && link->second->connection
                 ? fmt::format("{} to respond to {}", to, exchange.batch[i].api_name)
                 : "a connection to " + to);
  }
}

void SocketWire::poll_cancellation(const std::shared_ptr<Exchange>& exchange) {
  exchange->cancellation_timer = lane_.after(std::chrono::milliseconds(100), [this, exchange] {
    if (cancelled_())
      exchange->expired = true;
    else
      poll_cancellation(exchange);
  });
}

std::vector<io::IoResult<Buffer>> SocketWire::exchange(std::vector<Outgoing> batch, Duration limit) {
  auto exchange = std::make_shared<Exchange>();
  exchange->missing = batch.size();
  exchange->results.resize(batch.size());
  exchange->batch = std::move(batch);
  lane_.post([this, exchange, limit] {
    exchange->timer = lane_.after(limit, [exchange] { exchange->expired = true; });
    if (cancelled_) poll_cancellation(exchange);
    if (on_slow_)
      exchange->notice_timer = lane_.after(kNoticeableWait, [this, exchange] { report_missing(*exchange); });
    for (size_t i = 0; i < exchange->batch.size(); ++i) start(exchange, i);
  });
  pump_([exchange] { return exchange->missing == 0 || exchange->expired; });
  inside([this, exchange] {
    exchange->timer.cancel();
    exchange->cancellation_timer.cancel();
    exchange->notice_timer.cancel();
    for (size_t i = 0; i < exchange->batch.size(); ++i) {
      const std::string to = exchange->batch[i].to.text();
      if (!exchange->results[i]) {  // its answer may still come, and would be taken for another's
        exchange->put(
            i, std::unexpected(io::IoError{io::IoError::Kind::kFailed, to + " did not respond in time"}));
        links_.erase(to);
      } else if (!*exchange->results[i]) {
        links_.erase(to);
      }
    }
  });
  std::vector<io::IoResult<Buffer>> results;
  for (auto& result : exchange->results) results.push_back(std::move(*result));
  return results;
}

}  // namespace moldau::client
