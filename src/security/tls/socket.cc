#include "security/tls/socket.h"

#include <algorithm>
#include <array>
#include <utility>

namespace moldau::tls {
namespace {

constexpr size_t kMaxReceiveBytes = 2 * Socket::kBatchBytes;
constexpr size_t kMaxHeldBytes = 4 << 10;
constexpr size_t kMaxFileBytesInTurn = 1 << 20;  // then the lane's other connections get their turn

// One for each thread that has used TLS. Nothing stays in it from one call to the next.
struct Scratch {
  // OpenSSL copies plain text to just after the start of a page. On AMD processors, memcpy is several times slower if its
  // source is a few bytes before that place in another page.
  struct alignas(4096) Pages {
    std::array<uint8_t, 2048> gap;
    std::array<uint8_t, kMaxReceiveBytes> bytes;
  };
  std::unique_ptr<Pages> pages = std::make_unique_for_overwrite<Pages>();
  MutableBytes bytes = pages->bytes;
  std::string records;
};

Scratch& scratch() {
  thread_local Scratch own;
  own.records.clear();
  return own;
}

void assign_exactly(std::string& to, Bytes bytes) {
  if (!bytes.empty() || !to.empty()) std::string(as_text(bytes)).swap(to);
}

template <class Parts>
size_t total_size(const Parts& parts) {
  size_t size = 0;
  for (const auto& part : parts) size += part.size();
  return size;
}

}  // namespace

Socket::Socket(std::unique_ptr<io::Socket> below, HandshakeOptions options)
    : below_(std::move(below)), lane_(options.queue->lane()) {
  handshake_ = std::make_unique<Handshake>(
      *below_, std::move(options),
      [this](io::IoResult<Established> result) { on_handshake(std::move(result)); });
}

Socket::~Socket() {
  if (!session_ || failure_ || !unsent_.empty() || !lane_.inside()) return;
  std::string alert;
  session_->close(alert);
  Bytes rest = as_bytes(alert);
  static_cast<void>(write_below(rest).has_value());  // the peer may be gone
}

void Socket::on_handshake(io::IoResult<Established> result) {
  handshake_.reset();
  if (result) {
    session_ = std::move(result->session);
    assign_exactly(unread_, as_bytes(result->unread));
    principal_ = std::move(result->principal);
  } else {
    failure_ = io::IoError{result.error().kind, "the TLS handshake failed: " + result.error().message};
  }
  if (readable_) when_readable(std::exchange(readable_, nullptr));
  if (writable_) lane_.post(lifetime_.guard(std::exchange(writable_, nullptr)));
}

// ---- reading

void Socket::when_readable(io::Task task) {
  if (handshake_) handshake_->start();
  if (handshake_)
    readable_ = std::move(task);
  else if (failure_ || !unread_.empty() || session_->has_plain_text())
    lane_.post(lifetime_.guard(std::move(task)));
  else
    below_->when_readable(std::move(task));
}

// Receives about as much as the reader has space for, so that little is left over.
io::IoResult<Bytes> Socket::receive(size_t wanted) {
  const MutableBytes space =
      scratch().bytes.first(std::clamp(wanted, Session::kRecordBytes, kMaxReceiveBytes));
  TRY_ASSIGN(const size_t count, below_->read_some(space));
  return Bytes(space.first(count));
}

io::IoResult<size_t> Socket::decrypt(Bytes& in, MutableBytes into) {
  auto count = session_->decrypt(in, into, unsent_);
  // A peer that provokes alerts and does not read them would fill the memory.
  if (unsent_.size() > 2 * kBatchBytes)
    return std::unexpected(io::IoError{io::IoError::Kind::kTls, "the peer does not read TLS alerts"});
  if (!count) count.error().message = peer().text() + ": TLS: " + count.error().message;
  return count;
}

// Decrypts `in` into `part`, and returns the count. `space` is the size of this part and the later ones. An error goes to failure_.
size_t Socket::read_part(MutableBytes part, size_t space, Bytes& in, bool& may_receive) {
  size_t total = 0;
  while (!part.empty() && !failure_) {
    if (in.empty() && !session_->has_plain_text()) {
      if (!std::exchange(may_receive, false)) break;
      const auto received = receive(space - total);
      if (!received) failure_ = received.error();
      in = received.value_or(Bytes());
    } else if (const auto count = decrypt(in, part)) {
      part = part.subspan(*count);
      total += *count;
    } else {
      failure_ = count.error();
    }
  }
  return total;
}

io::IoResult<size_t> Socket::read_some(std::span<const MutableBytes> into) {
  if (failure_) return std::unexpected(*failure_);
  if (!session_) return 0;
  const size_t space = total_size(into);
  Bytes in = as_bytes(unread_);
  size_t total = 0;
  bool may_receive = true;  // once for each call
  for (const MutableBytes part : into) {
    const size_t filled = read_part(part, space - total, in, may_receive);
    total += filled;
    if (filled < part.size()) break;
  }
  assign_exactly(unread_, in);
  if (!unsent_.empty() && unreported_ == 0) static_cast<void>(resume_write(0).has_value());  // an alert
  if (total == 0 && failure_) return std::unexpected(*failure_);
  return total;
}

// ---- writing

void Socket::when_writable(io::Task task) {
  file_bytes_ = 0;
  if (handshake_) handshake_->start();
  if (handshake_)
    writable_ = std::move(task);
  else if (!session_)
    lane_.post(lifetime_.guard(std::move(task)));
  else
    below_->when_writable(std::move(task));
}

// A peer that has only ended its own direction still gets its responses.
std::optional<io::IoError> Socket::write_failure() const {
  return failure_ && (!session_ || !failure_->is_disconnect()) ? failure_ : std::nullopt;
}

io::IoStatus Socket::write_below(Bytes& records) {
  if (records.empty()) return {};
  TRY_ASSIGN(const size_t sent, below_->write_some(std::span(&records, 1)));
  records = records.subspan(sent);
  return {};
}

// Records are longer than their plain text, so what is not reported covers all of unsent_ (T1).
size_t Socket::report_sent(size_t offered) {
  const size_t sent = std::min(offered, unreported_ - std::min(unreported_, unsent_.size()));
  unreported_ -= sent;
  return sent;
}

io::IoResult<size_t> Socket::resume_write(size_t offered) {
  Bytes rest = as_bytes(unsent_);
  TRY(write_below(rest));
  if (rest.size() < unsent_.size()) assign_exactly(unsent_, rest);
  return report_sent(offered);
}

io::IoResult<size_t> Socket::send_records(std::string& records, size_t plain_bytes) {
  unreported_ = plain_bytes;
  if (!unsent_.empty()) records.insert(0, unsent_);  // an alert
  Bytes rest = as_bytes(records);
  TRY(write_below(rest));
  assign_exactly(unsent_, rest);
  return report_sent(plain_bytes);
}

io::IoResult<size_t> Socket::write_some(std::span<const Bytes> parts, bool more_follows) {
  if (auto failure = write_failure()) return std::unexpected(*std::move(failure));
  const size_t offered = total_size(parts);
  if (!session_ || offered == 0) return 0;
  if (unreported_ > 0) return resume_write(offered);
  if (more_follows && held_.size() + offered <= kMaxHeldBytes) {
    for (const Bytes part : parts) held_ += as_text(part);
    return offered;
  }
  Scratch& own = scratch();
  if (held_.empty() && parts.size() == 1) {
    const Bytes plain = parts.front().first(std::min(offered, kBatchBytes));
    TRY(session_->encrypt(plain, own.records));
    return send_records(own.records, plain.size());
  }
  const size_t held = take_held(own.bytes);
  size_t size = held;
  for (const Bytes part : parts) {
    const size_t count = std::min(part.size(), kBatchBytes - size);
    std::copy_n(part.data(), count, own.bytes.data() + size);
    size += count;
  }
  TRY(session_->encrypt(own.bytes.first(size), own.records));
  return send_records(own.records, size - held);
}

size_t Socket::take_held(MutableBytes into) {
  const size_t size = held_.size();
  std::ranges::copy(as_bytes(held_), into.begin());
  assign_exactly(held_, {});
  return size;
}

// Like sendfile, the read finds its bytes in the page cache: the caller has seen to that.
io::IoResult<size_t> Socket::send_file(const io::File& file, int64_t position, int64_t length) {
  if (auto failure = write_failure()) return std::unexpected(*std::move(failure));
  if (!session_ || length <= 0) return 0;
  if (unreported_ > 0) return resume_write(static_cast<size_t>(length));
  if (file_bytes_ >= kMaxFileBytesInTurn) return 0;
  Scratch& own = scratch();
  const size_t wanted = std::min(static_cast<size_t>(length), kBatchBytes - held_.size());
  TRY_ASSIGN(const size_t count, file.read_at(position, own.bytes.subspan(held_.size(), wanted)));
  if (count == 0)
    return std::unexpected(
        io::IoError{io::IoError::Kind::kFailed, file.path() + ": ends before the bytes that are to be sent"});
  file_bytes_ += count;
  const size_t held = take_held(own.bytes);
  TRY(session_->encrypt(own.bytes.first(held + count), own.records));
  return send_records(own.records, count);
}

}  // namespace moldau::tls
