// ClassicKind: the requests and records of one shard's classic groups. Membership between two generations is not recorded: its loss
// costs a rebalance.
#pragma once
#include "coordinator/group/classic/classic_rebalancer.h"
#include "coordinator/group/common/group_kind.h"
#include "protocol/messages/heartbeat.h"
#include "protocol/messages/leave_group.h"

namespace moldau {

struct ClassicOptions {
  int32_t min_session_timeout_ms = 6000;      // group.min.session.timeout.ms
  int32_t max_session_timeout_ms = 1800000;   // group.max.session.timeout.ms
  int32_t initial_rebalance_delay_ms = 3000;  // group.initial.rebalance.delay.ms
  int32_t max_size = 2147483647;              // group.max.size
};

class ClassicKind final : public GroupKind {
 public:
  using JoinRequest = protocol::JoinGroupRequest;

  ClassicKind(GroupMap& groups, const ClassicOptions& options)
      : groups_(groups), options_(options), rebalancer_(options.initial_rebalance_delay_ms) {}

  std::vector<protocol::GroupRecordType> record_types() const override {
    return {protocol::GroupMetadataKey::kType};
  }
  Status replay(protocol::GroupRecordType type, Bytes key, std::optional<Bytes> value) override;
  void loaded(Moment now, Effects& out) override;
  std::optional<Instant> next_deadline() const override { return rebalancer_.next_deadline(); }
  Effects expire(Moment now) override { return rebalancer_.expire(groups_, now); }

  const ClassicOptions& options() const { return options_; }
  // A new group replaces a group of another kind. The caller has checked that it may.
  Effects join(const JoinRequest& request, const GroupClient& client, CallId call, const Uuid& fresh,
               Moment now);
  Effects sync(const protocol::SyncGroupRequest& request, CallId call);
  ErrorCode heartbeat(const protocol::HeartbeatRequest& request, Moment now);
  Outcome<protocol::LeaveGroupResponse> leave(const protocol::LeaveGroupRequest& request, Moment now);
  // Dead, if there is no such group; GROUP_ID_NOT_FOUND to those who know that (KIP-1043).
  protocol::DescribeGroupsResponse::DescribedGroup describe(std::string_view group, int16_t version,
                                                            Arena& arena) const;
  // Does nothing if there is no such member of a classic group.
  void extend_session(std::string_view group_id, std::string_view member_id, Moment now);

  // Before the group is converted to another kind.
  void release_waiting_members(ClassicGroup& group, Moment now, Effects& out);
  // Starts the sessions of a group that was loaded or converted, and a rebalance unless `cause` is empty.
  void activate(ClassicGroup& group, std::string_view cause, Moment now, Effects& out);

 private:
  struct NewStaticMember;
  using Assignments = std::map<std::string, std::string, std::less<>>;  // by member id
  // A JoinGroup that is being planned.
  struct Join {
    const JoinRequest& request;
    const GroupClient& client;
    CallId call;
    Uuid fresh;
    Moment now;
  };

  Effects create_group(const Join& join);
  Effects join_group(ClassicGroup& group, const Join& join);
  bool has_room_for(ClassicGroup& group, std::string_view member_id) const;
  void join_new(ClassicGroup& group, const Join& join, Effects& out);
  void join_known(ClassicGroup& group, const Join& join, Effects& out);
  void add_member(ClassicGroup& group, const Join& join, std::string member_id, Effects& out);
  void update_member(ClassicGroup& group, ClassicMember& member, const Join& join, Effects& out);
  void replace_static_member(ClassicGroup& group, const Join& join, std::string new_id, Effects& out);
  Effects static_member_stored(ClassicGroup& group, const NewStaticMember& what, ErrorCode error, Moment now);
  Effects assignment_stored(ClassicGroup& group, const Assignments& assigned, ErrorCode error, Moment now);

  GroupMap& groups_;
  const ClassicOptions options_;
  ClassicRebalancer rebalancer_;
};

}  // namespace moldau
