// Session: the TLS state of one connection, without a socket. Received bytes go in, and bytes to send come out.
// One thread uses it at a time. Between calls it holds at most one record of each direction.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "io/io_error.h"
#include "security/tls/context.h"

struct ssl_st;

namespace moldau::tls {

class Session {
 public:
  static constexpr size_t kRecordBytes = 16 << 10;  // of plain text

  // `host`: nullopt for a server. A client verifies it unless it is empty or the settings say otherwise.
  // `now_ms`: the time at which certificates must be valid.
  Session(std::shared_ptr<const Context> context, std::optional<std::string> host, WallMs now_ms);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Each of these takes what it needs from the front of `in`, and appends what is to be sent to `out`, after an error too.
  // An error has the kind kTls, or kEnded if the peer has ended the session.
  io::IoResult<bool> handshake(Bytes& in, std::string& out);                      // true: it has ended
  io::IoResult<size_t> decrypt(Bytes& in, MutableBytes plain, std::string& out);  // 0: it needs more of `in`
  io::IoStatus encrypt(Bytes plain, std::string& out);
  void close(std::string& out);

  bool has_plain_text() const;                      // decrypt() has a result without more input
  std::optional<std::string> peer_subject() const;  // nullopt: the peer showed no certificate

  struct Streams {  // where OpenSSL reads and writes during a call
    Bytes* in = nullptr;
    std::string* out = nullptr;
  };

 private:
  bool begin();
  std::optional<io::IoError> error_of(int result) const;  // nullopt: more input is needed
  std::string explain() const;

  const std::shared_ptr<const Context> context_;
  const std::optional<std::string> host_;
  const WallMs now_ms_;
  Streams streams_;
  std::string refusal_;    // why the peer's certificate is refused
  ssl_st* ssl_ = nullptr;  // made by the first call of handshake()
};

}  // namespace moldau::tls
