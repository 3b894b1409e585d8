#include "sim/s3/s3_server.h"

#include <list>

#include "base/assert.h"

namespace moldau::sim {

class S3Server::Connection {
 public:
  Connection(S3Server& server, io::Lane& lane, std::unique_ptr<io::Socket> socket)
      : server_(server), lane_(lane), socket_(std::move(socket)) {
    await_request();
  }
  bool is_closed() const { return !socket_; }

 private:
  void await_request() {
    socket_->when_readable([this] { read(); });
  }

  void read() {
    std::array<uint8_t, 4096> space{};
    io::IoResult<size_t> count;
    while ((count = socket_->read_some(MutableBytes(space))).value_or(0) > 0)
      received_ += as_text(Bytes(space).first(*count));
    auto head = http::parse_request_head(received_, 16 << 10);
    ASSERT(head && (!*head || (*head)->body_size), "the S3 client sends HTTP with a content length");
    if (!*head || received_.size() < (*head)->size + *(*head)->body_size)
      return count ? await_request() : socket_.reset();
    std::string body = std::exchange(received_, {}).substr((*head)->size);
    ASSERT(body.size() == (*head)->body_size, "the S3 client sends one request at a time");
    serve({std::move(**head), std::move(body)});
  }

  void serve(S3Request request) {
    const S3Fault fault = server_.choose_fault(request);
    const bool keep_alive = request.head.keep_alive, has_body = request.head.method != "HEAD";
    const http::Response response = server_.respond(std::move(request), fault);
    if (fault == S3Fault::kLostResponse || fault == S3Fault::kLateWrite) return socket_.reset();
    unsent_ = http::format_response_head(response, keep_alive) + (has_body ? response.body : "");
    const size_t half = unsent_.size() - (has_body ? response.body.size() / 2 : 0) - 1;
    if (fault == S3Fault::kStall) withheld_ = unsent_.substr(half);
    if (fault == S3Fault::kStall || fault == S3Fault::kShortBody) unsent_.resize(half);
    closes_ = !keep_alive || fault == S3Fault::kShortBody;
    write();
  }

  void write() {
    while (!unsent_.empty()) {
      const auto count = socket_->write_some(std::array{as_bytes(unsent_)});
      if (!count) return socket_.reset();
      if (*count == 0) return socket_->when_writable([this] { write(); });
      unsent_.erase(0, *count);
    }
    if (withheld_.empty()) return closes_ ? socket_.reset() : await_request();
    unsent_.swap(withheld_);
    stall_ = lane_.after(server_.delay, [this] { write(); });
  }

  S3Server& server_;
  io::Lane& lane_;
  std::unique_ptr<io::Socket> socket_;
  std::string received_, unsent_, withheld_;
  bool closes_ = false;
  io::Timer stall_;
};

class S3Server::Listening final : public Process {
 public:
  Listening(S3Server& server, io::Runtime& runtime) {
    const auto accept = [this, &server](io::Lane& lane, std::unique_ptr<io::Socket> socket) {
      ++server.connections;
      connections_.remove_if([](const Connection& each) { return each.is_closed(); });
      connections_.emplace_back(server, lane, std::move(socket));
    };
    runtime.lanes()[0]->post([this, &runtime, accept] {
      listener_ = runtime.transport().listen({"", kPort}, runtime.lanes(), accept).value();
    });
  }

 private:
  std::unique_ptr<io::Listener> listener_;
  std::list<Connection> connections_;
};

S3Server::S3Server(SimWorld& world)
    : world_(world),
      machine_(world.add_node(
          kHost, [this](io::Runtime& runtime) { return std::make_unique<Listening>(*this, runtime); },
          {.lanes = 1})) {}

S3Server::~S3Server() {
  stop(Crash::kProcessKill);
}

void S3Server::stop(Crash how) {
  if (machine_.running()) world_.crash(machine_, how);
}

void S3Server::start() {
  if (!machine_.running()) world_.start(machine_);
}

S3Fault S3Server::choose_fault(const S3Request& request) {
  ++requests;
  S3Fault fault = on_request ? on_request(request) : S3Fault::kNone;
  if (!next_faults.empty()) {
    fault = next_faults.front();
    next_faults.pop_front();
  }
  return fault;
}

http::Response S3Server::respond(S3Request request, S3Fault fault) {
  const WallMs now_ms = machine_.runtime().clock().wall_ms();
  if (!request.head.header("authorization")) return s3_error(403, "AccessDenied");
  switch (fault) {
    case S3Fault::kSlowDown: return s3_error(503, "SlowDown");
    case S3Fault::kExpiredToken: return s3_error(400, "ExpiredToken");
    case S3Fault::kServerError:
      return s3_error(request.head.method == "POST" && request.head.query.contains("uploadId") ? 200 : 500,
                      "InternalError");
    case S3Fault::kLateWrite:
      world_.after(delay, [this, alive = std::weak_ptr(alive_), late = std::move(request), now_ms] {
        if (!alive.expired()) bucket.serve(late, now_ms);
      });
      return {};
    default: break;
  }
  const auto flip = [&](std::string& bytes) {
    if (fault == S3Fault::kFlippedBit && !bytes.empty()) bytes[world_.faults().below(bytes.size())] ^= 1;
  };
  flip(request.body);
  http::Response response = bucket.serve(request, now_ms);
  if (request.body.empty()) flip(response.body);
  return response;
}

}  // namespace moldau::sim
