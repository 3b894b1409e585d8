// Socket: TLS over another socket. Reads and writes return 0 until the handshake has ended.
//
// Invariants
//   T1  a write reports bytes as taken only when their records are in the socket below, so closing loses nothing. The one
//       exception is a small write with `more_follows`, which joins the next write's first record
//   T2  it holds at most one batch of records that the socket below has not taken, and an idle socket holds no buffer
//   T3  when_readable() runs its task when a read has a result, also if that comes from bytes that were received earlier
// Owner: its lane.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "security/tls/handshake.h"

namespace moldau::tls {

class Socket final : public io::Socket {
 public:
  static constexpr size_t kBatchBytes = 8 * Session::kRecordBytes;  // plain text for one call to the system

  Socket(std::unique_ptr<io::Socket> below, HandshakeOptions options);
  ~Socket() override;
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  // Why the connection cannot be used; nullopt while it can, and during the handshake.
  const std::optional<io::IoError>& failure() const { return failure_; }

  using io::Socket::read_some;
  io::IoResult<size_t> read_some(std::span<const MutableBytes> into) override;
  io::IoResult<size_t> write_some(std::span<const Bytes> parts, bool more_follows = false) override;
  io::IoResult<size_t> send_file(const io::File& file, int64_t position, int64_t length) override;
  void when_readable(io::Task task) override;
  void when_writable(io::Task task) override;
  io::Endpoint peer() const override { return below_->peer(); }
  io::Endpoint local() const override { return below_->local(); }
  // With its type, as in "User:alice": the name of a certificate without a subject is empty.
  std::string_view peer_principal() const override { return principal_; }

 private:
  void on_handshake(io::IoResult<Established> result);
  size_t read_part(MutableBytes part, size_t space, Bytes& in, bool& may_receive);
  io::IoResult<size_t> decrypt(Bytes& in, MutableBytes into);
  io::IoResult<Bytes> receive(size_t wanted);
  io::IoResult<size_t> send_records(std::string& records, size_t plain_bytes);
  io::IoResult<size_t> resume_write(size_t offered);
  size_t report_sent(size_t offered);
  io::IoStatus write_below(Bytes& records);
  std::optional<io::IoError> write_failure() const;
  size_t take_held(MutableBytes into);

  std::unique_ptr<io::Socket> below_;
  io::Lane& lane_;
  std::unique_ptr<Handshake> handshake_;  // null once it has ended
  io::Task readable_, writable_;          // wait for the handshake
  std::unique_ptr<Session> session_;      // null until the handshake has succeeded
  std::optional<io::IoError> failure_;
  std::string principal_;
  std::string unread_;     // records that did not fit the reader's space
  std::string held_;       // plain text that waits for the next write
  std::string unsent_;     // records that the socket below has not taken
  size_t unreported_ = 0;  // plain bytes that are encrypted, and that the writer will offer again
  size_t file_bytes_ = 0;  // since the writer last waited
  io::Lifetime lifetime_;
};

}  // namespace moldau::tls
