#include "client/page_fetch.h"

#include <array>

namespace moldau::client {

PageFetch::PageFetch(io::Endpoint at, const std::string& target)
    : at_(std::move(at)), request_(http::format_get(at_.text(), target)) {}

void PageFetch::fail(const std::string& why) {
  socket_.reset();
  if (!result_) result_ = std::unexpected(io::IoError{io::IoError::Kind::kFailed, at_.text() + " " + why});
}

void PageFetch::give_up() {
  fail("did not respond in time");
}

void PageFetch::start(io::Transport& transport, io::Lane& lane) {
  transport.connect(lane, at_, [weak = weak_from_this()](io::IoResult<std::unique_ptr<io::Socket>> socket) {
    const auto self = weak.lock();
    if (!self || self->result_) return;
    if (!socket) return self->fail("cannot be reached: " + socket.error().message);
    self->socket_ = std::move(*socket);
    self->write();
  });
}

void PageFetch::write() {
  while (socket_ && sent_ < request_.size()) {
    const std::array<Bytes, 1> rest{as_bytes(request_).subspan(sent_)};
    const auto sent = socket_->write_some(rest);
    if (!sent) return fail("closed the connection");
    sent_ += *sent;
    if (*sent > 0) continue;
    return socket_->when_writable([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->write();
    });
  }
  read();
}

void PageFetch::read() {
  while (socket_) {
    std::array<uint8_t, 16384> space;
    const auto count = socket_->read_some(MutableBytes(space));
    if (!count && count.error().kind == io::IoError::Kind::kDenied)
      return fail("cannot be reached: " + count.error().message);
    if (!count) return take();
    answer_ += as_text(Bytes(space).first(*count));
    if (answer_.size() > http::kMaxResponseBytes) return fail("sends too large a response");
    if (*count > 0) continue;
    return socket_->when_readable([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->read();
    });
  }
}

void PageFetch::take() {
  if (answer_.starts_with("\x15\x03"))
    return fail("speaks TLS: set moldau.admin.security.protocol=SSL in the file of --command-config");
  auto response = http::parse_response(answer_);
  if (!response)
    return fail(response.error().code == ErrorCode::kNetworkException
                    ? "closed the connection in the middle of its response"
                    : "is not an admin port: its response is not HTTP");
  result_ = *std::move(response);
  socket_.reset();
}

}  // namespace moldau::client
