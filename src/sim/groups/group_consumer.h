// GroupConsumer: an application that polls and commits. Until the group is calm it also stalls for longer than its session, and leaves
// or crashes and starts again, perhaps with the other protocol. Its previous run then sends one more commit, as a zombie would.
// Owner: one lane of a client node.
#pragma once
#include "sim/groups/offset_committer.h"

namespace moldau::sim {

struct GroupConsumerOptions {
  std::string name;
  bool is_static = false;
  bool transactional = false;
  uint64_t classic_percent = 0;  // of its runs
  bool cooperative = false;      // in those
};

class GroupConsumer {
 public:
  GroupConsumer(GroupContext& group, GroupConsumerOptions options);

  void start();
  // Null between two runs.
  const Membership* membership() const { return membership_.get(); }

 private:
  void step_later();
  void step();
  void commit_and_poll();
  void restart_later();

  GroupContext& group_;
  const GroupConsumerOptions options_;
  RoutingClient client_;
  OffsetCommitter committer_;
  std::unique_ptr<Membership> membership_;
  std::optional<MemberClaim> zombie_;
  int runs_ = 0;
};

}  // namespace moldau::sim
