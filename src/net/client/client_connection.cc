#include "net/client/client_connection.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/endian.h"
#include "net/client/sasl_client_session.h"

namespace moldau::net {

namespace {
constexpr size_t kSentKept = 64 << 10;  // bytes that left, before what is behind them moves up
constexpr size_t kReadAhead = 16 << 10;
}  // namespace

void ClientConnection::open(io::Transport& transport, io::Lane& lane, const io::Endpoint& to,
                            int32_t longest_frame, Opened opened) {
  transport.connect(lane, to,
                    [to, longest_frame, &lane, sasl = dynamic_cast<SaslTransport*>(&transport),
                     opened = std::move(opened)](io::IoResult<std::unique_ptr<io::Socket>> socket) mutable {
                      if (!socket) return opened(std::unexpected(std::move(socket.error())));
                      auto connection =
                          std::make_shared<ClientConnection>(to, longest_frame, std::move(*socket));
                      if (sasl)
                        connection->sasl_ = std::make_unique<SaslClientSession>(*connection, *sasl, lane, to);
                      connection->read();
                      opened(std::move(connection));
                    });
}

ClientConnection::ClientConnection(io::Endpoint to, int32_t longest_frame, std::unique_ptr<io::Socket> socket)
    : to_(std::move(to)), longest_frame_(longest_frame), socket_(std::move(socket)) {}

ClientConnection::~ClientConnection() = default;

size_t ClientConnection::unsent() const {
  return unsent_.size() - sent_ + (sasl_ ? sasl_->held_bytes() : 0);
}

void ClientConnection::send(Bytes frame, bool answered, Answer answer) {
  if (sasl_ && socket_ && !sasl_->is_valid())
    return sasl_->hold({Buffer::copy_of(frame), answered, std::move(answer)});
  transmit(frame, answered, std::move(answer));
}

void ClientConnection::transmit(Bytes frame, bool answered, Answer answer) {
  if (!socket_) return answer(std::unexpected(ended_));
  unsent_ += as_text(frame);
  if (answered)
    waiting_.push_back(std::move(answer));
  else
    answer(Buffer{});
  write();
}

void ClientConnection::write() {
  while (socket_ && !writing_ && sent_ < unsent_.size()) {
    const Bytes part = as_bytes(unsent_).subspan(sent_);
    const auto sent = socket_->write_some(std::span(&part, 1));
    if (!sent) return close(sent.error());
    sent_ += *sent;
    if (sent_ == unsent_.size())
      unsent_.clear(), sent_ = 0;
    else if (sent_ >= kSentKept)
      unsent_.erase(0, sent_), sent_ = 0;
    if (*sent > 0) continue;
    writing_ = true;
    socket_->when_writable([weak = weak_from_this()] {
      if (auto self = weak.lock()) self->writing_ = false, self->write();
    });
  }
}

MutableBytes ClientConnection::missing() {
  return have_ < 4 ? MutableBytes(length_).subspan(have_) : frame_.span().subspan(have_ - length_.size());
}

io::IoError ClientConnection::oddity() const {
  if (length_[0] == 0x15 && length_[1] == 0x03)
    return {io::IoError::Kind::kTls,
            to_.text() + " speaks TLS, but security.protocol is not SSL or SASL_SSL"};
  return {io::IoError::Kind::kFailed, to_.text() + " responded with something that isn't the Kafka protocol"};
}

bool ClientConnection::take() {
  if (have_ == 4) {
    const auto length = load_be<int32_t>(length_.data());
    if (length < 4 || length > longest_frame_) return false;
    frame_ = Buffer::allocate(static_cast<size_t>(length));
  }
  if (have_ < 4 || have_ < 4 + frame_.size()) return true;
  have_ = 0;
  if (waiting_.empty()) return false;
  Answer answer = std::move(waiting_.front());
  waiting_.pop_front();
  answer(std::exchange(frame_, {}));
  return true;
}

// Reads beyond what is missing, so one call brings a small response with its length and shows that the socket is empty.
void ClientConnection::read() {
  const auto self = shared_from_this();
  std::array<uint8_t, kReadAhead> ahead;
  while (socket_) {
    const std::array<MutableBytes, 2> into{missing(), MutableBytes(ahead)};
    const auto count = socket_->read_some(into);
    if (!count) return close(count.error());
    if (*count == 0)
      return socket_->when_readable([weak = weak_from_this()] {
        if (auto alive = weak.lock()) alive->read();
      });
    const size_t in_place = std::min(*count, into[0].size());
    have_ += in_place;
    if (!take()) return close(oddity());
    for (Bytes rest = Bytes(ahead).first(*count - in_place); socket_ && !rest.empty();) {
      const MutableBytes to = missing();
      const size_t size = std::min(rest.size(), to.size());
      std::memcpy(to.data(), rest.data(), size);
      rest = rest.subspan(size);
      have_ += size;
      if (!take()) return close(oddity());
    }
  }
}

void ClientConnection::close(io::IoError why) {
  if (!socket_) return;
  socket_.reset();
  ended_ = why;
  if (sasl_)
    for (SaslClientSession::Held& held : sasl_->stop()) waiting_.push_back(std::move(held.answer));
  for (Answer& answer : std::exchange(waiting_, {})) answer(std::unexpected(why));
}

}  // namespace moldau::net
