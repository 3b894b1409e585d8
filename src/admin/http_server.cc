#include "admin/http_server.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/assert.h"

namespace moldau::admin {
namespace {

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

  void read();
  void close();  // the server forgets it
  std::list<std::shared_ptr<Connection>>::iterator place;

 private:
  bool take_request();  // false: more bytes are needed
  void handle(const http::RequestHead& request);
  void answer(http::Response answer, bool keep, bool with_body);
  void write();
  void restart_timer();

  HttpServer& server_;
  std::unique_ptr<io::Socket> socket_;
  io::Timer timer_;
  std::string in_, head_, body_;
  size_t sent_ = 0;
  bool keep_ = true;
  bool busy_ = false;  // a request is being answered
};

void HttpServer::Connection::close() {
  if (!socket_) return;
  const auto self = shared_from_this();
  socket_.reset();
  timer_.cancel();
  server_.connections_.erase(place);
}

void HttpServer::Connection::restart_timer() {
  timer_ = server_.lane_.after(kMostIdle, [weak = weak_from_this()] {
    if (auto self = weak.lock()) self->close();
  });
}

void HttpServer::Connection::read() {
  ASSERT(server_.lane_.inside());
  restart_timer();
  while (socket_ && !busy_) {
    if (!in_.empty() && take_request()) continue;
    if (!socket_ || busy_) return;
    std::array<uint8_t, 4096> space;
    const auto count = socket_->read_some(MutableBytes(space));
    if (!count) return close();
    in_ += as_text(Bytes(space).first(*count));
    if (*count > 0) continue;
    return socket_->when_readable([weak = weak_from_this()] {
      if (auto self = weak.lock()) self->read();
    });
  }
}

bool HttpServer::Connection::take_request() {
  const auto request = http::parse_request_head(in_, kLongestHead);
  if (request && !*request) return false;
  if (!request) {
    answer(refusal(400, request.error().message), false, true);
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

void HttpServer::Connection::answer(http::Response answer, bool keep, bool with_body) {
  busy_ = true;
  keep_ = keep;
  head_ = http::format_response_head(answer, keep);
  body_ = with_body ? std::move(answer.body) : std::string();
  sent_ = 0;
  restart_timer();
  write();
}

void HttpServer::Connection::write() {
  const size_t size = head_.size() + body_.size();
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
  body_ = {};
  if (!keep_) return close();
  // What was read with the last request is handled in a turn of its own, so that nobody can keep the lane busy.
  server_.lane_.post([weak = weak_from_this()] {
    if (auto self = weak.lock()) self->busy_ = false, self->read();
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
                                     if (!listener_ || connections_.size() >= max_connections_)
                                       return;  // closes it
                                     auto connection = std::make_shared<Connection>(*this, std::move(socket));
                                     connections_.push_back(connection);
                                     connection->place = std::prev(connections_.end());
                                     connection->read();
                                   });
  if (!listener) return std::unexpected(std::move(listener.error()));
  listener_ = std::move(*listener);
  return listener_->local();
}

void HttpServer::close() {
  listener_.reset();
  while (!connections_.empty()) {
    const auto last = connections_.back();
    last->close();
  }
}

}  // namespace moldau::admin
