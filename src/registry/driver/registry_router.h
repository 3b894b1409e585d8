// RegistryRouter: brings each call to the leader of _schemas, and repeats it through a change of leader.
//
// Invariants
//   NeverFalselyMissing  only the leader's shard says what exists. If none responds in time, the status is 503
//   DeletesOnce          a deletion that may have reached a leader is not sent again
//
// Owner: one data lane.
#pragma once
#include <map>
#include <vector>

#include "ports/registry.h"
#include "registry/api/routes.h"
#include "registry/driver/takeover.h"

namespace moldau::registry {

class RegistryRouter {
 public:
  using Done = ports::RegistryPort::Done;
  struct Parts {
    Takeover::Parts takeover;
    BrokerId self;
    bool may_turn_on;                                           // this broker has the registry's listener
    std::function<void(ports::RegistryCall, Done)> serve_here;  // fails if the call may be repeated
    std::function<void(std::string)> on_obstacle;  // gets Takeover::obstacle() while the takeover goes on
  };

  explicit RegistryRouter(Parts parts);

  void route(ports::RegistryCall call, Done done);
  // While it is due, the takeover of an existing _schemas goes on without waiting for a call.
  void set_takeover_due(bool is_due);
  void close();

 private:
  struct Pending {
    ports::RegistryCall call;
    Done done;
    Instant deadline;
  };
  // The leader's responses to lookups by id, each for the caller that got it.
  struct IdCache {
    std::map<std::string, std::string> bodies;
    size_t bytes = 0;
    Instant expires{};
    PersistentMap<Uuid, StandardAcl> acls;
  };

  const ClusterImage& image() const { return *p_.takeover.links.image(); }
  void continue_takeover();
  void attempt(Pending pending);
  // An error with NETWORK_EXCEPTION: the leader may have served the call.
  void ask_leader(const ports::RegistryCall& call, Done done);
  void forward(BrokerId leader, const ports::RegistryCall& call, Done done);
  BrokerId leader() const;
  void retry_later(Pending pending, std::string cause);
  IdCache& fresh_cache();

  const Parts p_;
  io::Lane& lane_;
  Takeover takeover_;
  std::map<std::pair<BrokerId, Work>, net::BrokerLink> links_;  // so that no read waits behind a slow check
  std::vector<Pending> waiting_;
  io::Timer retry_timer_, takeover_timer_;
  IdCache cache_;
  bool is_due_ = false;
  bool is_called_ = false;  // a call has found the registry off, and it is not on yet
  io::Lifetime lifetime_;
};

}  // namespace moldau::registry
