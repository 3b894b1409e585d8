// Membership: one run of a consumer, from its first join until it leaves or crashes, in either group protocol.
// Owner: one lane of a client node. It has at most one request in flight, and is destroyed only between two calls.
#pragma once
#include "sim/groups/group_context.h"

namespace moldau::sim {

// What a member believes, and commits with.
struct MemberClaim {
  std::string id;
  std::optional<std::string> instance_id;
  int32_t epoch = 0;  // or the generation
  GroupLedger::Holdings holdings = {};
};

class Membership {
 public:
  using Done = std::function<void()>;
  virtual ~Membership() = default;

  // Sends a heartbeat or joins, and takes up or revokes partitions.
  virtual void poll(const Done& done) = 0;
  // One attempt. The claim stays as it is.
  virtual void leave(const Done& done) = 0;
  virtual const MemberClaim& claim() const = 0;
  virtual const GroupTopicSet& subscription() const = 0;
  // It has joined, and has nothing to revoke or to report.
  virtual bool is_reconciled() const = 0;
};

}  // namespace moldau::sim
