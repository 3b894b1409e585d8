// ClassicMembership: a consumer of the classic protocol, in a classic group or a consumer group. An eager one gives up its partitions
// before it joins again, and a cooperative one reports them. Neither commits between JoinGroup and SyncGroup.
#pragma once
#include "protocol/messages/join_group.h"
#include "sim/groups/membership.h"

namespace moldau::sim {

class ClassicMembership final : public Membership {
 public:
  ClassicMembership(GroupContext& group, RoutingClient& client, std::optional<std::string> instance_id,
                    bool cooperative);

  void poll(const Done& done) override;
  void leave(const Done& done) override;
  const MemberClaim& claim() const override { return claim_; }
  const GroupTopicSet& subscription() const override { return subscription_; }
  bool is_reconciled() const override { return !must_join(); }

 private:
  bool must_join() const;
  std::string_view protocol_name() const { return cooperative_ ? "cooperative-sticky" : "roundrobin"; }
  void join(const Done& done);
  void note_kind_of_group(const protocol::JoinGroupResponse& joined);
  void sync(const Done& done);
  void take_up(Bytes assignment);
  void on_error(std::string_view request, ErrorCode error, const Done& done);

  GroupContext& group_;
  RoutingClient& client_;
  const bool cooperative_;
  const GroupTopicSet subscription_;
  MemberClaim claim_;
  std::set<GroupPartition> owned_;  // to report in JoinGroup
  int32_t synced_generation_ = -1;
  KnownTopics joined_with_ = {};
  bool rejoins_ = true;
  bool may_have_inherited_ = false;  // the assignment of a static predecessor
  std::optional<bool> in_consumer_group_;
  std::string metadata_;                            // of the JoinGroup in flight
  std::map<std::string, std::string> assignments_;  // of the SyncGroup in flight
};

}  // namespace moldau::sim
