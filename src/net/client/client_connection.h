// ClientConnection: one connection to another process that answers, as a client has it. Answers come in the order of the
// requests; when it is lost, everything that waits is told why.
// Owner: its user's lane. Kept alive by its user and by callbacks under way.
#pragma once
#include <array>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "io/runtime.h"

namespace moldau::net {

class SaslClientSession;

class ClientConnection : public std::enable_shared_from_this<ClientConnection> {
 public:
  static constexpr int32_t kLongestFrame = 256 << 20;  // no node answers more to what commands ask
  using Answer = std::move_only_function<void(io::IoResult<Buffer>)>;
  using Opened = std::move_only_function<void(io::IoResult<std::shared_ptr<ClientConnection>>)>;

  // An answer of more than `longest_frame` bytes ends the connection. If `transport` is a SaslTransport, the first request
  // waits for an authentication, and gets its error.
  static void open(io::Transport& transport, io::Lane& lane, const io::Endpoint& to, int32_t longest_frame,
                   Opened opened);
  ClientConnection(io::Endpoint to, int32_t longest_frame, std::unique_ptr<io::Socket> socket);
  ~ClientConnection();

  // `answer` gets a frame without its length; an empty one at once if `answered` is false. An error may come from inside
  // the call.
  void send(Bytes frame, bool answered, Answer answer);
  // What waits is told `why`, from inside the call.
  void close(io::IoError why);
  bool open() const { return socket_ != nullptr; }
  size_t unsent() const;  // bytes that the other end hasn't taken yet

 private:
  friend class SaslClientSession;
  void transmit(Bytes frame, bool answered, Answer answer);
  void read();
  MutableBytes missing();  // the rest of the length, or of the frame
  bool take();             // what has arrived in missing(); false: it can't be the Kafka protocol
  void write();
  io::IoError oddity() const;  // what the other end seems to be

  const io::Endpoint to_;
  const int32_t longest_frame_;
  std::unique_ptr<io::Socket> socket_;
  std::unique_ptr<SaslClientSession> sasl_;  // null without SASL
  io::IoError ended_;                        // why there is no socket any more
  std::deque<Answer> waiting_;
  std::string unsent_;
  size_t sent_ = 0;  // of unsent_
  bool writing_ = false;
  std::array<uint8_t, 4> length_{};
  Buffer frame_;
  size_t have_ = 0;  // of the length and the frame behind it
};

}  // namespace moldau::net
