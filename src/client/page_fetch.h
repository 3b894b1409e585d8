// PageFetch: one GET over HTTP/1.1, and its answer. The connection ends with it.
// Owner: the lane that it was started on. Kept alive by callbacks under way.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "client/wire.h"
#include "io/lane.h"

namespace moldau::client {

class PageFetch : public std::enable_shared_from_this<PageFetch> {
 public:
  PageFetch(io::Endpoint at, const std::string& target);

  void start(io::Transport& transport, io::Lane& lane);
  void give_up();  // its time is over
  void close() { socket_.reset(); }
  const std::optional<io::IoResult<http::Response>>& result() const {
    return result_;
  }  // none: it isn't there yet

 private:
  void write();
  void read();
  void fail(const std::string& why);
  void take();  // everything was read

  const io::Endpoint at_;
  std::string request_, answer_;
  size_t sent_ = 0;
  std::unique_ptr<io::Socket> socket_;
  std::optional<io::IoResult<http::Response>> result_;
};

}  // namespace moldau::client
