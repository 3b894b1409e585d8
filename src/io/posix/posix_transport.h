// PosixTransport: TCP. Names are looked up by a thread that a lane gets when it first needs one, never
// on a lane (except by listen, which a node does when it starts).
#pragma once
#include <atomic>
#include <map>
#include <mutex>

#include "io/logger.h"
#include "io/posix/address.h"
#include "io/posix/posix_pool.h"
#include "io/transport.h"

namespace moldau::io {

class PosixTransport final : public Transport {
 public:
  // `backlog` as in listen(2).
  PosixTransport(Logger& logger, int backlog) : logger_(logger), backlog_(backlog) {}
  IoResult<std::unique_ptr<Listener>> listen(const Endpoint& at, std::span<Lane* const> lanes,
                                             Accepted accepted) override;
  void connect(Lane& lane, const Endpoint& to, Connected connected) override;
  std::vector<std::string> addresses_of(const std::string& host) override;

  using Addresses = IoResult<std::vector<Tcp::endpoint>>;
  using Resolved = std::move_only_function<void(const Addresses&)>;
  // Called on `lane`, where `resolved` runs later.
  void resolve(Lane& lane, const Endpoint& endpoint, Resolved resolved);
  // Waits for the lookups that are running. Others, also later ones, are dropped.
  void finish();

 private:
  Logger& logger_;
  const int backlog_;
  std::atomic<bool> finished_{false};
  std::mutex mutex_;                    // guards the map until `finished_` is set
  std::map<int, PosixPool> resolvers_;  // by the lane's index
};

}  // namespace moldau::io
