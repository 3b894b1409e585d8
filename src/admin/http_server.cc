#include "admin/http_server.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "base/assert.h"

namespace moldau::admin {
namespace {

// Closing a socket with unread bytes resets the connection, and the client may lose the response. So a refused body is discarded.
constexpr uint64_t kMaxDiscardedBytes = 4 * HttpServer::kMaxBodyBytes;
constexpr Duration kDiscardTimeout = std::chrono::seconds(5);
constexpr size_t kMaxReadsInOneTurn = 64;

http::Response refusal(int status, std::string sentence) {
  return {status, "text/plain; charset=utf-8", std::move(sentence) + "\n"};
}

}  // namespace

std::string_view query_value(std::string_view query, std::string_view key) {
  while (!query.empty()) {
    const std::string_view pair = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(query.size(), pair.size() + 1));
    if (pair.starts_with(key) && pair.substr(key.size()).starts_with('=')) return pair.substr(key.size() + 1);
  }
  return {};
}

// One at a time: the next request is read when the answer to the one before has left.
class HttpServer::Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(HttpServer& server, std::unique_ptr<io::Socket> socket)
      : server_(server), socket_(std::move(socket)) {}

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
  void handle(const http::RequestHead& request);
  void begin_application_request(http::RequestHead head);
  std::optional<http::Response> check_body_size(const http::RequestHead& head) const;
  bool take_body();
  void release_body();
  void end_application_request();
  void answer(http::Response answer, bool keep, bool with_body);
  void send(std::string head, std::string body);
  void write();
  void restart_timer(Duration timeout = kMostIdle);

  HttpServer& server_;
  std::unique_ptr<io::Socket> socket_;
  io::Timer timer_;
  std::string in_, head_, body_;
  std::optional<HttpRequest> receiving_;  // its body is incomplete
  size_t reserved_bytes_ = 0;             // of buffered_bytes_
  uint64_t to_discard_ = 0;
  bool in_application_ = false;  // counted in application_requests_
  size_t sent_ = 0;
  Instant last_write_;
  bool keep_ = true;
  bool busy_ = false;  // a request is being answered
};

void HttpServer::Connection::close() {
  if (!socket_) return;
  const auto self = shared_from_this();
  socket_.reset();
  timer_.cancel();
  if (receiving_) release_body();  // otherwise the application has it until it responds
  end_application_request();
  server_.connections_.erase(place);
}

void HttpServer::Connection::restart_timer(Duration timeout) {
  timer_ = server_.lane_.after(timeout, [weak = weak_from_this()] {
    if (auto self = weak.lock()) self->close();
  });
}

void HttpServer::Connection::await_request() {
  if (!socket_) return;
  busy_ = false;
  server_.connections_.splice(server_.connections_.end(), server_.connections_, place);
  restart_timer(to_discard_ > 0 ? kDiscardTimeout : kMostIdle);
  read();
}

void HttpServer::Connection::read() {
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
    if (in_.empty() && !receiving_ && to_discard_ == 0) restart_timer();  // a head begins
    in_ += as_text(Bytes(space).first(*count));
  }
}

bool HttpServer::Connection::take_input() {
  if (receiving_) return take_body();
  if (to_discard_ == 0) return !in_.empty() && take_request();
  to_discard_ -= std::min<uint64_t>(to_discard_, in_.size());
  in_.clear();
  if (to_discard_ == 0) close();
  return to_discard_ == 0;
}

bool HttpServer::Connection::take_request() {
  auto request = http::parse_request_head(in_, kLongestHead);
  if (request && !*request) return false;
  if (!request) {
    answer(refusal(400, request.error().message), false, true);
  } else if (server_.application_ && server_.application_->serves((*request)->path)) {
    in_.erase(0, (*request)->size);
    begin_application_request(std::move(**request));
  } else if ((*request)->has_body) {
    answer(refusal(413, "requests with a body are not supported"), false, true);
  } else {
    in_.erase(0, (*request)->size);
    handle(**request);
  }
  return true;
}

void HttpServer::Connection::handle(const http::RequestHead& request) {
  const bool keep = request.keep_alive, head = request.method == "HEAD";
  if (!head && request.method != "GET")
    return answer(refusal(405, "only GET and HEAD are supported"), keep, true);
  busy_ = true;
  server_.handler_.get(request.path, request.query,
                       [self = shared_from_this(), keep, head](http::Response given) {
                         if (self->socket_) self->answer(std::move(given), keep, !head);
                       });
}

void HttpServer::Connection::begin_application_request(http::RequestHead head) {
  HttpRequest request{std::move(head), socket_->peer().host, {}};
  auto refused = server_.application_->check(request);
  if (!refused) refused = check_body_size(request.head);
  if (refused) {
    const bool keep =
        request.head.keep_alive && !request.head.has_body && !request.head.header("transfer-encoding");
    to_discard_ = std::min(request.head.body_size.value_or(kMaxDiscardedBytes), kMaxDiscardedBytes);
    return answer(std::move(*refused), keep, request.head.method != "HEAD");
  }
  const size_t size = *request.head.body_size;
  reserved_bytes_ = size > kSmallBodyBytes ? size : 0;
  server_.buffered_bytes_ += reserved_bytes_;
  request.body.reserve(size);
  receiving_ = std::move(request);
  server_.connections_.splice(server_.connections_.end(), server_.connections_, place);
  restart_timer(kBodyTimeout);
  if (receiving_->head.expects_continue && in_.size() < size) send(std::string(http::kContinue), {});
}

std::optional<http::Response> HttpServer::Connection::check_body_size(const http::RequestHead& head) const {
  const HttpApplication& application = *server_.application_;
  if (head.header("transfer-encoding"))
    return application.refusal(400, "Send the body with Content-Length, and without Transfer-Encoding.");
  if (*head.body_size > kMaxBodyBytes)
    return application.refusal(413, fmt::format("The body is larger than {} MiB.", kMaxBodyBytes >> 20));
  if (*head.body_size > kSmallBodyBytes && server_.buffered_bytes_ + *head.body_size > kMaxBufferedBytes)
    return application.refusal(429, "The node is handling too many large requests. Try again.");
  return std::nullopt;
}

bool HttpServer::Connection::take_body() {
  const size_t size = *receiving_->head.body_size;
  const size_t taken = std::min(in_.size(), size - receiving_->body.size());
  receiving_->body.append(in_, 0, taken);
  in_.erase(0, taken);
  if (receiving_->body.size() < size) return false;

  HttpRequest request = *std::exchange(receiving_, std::nullopt);
  auto respond = [self = shared_from_this(), keep = request.head.keep_alive,
                  with_body = request.head.method != "HEAD"](http::Response response) {
    self->release_body();
    if (self->socket_) self->answer(std::move(response), keep, with_body);
  };
  if (server_.application_requests_ >= server_.max_connections_ - server_.max_connections_ / 4) {
    respond(server_.application_->refusal(429, "The node is handling too many requests. Try again."));
    return true;
  }
  busy_ = in_application_ = true;
  ++server_.application_requests_;
  restart_timer();
  server_.application_->handle(std::move(request), std::move(respond));
  return true;
}

void HttpServer::Connection::release_body() {
  server_.buffered_bytes_ -= std::exchange(reserved_bytes_, 0);
}

void HttpServer::Connection::end_application_request() {
  if (std::exchange(in_application_, false)) --server_.application_requests_;
}

void HttpServer::Connection::answer(http::Response answer, bool keep, bool with_body) {
  keep_ = keep;
  restart_timer();
  std::string head = http::format_response_head(answer, keep);
  send(std::move(head), with_body ? std::move(answer.body) : std::string());
  if (socket_ && unsent_bytes() > 0) server_.close_slow_readers(*this);
}

void HttpServer::Connection::send(std::string head, std::string body) {
  busy_ = true;
  head_ = std::move(head);
  body_ = std::move(body);
  sent_ = 0;
  write();
}

void HttpServer::Connection::write() {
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

HttpServer::HttpServer(io::Lane& lane, HttpHandler& handler, size_t descriptors)
    : lane_(lane), handler_(handler), max_connections_(std::min(descriptors, kMostConnections)) {}

HttpServer::~HttpServer() {
  close();
}

io::IoResult<io::Endpoint> HttpServer::listen(io::Transport& transport, const io::Endpoint& at) {
  io::Lane* lane = &lane_;
  auto listener = transport.listen(at, std::span<io::Lane* const>(&lane, 1),
                                   [this](io::Lane&, std::unique_ptr<io::Socket> socket) {
                                     if (!listener_ || !make_room()) return;  // closes it
                                     auto connection = std::make_shared<Connection>(*this, std::move(socket));
                                     connections_.push_back(connection);
                                     connection->place = std::prev(connections_.end());
                                     connection->await_request();
                                   });
  if (!listener) return std::unexpected(std::move(listener.error()));
  listener_ = std::move(*listener);
  return listener_->local();
}

bool HttpServer::make_room() {
  if (connections_.size() < max_connections_) return true;
  const auto idle = std::ranges::find_if_not(connections_, &Connection::is_busy);
  if (idle == connections_.end()) return false;
  (*idle)->close();
  return true;
}

void HttpServer::close_slow_readers(const Connection& newest) {
  std::vector<std::shared_ptr<Connection>> others;
  size_t total = newest.unsent_bytes();
  for (const auto& connection : connections_) {
    if (connection.get() == &newest || connection->unsent_bytes() == 0) continue;
    others.push_back(connection);
    total += connection->unsent_bytes();
  }
  std::ranges::stable_sort(others, {}, &Connection::last_write);
  for (const auto& slowest : others) {
    if (total <= kMaxUnsentBytes) return;
    total -= slowest->unsent_bytes();
    slowest->close();
  }
}

void HttpServer::close() {
  listener_.reset();
  while (!connections_.empty()) {
    const auto last = connections_.back();
    last->close();
  }
}

}  // namespace moldau::admin
