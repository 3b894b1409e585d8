#include "http/server/server.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "base/assert.h"

namespace moldau::http {
namespace {

// Closing a socket with unread bytes resets the connection, and the client may lose the response. So a refused body is discarded.
constexpr uint64_t kMaxDiscardedBodies = 4;  // of max_body_bytes
constexpr Duration kDiscardTimeout = std::chrono::seconds(5);
constexpr size_t kMaxReadsInOneTurn = 64;

}  // namespace

// One at a time: the next request is read when the answer to the one before has left.
class Server::Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(Server& server, std::unique_ptr<io::Socket> socket)
      : server_(server), options_(server.options_), socket_(std::move(socket)) {}

  void await_request();
  bool is_busy() const { return busy_; }
  // The application's response stays in memory as a whole until its last byte is sent.
  size_t unsent_bytes() const { return in_application_ ? body_.size() : 0; }
  Instant last_write() const { return last_write_; }
  void close();  // the server forgets it
  std::list<std::shared_ptr<Connection>>::iterator place;

 private:
  void read();
  bool take_input();    // false: more bytes are needed
  bool take_request();  // false: more bytes are needed
  void dispatch(Request request);
  void handle_monitoring_request(Request request);
  void begin_application_request(Request request);
  std::optional<Response> reserve_body(uint64_t size);
  void refuse(const RequestHead& head, Response refusal);
  bool take_body();
  bool take_chunks();
  void hand_over();
  void release_body();
  void end_application_request();
  void answer(Response answer, bool keep, bool with_body);
  void send(std::string head, std::string body);
  void write();
  void restart_timer(Duration timeout);

  Server& server_;
  const ServerOptions& options_;
  Handler* handler_ = nullptr;  // of the current request
  std::unique_ptr<io::Socket> socket_;
  io::Timer timer_;
  std::string in_, head_, body_;
  std::optional<Request> receiving_;   // its body is incomplete
  std::optional<ChunkedBody> chunks_;  // of that request
  size_t reserved_bytes_ = 0;          // of buffered_bytes_
  uint64_t to_discard_ = 0;
  bool in_application_ = false;  // counted in application_requests_
  size_t sent_ = 0;
  Instant last_write_;
  bool keep_ = true;
  bool busy_ = false;  // a request is being answered
};

void Server::Connection::close() {
  if (!socket_) return;
  const auto self = shared_from_this();
  socket_.reset();
  timer_.cancel();
  if (receiving_) release_body();  // otherwise the application has it until it responds
  end_application_request();
  server_.connections_.erase(place);
}

void Server::Connection::restart_timer(Duration timeout) {
  timer_ = server_.lane_.after(timeout, [weak = weak_from_this()] {
    if (auto self = weak.lock()) self->close();
  });
}

void Server::Connection::await_request() {
  if (!socket_) return;
  busy_ = false;
  server_.connections_.splice(server_.connections_.end(), server_.connections_, place);
  restart_timer(to_discard_ > 0 ? kDiscardTimeout : options_.idle_timeout);
  read();
}

void Server::Connection::read() {
  ASSERT(server_.lane_.inside());
  const auto read_again = [weak = weak_from_this()] {
    if (auto self = weak.lock()) self->read();
  };
  for (size_t reads = 0; socket_ && !busy_; ++reads) {
    if (take_input()) continue;
    if (reads >= kMaxReadsInOneTurn) return server_.lane_.post(read_again);
    std::array<uint8_t, 4096> space;
    const auto count = socket_->read_some(MutableBytes(space));
    if (!count) return close();
    if (*count == 0) return socket_->when_readable(read_again);
    if (in_.empty() && !receiving_ && to_discard_ == 0)
      restart_timer(options_.idle_timeout);  // a head begins
    in_ += as_text(Bytes(space).first(*count));
  }
}

bool Server::Connection::take_input() {
  if (receiving_) return chunks_ ? take_chunks() : take_body();
  if (to_discard_ == 0) return !in_.empty() && take_request();
  to_discard_ -= std::min<uint64_t>(to_discard_, in_.size());
  in_.clear();
  if (to_discard_ == 0) close();
  return to_discard_ == 0;
}

bool Server::Connection::take_request() {
  auto head = parse_request_head(in_, options_.max_head_bytes);
  if (head && !*head) return false;
  if (head)
    dispatch({std::move(**head), socket_->peer().host, {}, std::string(socket_->peer_principal())});
  else
    answer(text_response(400, head.error().message), false, true);
  return true;
}

void Server::Connection::dispatch(Request request) {
  in_.erase(0, request.head.size);
  if (auto refused = server_.guard_ ? server_.guard_(request) : std::nullopt)
    return answer(std::move(*refused), false, request.head.method != "HEAD");
  for (const auto& [handler, traffic] : server_.handlers_) {
    if (!handler->serves(request.head.path)) continue;
    handler_ = handler;
    if (traffic == Traffic::kMonitoring) return handle_monitoring_request(std::move(request));
    return begin_application_request(std::move(request));
  }
  answer(text_response(404, "there is no such path"), false, request.head.method != "HEAD");
}

void Server::Connection::handle_monitoring_request(Request request) {
  const bool keep = request.head.keep_alive, head = request.head.method == "HEAD";
  if (request.head.has_body)
    return answer(handler_->refusal(413, "requests with a body are not supported"), false, true);
  if (!head && request.head.method != "GET")
    return answer(handler_->refusal(405, "only GET and HEAD are supported"), keep, true);
  busy_ = true;
  handler_->handle(std::move(request), [self = shared_from_this(), keep, head](Response given) {
    if (self->socket_) self->answer(std::move(given), keep, !head);
  });
}

void Server::Connection::begin_application_request(Request request) {
  auto refused = handler_->check(request);
  const auto encoding = request.head.header("transfer-encoding");
  if (!refused && encoding && (request.head.body_size || lower_case(*encoding) != "chunked"))
    refused = handler_->refusal(400, "The only Transfer-Encoding that is supported is chunked.");
  const size_t size = request.head.body_size.value_or(0);
  if (!refused) refused = reserve_body(size);
  if (refused) return refuse(request.head, std::move(*refused));
  if (encoding) chunks_.emplace();
  request.body.reserve(size);
  receiving_ = std::move(request);
  server_.connections_.splice(server_.connections_.end(), server_.connections_, place);
  restart_timer(options_.body_timeout);
  if (receiving_->head.expects_continue && (chunks_ ? in_.empty() : in_.size() < size))
    send(std::string(kContinue), {});
}

void Server::Connection::refuse(const RequestHead& head, Response refusal) {
  const bool keep = head.keep_alive && !head.has_body && !head.header("transfer-encoding");
  const uint64_t limit = kMaxDiscardedBodies * options_.max_body_bytes;
  to_discard_ = std::min(head.body_size.value_or(limit), limit);
  answer(std::move(refusal), keep, head.method != "HEAD");
}

// Replaces the connection's reservation. After a refusal it has none.
std::optional<Response> Server::Connection::reserve_body(uint64_t size) {
  release_body();
  if (size > options_.max_body_bytes)
    return handler_->refusal(413, fmt::format("The body is larger than {} MiB.",
                                              static_cast<double>(options_.max_body_bytes) / (1 << 20)));
  if (size <= options_.small_body_bytes) return std::nullopt;
  if (server_.buffered_bytes_ + size > options_.max_buffered_bytes)
    return handler_->refusal(429, "The node is handling too many large requests. Try again.");
  reserved_bytes_ = size;
  server_.buffered_bytes_ += size;
  return std::nullopt;
}

bool Server::Connection::take_body() {
  const size_t size = *receiving_->head.body_size;
  const size_t taken = std::min(in_.size(), size - receiving_->body.size());
  receiving_->body.append(in_, 0, taken);
  in_.erase(0, taken);
  if (receiving_->body.size() < size) return false;
  hand_over();
  return true;
}

bool Server::Connection::take_chunks() {
  const Result<bool> is_whole = chunks_->take(in_, receiving_->body);
  std::optional<Response> refused = reserve_body(receiving_->body.size());
  if (!is_whole) refused = handler_->refusal(400, is_whole.error().message);
  if (!refused && !*is_whole) {
    if (in_.size() <= options_.max_head_bytes) return false;
    refused = handler_->refusal(400, "The head of a chunk, or the trailer, is too long.");
  }
  chunks_.reset();
  if (!refused) {
    hand_over();
    return true;
  }
  release_body();
  const Request request = *std::exchange(receiving_, std::nullopt);
  refuse(request.head, std::move(*refused));
  return true;
}

void Server::Connection::hand_over() {
  Request request = *std::exchange(receiving_, std::nullopt);
  auto respond = [self = shared_from_this(), keep = request.head.keep_alive,
                  with_body = request.head.method != "HEAD"](Response response) {
    self->release_body();
    if (self->socket_) self->answer(std::move(response), keep, with_body);
  };
  if (server_.application_requests_ >= options_.max_connections - options_.max_connections / 4)
    return respond(handler_->refusal(429, "The node is handling too many requests. Try again."));
  busy_ = in_application_ = true;
  ++server_.application_requests_;
  restart_timer(options_.idle_timeout);
  handler_->handle(std::move(request), std::move(respond));
}

void Server::Connection::release_body() {
  server_.buffered_bytes_ -= std::exchange(reserved_bytes_, 0);
}

void Server::Connection::end_application_request() {
  if (std::exchange(in_application_, false)) --server_.application_requests_;
}

void Server::Connection::answer(Response answer, bool keep, bool with_body) {
  keep_ = keep;
  restart_timer(options_.idle_timeout);
  std::string head = format_response_head(answer, keep);
  send(std::move(head), with_body ? std::move(answer.body) : std::string());
  if (socket_ && unsent_bytes() > 0) server_.close_slow_readers(*this);
}

void Server::Connection::send(std::string head, std::string body) {
  busy_ = true;
  head_ = std::move(head);
  body_ = std::move(body);
  sent_ = 0;
  write();
}

void Server::Connection::write() {
  const size_t size = head_.size() + body_.size();
  last_write_ = server_.lane_.clock().now();
  while (socket_ && sent_ < size) {
    const size_t of_head = std::min(sent_, head_.size());
    const std::array<Bytes, 2> parts{as_bytes(head_).subspan(of_head),
                                     as_bytes(body_).subspan(sent_ - of_head)};
    const auto sent = socket_->write_some(of_head < head_.size() ? std::span<const Bytes>(parts)
                                                                 : std::span<const Bytes>(parts).last(1));
    if (!sent) return close();
    sent_ += *sent;
    if (*sent > 0) continue;
    return socket_->when_writable([weak = weak_from_this()] {
      if (auto self = weak.lock()) self->write();
    });
  }
  if (!socket_) return;
  if (receiving_)  // that was kContinue
    return server_.lane_.post([weak = weak_from_this()] {
      if (auto self = weak.lock()) self->busy_ = false, self->read();
    });
  std::string().swap(body_);  // an assignment would keep the capacity
  end_application_request();
  if (!keep_ && to_discard_ == 0) return close();
  // What was read with the last request is handled in a turn of its own, so that nobody can keep the lane busy.
  server_.lane_.post([weak = weak_from_this()] {
    if (auto self = weak.lock()) self->await_request();
  });
}

Server::~Server() {
  close();
}

io::IoResult<io::Endpoint> Server::listen(io::Transport& transport, const io::Endpoint& at) {
  io::Lane* lane = &lane_;
  auto listener = transport.listen(at, std::span<io::Lane* const>(&lane, 1),
                                   [this](io::Lane&, std::unique_ptr<io::Socket> socket) {
                                     if (!listener_ || !is_accepting_ || !make_room()) return;  // closes it
                                     auto connection = std::make_shared<Connection>(*this, std::move(socket));
                                     connections_.push_back(connection);
                                     connection->place = std::prev(connections_.end());
                                     connection->await_request();
                                   });
  if (!listener) return std::unexpected(std::move(listener.error()));
  listener_ = std::move(*listener);
  return listener_->local();
}

bool Server::make_room() {
  if (connections_.size() < options_.max_connections) return true;
  const auto idle = std::ranges::find_if_not(connections_, &Connection::is_busy);
  if (idle == connections_.end()) return false;
  (*idle)->close();
  return true;
}

void Server::close_slow_readers(const Connection& newest) {
  std::vector<std::shared_ptr<Connection>> others;
  size_t total = newest.unsent_bytes();
  for (const auto& connection : connections_) {
    if (connection.get() == &newest || connection->unsent_bytes() == 0) continue;
    others.push_back(connection);
    total += connection->unsent_bytes();
  }
  std::ranges::stable_sort(others, {}, &Connection::last_write);
  for (const auto& slowest : others) {
    if (total <= options_.max_unsent_bytes) return;
    total -= slowest->unsent_bytes();
    slowest->close();
  }
}

void Server::close() {
  listener_.reset();
  while (!connections_.empty()) {
    const auto last = connections_.back();
    last->close();
  }
}

}  // namespace moldau::http
