// ClientRuntime: the runtime of one Kafka client inside a node. It has one lane, which runs only while the client waits.
//
// Work for the pool (TLS handshakes, SCRAM keys) runs on the calling thread, which has nothing else to do.
// Connections to the node's own advertised address go to its bound address instead. That happens below TLS, which therefore
// still verifies the advertised name.
// Owner: a thread that runs no other lane.
#pragma once
#include <memory>
#include <optional>

#include "io/posix/posix_runtime.h"

namespace moldau::client {

struct OwnListener {
  io::Endpoint advertised;
  io::Endpoint local;  // where this process can connect to it
};

class ClientRuntime final : public io::Runtime, private io::Transport, private io::BlockingPool {
 public:
  // Fails if the process is out of descriptors.
  static Result<std::unique_ptr<ClientRuntime>> make(std::optional<OwnListener> own);
  ClientRuntime(std::unique_ptr<io::PosixRuntime> posix, std::optional<OwnListener> own)
      : posix_(std::move(posix)), own_(std::move(own)) {}

  void run_until(const std::function<bool()>& done) { posix_->run_until(done); }

  std::span<io::Lane* const> lanes() override { return posix_->lanes(); }
  io::Clock& clock() override { return posix_->clock(); }
  io::Random& random() override { return posix_->random(); }
  io::FileSystem& files() override { return posix_->files(); }
  io::Transport& transport() override { return *this; }
  io::BlockingPool& pool() override { return *this; }
  io::Logger& logger() override { return posix_->logger(); }

 private:
  io::IoResult<std::unique_ptr<io::Listener>> listen(const io::Endpoint& at, std::span<io::Lane* const> lanes,
                                                     Accepted accepted) override;
  void connect(io::Lane& lane, const io::Endpoint& to, Connected connected) override;
  std::vector<std::string> addresses_of(const std::string& host) override;
  void run(io::Lane& back, io::Task work, io::Task done) override;

  const std::unique_ptr<io::PosixRuntime> posix_;
  const std::optional<OwnListener> own_;
};

}  // namespace moldau::client
