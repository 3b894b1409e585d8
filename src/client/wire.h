// Wire: how a command reaches nodes: whole frames go out, whole frames come back, and the caller waits; or a page of their
// admin port. The only part
// of client/ that knows sockets is behind it, so that everything above is plain code that asks and gets an answer.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "base/time.h"
#include "http/http.h"
#include "io/transport.h"

namespace moldau::client {

// A command reports a wait that lasts this long.
inline constexpr Duration kNoticeableWait = std::chrono::milliseconds(1500);

struct Outgoing {
  io::Endpoint to;
  Buffer frame;  // with its length
  bool answered =
      true;  // false: the broker sends nothing back (a produce with acks=0); the result is empty then
  std::string_view api_name = "a request";  // static text
};

class Wire {
 public:
  virtual ~Wire() = default;
  // Sends all at once, and waits until each has its answer (a frame without its length) or its error, or `limit` is
  // over: those without one get kFailed, and their connections are closed. Results in the order of the batch. Frames to
  // one endpoint share a connection, which is kept for later calls.
  virtual std::vector<io::IoResult<Buffer>> exchange(std::vector<Outgoing> batch, Duration limit) = 0;
  // While `cancelled` is set, exchange() also ends, as at its limit, soon after it returns true. Null removes it.
  virtual void cancel_when(std::function<bool()> cancelled) = 0;
  // `listener` gets each response that is still missing after kNoticeableWait, as in "a:9092 to respond to Metadata". It runs
  // on the waiting thread. A wire that no person watches ignores it.
  virtual void on_slow_response(const std::function<void(std::string_view awaited)>& /*listener*/) {}
  // GET over HTTP/1.1, on a connection of its own.
  virtual io::IoResult<http::Response> get(const io::Endpoint& at, const std::string& target,
                                           Duration limit) = 0;
  // Every address of a host name; empty if the name is unknown.
  virtual std::vector<std::string> addresses_of(const std::string& host) = 0;
  virtual void pause(Duration how_long) = 0;
  virtual Instant now() const = 0;
};

}  // namespace moldau::client
