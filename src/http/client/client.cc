#include "http/client/client.h"

#include <algorithm>
#include <array>
#include <list>
#include <utility>

#include "base/assert.h"

namespace moldau::http {

struct Client::Pool {
  struct Idle {
    io::Endpoint to;
    std::unique_ptr<io::Socket> socket;
    io::Timer expiry;
  };
  io::Lane& lane;
  io::Transport& transport;
  ClientOptions options;
  std::list<Idle> idle;  // the newest is first

  void keep(const io::Endpoint& to, std::unique_ptr<io::Socket> socket) {
    const auto kept = idle.insert(idle.begin(), {to, std::move(socket), {}});
    kept->expiry = lane.after(options.idle_timeout, [this, kept] { idle.erase(kept); });
    if (idle.size() > options.max_idle_connections) idle.pop_back();
  }

  // Drops connections that the server has closed or written to meanwhile. Null if none is left.
  std::unique_ptr<io::Socket> take(const io::Endpoint& to) {
    for (;;) {
      const auto found = std::ranges::find(idle, to, &Idle::to);
      if (found == idle.end()) return nullptr;
      auto socket = std::move(found->socket);
      idle.erase(found);
      if (uint8_t byte = 0; socket->read_some(MutableBytes(&byte, 1)) == 0U) return socket;
    }
  }
};

// One request and its response.
class Client::Exchange : public std::enable_shared_from_this<Exchange> {
 public:
  Exchange(std::shared_ptr<Pool> pool, ClientRequest request, Done done)
      : pool_(std::move(pool)),
        request_(std::move(request)),
        done_(std::move(done)),
        parser_(request_.method) {}

  // Wraps a member function for a callback that may come after the request was cancelled or has ended.
  template <class... Args>
  auto bind(void (Exchange::*step)(Args...)) {
    return [weak = weak_from_this(), step](Args... args) {
      if (const auto self = weak.lock(); self && self->done_) ((*self).*step)(std::forward<Args>(args)...);
    };
  }

  void start() {
    deadline_ = pool_->lane.after(request_.timeout, bind(&Exchange::time_out));
    pool_->lane.post(bind(&Exchange::open));
  }

 private:
  using enum ClientError::Kind;

  void open() {
    const uint64_t body_size = request_.body.size() + request_.streamed_bytes;
    auto head = format_request_head(request_.method, request_.to.text(), request_.target, request_.headers,
                                    body_size, pool_->options.max_idle_connections > 0);
    if (!head) return give_up({kSend, head.error().message});
    output_ = *std::move(head) + std::exchange(request_.body, {});
    socket_ = pool_->take(request_.to);
    if (!socket_) return connect();
    may_retry_ = body_size == 0 && (request_.method == "GET" || request_.method == "HEAD");
    write();
  }

  void connect() {
    socket_.reset();
    send_error_.reset();
    sent_ = 0;
    await_server();
    pool_->transport.connect(pool_->lane, request_.to, bind(&Exchange::on_connected));
  }

  void on_connected(io::IoResult<std::unique_ptr<io::Socket>> socket) {
    if (!socket)
      return give_up(
          {kConnect, socket.error().message, std::nullopt, socket.error().kind == io::IoError::Kind::kTls});
    socket_ = *std::move(socket);
    write();
  }

  void write() {
    while (sent_ < output_.size()) {
      const Bytes rest = as_bytes(output_).subspan(sent_);
      const auto count = socket_->write_some(std::span(&rest, 1));
      if (!count) {  // a server may refuse a request and close before it has read the body
        send_error_ = {kSend, count.error().message};
        return read();
      }
      if (*count == 0) {
        await_server();
        return socket_->when_writable(bind(&Exchange::write));
      }
      note_progress(*count);
      sent_ += *count;
    }
    if (request_.streamed_bytes > 0) return request_.source(bind(&Exchange::on_part));
    read();
  }

  void on_part(std::string part) {
    ASSERT(!part.empty() && part.size() <= request_.streamed_bytes, "a source delivers the announced bytes");
    request_.streamed_bytes -= part.size();
    output_ = std::move(part);
    sent_ = 0;
    pool_->lane.post(bind(&Exchange::write));
  }

  // Each read has its own turn, so that a large body does not occupy the lane.
  void read_next() { pool_->lane.post(bind(&Exchange::read)); }

  void read() {
    if (parser_.is_done()) return succeed();
    std::array<uint8_t, 64 << 10> space;
    const auto count = socket_->read_some(MutableBytes(space));
    if (!count) return on_read_error(count.error());
    if (*count == 0) {
      await_server();
      return socket_->when_readable(bind(&Exchange::read));
    }
    note_progress(*count);
    received_ += *count;
    if (received_ > request_.max_response_bytes) return give_up({kTooLarge, "its response is too large"});
    if (const Status parsed = parser_.put(as_text(Bytes(space).first(*count))); !parsed)
      return give_up({parser_.is_tls_alert() ? kSpeaksTls : kNotHttp, parsed.error().message});
    Response& response = parser_.response();
    if (!request_.sink || response.status / 100 != 2 || response.body.empty()) return read_next();
    received_ -= response.body.size();
    request_.sink(response, std::exchange(response.body, {}), bind(&Exchange::read_next));
  }

  void on_read_error(const io::IoError& error) {
    if (received_ == 0)
      return retry_or_give_up(send_error_.value_or(ClientError{kNoResponse, error.message, error}));
    if (const Status ended = parser_.put_end(); !ended)
      return give_up({ended.error().code == ErrorCode::kNetworkException ? kIncomplete : kNotHttp,
                      ended.error().message, error});
    if (error.kind != io::IoError::Kind::kEnded)
      return give_up({kIncomplete, error.message, error});  // a reset or a TLS error ends no body
    succeed();
  }

  void succeed() {
    if (send_error_ && parser_.response().status / 100 == 2) return give_up(*send_error_);
    // The idle connections may lead to the same failing server behind a load balancer.
    if (parser_.response().status / 100 == 5)
      pool_->idle.remove_if([this](const Pool::Idle& idle) { return idle.to == request_.to; });
    else if (!send_error_ && parser_.allows_reuse())
      pool_->keep(request_.to, std::move(socket_));
    finish(std::move(parser_.response()));
  }

  void retry_or_give_up(ClientError error) {
    if (std::exchange(may_retry_, false)) return connect();
    give_up(std::move(error));
  }
  void await_server() {
    if (!request_.stall_timeout || stall_) return;
    waiting_since_ = pool_->lane.clock().now();
    stall_ = pool_->lane.after(std::max(*request_.stall_timeout - waited_, Duration(0)),
                               bind(&Exchange::time_out));
  }
  void note_progress(size_t bytes) {
    if (stall_) waited_ += pool_->lane.clock().now() - waiting_since_;
    stall_.cancel();
    moved_ += bytes;
    if (moved_ < request_.min_progress_bytes) return;
    moved_ = 0;
    waited_ = {};
  }
  void time_out() { give_up({kTimeout, "it did not respond in time"}); }
  void give_up(ClientError error) { finish(std::unexpected(std::move(error))); }

  void finish(ClientResult result) {
    deadline_.cancel();
    stall_.cancel();
    socket_.reset();
    std::exchange(done_, nullptr)(std::move(result));
  }

  const std::shared_ptr<Pool> pool_;
  ClientRequest request_;
  Done done_;
  ResponseParser parser_;
  io::Timer deadline_, stall_;
  Instant waiting_since_;
  Duration waited_{};  // while `moved_` bytes were sent or received
  uint64_t moved_ = 0;
  std::unique_ptr<io::Socket> socket_;
  std::string output_;
  size_t sent_ = 0;  // of output_
  uint64_t received_ = 0;
  std::optional<ClientError> send_error_;
  bool may_retry_ = false;
};

Client::Client(io::Lane& lane, io::Transport& transport, ClientOptions options)
    : pool_(std::make_shared<Pool>(Pool{lane, transport, options, {}})) {}

std::shared_ptr<void> Client::send(ClientRequest request, Done done) {
  ASSERT(pool_->lane.inside());
  auto exchange = std::make_shared<Exchange>(pool_, std::move(request), std::move(done));
  exchange->start();
  return exchange;
}

}  // namespace moldau::http
