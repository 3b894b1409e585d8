// GroupConsumer: an application that polls and commits. Until the group is calm it also stalls for longer than its session, and leaves
// or crashes and starts again, perhaps with the other protocol. Its previous run then sends one more commit, as a zombie would.
// Owner: one lane of a client node.
#pragma once
#include <list>

#include "sim/groups/offset_committer.h"

namespace moldau::sim {

struct GroupConsumerOptions {
  std::string name;
  bool is_static = false;
  bool transactional = false;
  uint64_t classic_percent = 0;  // of its runs
  bool cooperative = false;      // in those
  // For a protocol other than these two.
  std::function<std::unique_ptr<Membership>(RoutingClient&, MemberClaim identity)> make_membership = nullptr;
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

// Empty if the members agree with the coordinator, and each subscribed partition has one owner that has committed for it.
std::string find_instability(const GroupContext& group, const std::list<GroupConsumer>& consumers,
                             std::string_view state, const std::set<std::string_view>& member_ids);

}  // namespace moldau::sim
