// PosixTransport: TCP. Each name lookup has a thread of its own, and never runs on a lane (except for listen, which a node
// calls when it starts).
#pragma once
#include <map>
#include <memory>
#include <mutex>

#include "io/logger.h"
#include "io/name_resolver.h"
#include "io/posix/address.h"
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
  // Drops the results of running and later lookups. It does not wait for them.
  void finish();

 private:
  // Shared with the lookup threads, which may outlive the transport and the lanes.
  struct Lookups {
    std::mutex mutex;  // also guards the map `resolvers_`
    bool finished = false;
  };
  void start_lookup(Lane& lane, const std::string& host, NameResolver::Resolved done);

  Logger& logger_;
  const int backlog_;
  const std::shared_ptr<Lookups> lookups_ = std::make_shared<Lookups>();
  std::map<int, NameResolver> resolvers_;  // by the lane's index
};

}  // namespace moldau::io
