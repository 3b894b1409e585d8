// GroupShard: the groups and offsets of one partition of __consumer_offsets. Plans, and replays; knows no clock, no log and
// no socket.
//
// What has to survive is in records: an operation plans them, the owner appends them, and only then they count (effects.h).
// Membership between two generations isn't recorded: it lives in ClassicGroup, and its loss costs a rebalance. All of a consumer
// group (KIP-848) is recorded; coordinator/group/consumer has its rules.
//
// Invariants
//   GS1  a committed offset, a group's removal: changed by replay() only
//   GS2  what a shard has after a replay of its log is what it had when that was written, membership aside
//   GS3  every call that was parked is answered by exactly one reply, unless its shard goes first: then its owner answers it
//   GS4  a member that isn't being waited for has a deadline for its next sign of life
//   GS5  between operations, an id names a classic group or a consumer group, never both
//
// Owner: the lane of the partition; while it is loaded, whoever loads it.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "coordinator/common/deadline_queue.h"
#include "coordinator/group/classic_group.h"
#include "coordinator/group/consumer/commit_permit.h"
#include "coordinator/group/consumer/consumer_description.h"
#include "coordinator/group/consumer/consumer_groups.h"
#include "coordinator/group/consumer/consumer_heartbeat.h"
#include "coordinator/group/effects.h"
#include "coordinator/group/group_options.h"
#include "coordinator/group/offset_retention.h"
#include "coordinator/group/offset_store.h"
#include "protocol/messages/delete_groups.h"
#include "protocol/messages/heartbeat.h"
#include "protocol/messages/leave_group.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/offset_delete.h"
#include "protocol/messages/offset_fetch.h"

namespace moldau {

struct GroupClient {
  std::string_view id;                              // client.id
  std::string host;                                 // as Java writes an address: /127.0.0.1
  int16_t version = 0;                              // of the request
  bool transactional = false;                       // it commits offsets with TxnOffsetCommit
  std::shared_ptr<const TopicAccess> topic_access;  // of a ConsumerGroupHeartbeat; null: all topics
};

// Whether the topic of a committed offset no longer exists. The id is zero if the offset's record has none.
using IsTopicDeleted = std::function<bool(std::string_view name, const Uuid& id)>;

// A group of either kind, or none.
struct AnyGroup {
  const ClassicGroup* classic = nullptr;
  const consumer::ConsumerGroup* consumer = nullptr;

  explicit operator bool() const { return classic || consumer; }
  const std::string& id() const { return classic ? classic->id() : consumer->id(); }
  size_t size() const { return classic ? classic->size() : consumer->size(); }
  bool is_empty() const { return classic ? classic->is(GroupState::kEmpty) : consumer->size() == 0; }
  bool is_subscribed_to(std::string_view topic) const {
    return classic ? classic->is_subscribed_to(topic) : consumer->subscribed_topics().contains(topic);
  }
};

void add_group_tombstones(AnyGroup group, std::vector<GroupRecord>& records);

struct GroupTypes {
  bool classic = true;
  bool consumer = true;
};

class GroupShard {
 public:
  explicit GroupShard(const GroupOptions& options) : options_(options), consumers_(options.consumer) {}

  // ---- loading, and replay of what was planned here. `producer`: kNoProducerId outside of transactions
  Status replay(Bytes key, std::optional<Bytes> value, Offset offset, ProducerId producer = kNoProducerId);
  void replay_end_transaction(ProducerId producer, bool committed) {
    offsets_.end_transaction(producer, committed);
  }
  // Before loaded(), and for each later image.
  void on_image(std::shared_ptr<const ClusterImage> image, const ClusterDelta& delta) {
    consumers_.cluster().update(std::move(image), delta);
  }
  // All of the log is replayed: members' sessions begin.
  Effects loaded(Moment now);

  // ---- membership. JoinGroup and SyncGroup are answered by effects, now or later
  Effects join(const protocol::JoinGroupRequest& request, const GroupClient& client, CallId call,
               const Uuid& fresh, Moment now);
  Effects sync(const protocol::SyncGroupRequest& request, CallId call, Moment now);
  ErrorCode heartbeat(const protocol::HeartbeatRequest& request, Moment now);
  Outcome<protocol::LeaveGroupResponse> leave(const protocol::LeaveGroupRequest& request, Moment now);
  // The request has passed consumer::check_heartbeat.
  Result<Outcome<consumer::HeartbeatResponse>> consumer_heartbeat(const consumer::HeartbeatRequest& request,
                                                                  const GroupClient& client,
                                                                  const Uuid& fresh, Moment now);

  // ---- offsets. Topics are known to exist; commits have their names and ids filled in
  // `deleted_topics` (sorted) were deleted after the handler looked them up. Their commits succeed and store nothing, as if they had
  // arrived before the deletion.
  Outcome<protocol::OffsetCommitResponse> commit(const protocol::OffsetCommitRequest& request,
                                                 const GroupClient& client, Moment now,
                                                 const std::vector<Uuid>& deleted_topics = {});
  // Topics with names, and ids where the client gave them. The result points into the request and `arena`.
  protocol::OffsetFetchResponse::OffsetFetchResponseGroup fetch(
      const protocol::OffsetFetchRequest::OffsetFetchRequestGroup& request, bool require_stable,
      Arena& arena) const;
  Outcome<protocol::OffsetDeleteResponse> delete_offsets(const protocol::OffsetDeleteRequest& request,
                                                         const GroupClient& client = {}) const;
  Effects forget_topics(const IsTopicDeleted& is_deleted) const;

  // ---- administration
  // States in lower case; empty: all.
  Outcome<std::vector<protocol::ListGroupsResponse::ListedGroup>> list(const std::vector<std::string>& states,
                                                                       GroupTypes types = {}) const;
  // Dead, if there is no such group; GROUP_ID_NOT_FOUND to those who know that (KIP-1043).
  protocol::DescribeGroupsResponse::DescribedGroup describe(std::string_view group, int16_t version,
                                                            Arena& arena) const;
  consumer::DescribedGroup describe_consumers(std::string_view group, Arena& arena) const;
  // Adds the tombstones to `out`, which may have those of other groups.
  protocol::DeleteGroupsResponse::DeletableGroupResult remove_group(std::string_view group, Effects& out,
                                                                    const GroupClient& client = {}) const;

  // ---- what happens by itself
  std::optional<Instant> next_deadline() const;
  // Deals with one deadline that has passed; call it until next_deadline() is in the future.
  Effects expire(Moment now);
  // How it went with Effects::storing.
  Effects stored(const Storing& what, ErrorCode error, Moment now);

  const std::map<std::string, ClassicGroup, std::less<>>& groups() const { return groups_; }
  const consumer::ConsumerGroups& consumer_groups() const { return consumers_; }
  AnyGroup find_any(std::string_view group) const { return {find(group), consumers_.find(group)}; }
  // In the order of the ids: the first group that is not before `from`, and the one after `group`.
  AnyGroup first_group(std::string_view from) const;
  AnyGroup next_group(AnyGroup group) const { return first_group(group.id() + '\0'); }
  const OffsetStore& offsets() const { return offsets_; }

 private:
  enum class Timer : uint8_t { kHeartbeat, kJoin, kInitialJoin, kSync, kOffsets };
  struct Deadline {
    Timer timer;
    std::string group;
    std::string member;  // of a heartbeat
    auto operator<=>(const Deadline&) const = default;
  };
  using JoinRequest = protocol::JoinGroupRequest;

  ClassicGroup* find(std::string_view group);
  const ClassicGroup* find(std::string_view group) const;

  // joining
  bool has_room_for(ClassicGroup& group, std::string_view member_id) const;
  void join_new(ClassicGroup& group, const JoinRequest& request, const GroupClient& client, CallId call,
                const Uuid& fresh, Moment now, Effects& out);
  void join_known(ClassicGroup& group, const JoinRequest& request, const GroupClient& client, CallId call,
                  Moment now, Effects& out);
  void add_member(ClassicGroup& group, const JoinRequest& request, const GroupClient& client, CallId call,
                  std::string member_id, Moment now, Effects& out);
  void update_member(ClassicGroup& group, ClassicMember& member, const JoinRequest& request, CallId call,
                     Moment now, Effects& out);
  void replace_static_member(ClassicGroup& group, const JoinRequest& request, const GroupClient& client,
                             CallId call, std::string new_id, Moment now, Effects& out);
  void answer_generation(const ClassicGroup& group, const ClassicMember& member, CallId call,
                         bool with_members, Effects& out) const;
  Effects static_member_stored(const NewStaticMember& what, ErrorCode error, Moment now);

  // rebalancing; `cause` is for the log, if a rebalance starts
  void rebalance_or_complete(ClassicGroup& group, std::string_view cause, Moment now, Effects& out);
  void prepare_rebalance(ClassicGroup& group, std::string_view cause, Moment now, Effects& out);
  void maybe_complete_join(ClassicGroup& group, Moment now, Effects& out);
  void complete_join(ClassicGroup& group, Moment now, Effects& out);
  void remove_absent(ClassicGroup& group, Effects& out);
  void extend_initial_rebalance(ClassicGroup& group, Moment now, Effects& out);
  void remove_unsynced(ClassicGroup& group, Moment now, Effects& out);
  void expire_member(ClassicGroup& group, const std::string& member_id, Moment now, Effects& out);
  void answer_and_remove(ClassicGroup& group, const std::string& member_id, Effects& out);

  // syncing
  Effects assignment_stored(const NewAssignment& what, ErrorCode error, Moment now);
  void answer_syncs(ClassicGroup& group, ErrorCode error, Moment now, Effects& out);

  // consumer groups
  Status replay_consumer_record(int16_t type, Bytes key, std::optional<Bytes> value);
  Effects join_consumers(const consumer::ConsumerGroup& group, const JoinRequest& request,
                         const GroupClient& client, CallId call, const Uuid& fresh, Moment now);
  Effects sync_consumers(const consumer::ConsumerGroup& group, const protocol::SyncGroupRequest& request,
                         CallId call, Moment now);
  void remove_consumers(const consumer::Departure& departure, Moment now, Effects& out);
  void release_waiting_members(ClassicGroup& group, Moment now, Effects& out);
  Effects expire_consumers(Moment now);
  Effects consumer_write_stored(const ConsumerGroupWrite& what, ErrorCode error, Moment now);

  // offsets
  void ensure_group(std::string_view group);
  // For a group of either kind. It also extends the session of a classic group's member.
  Result<consumer::CommitPermit> permit_commit(const consumer::Committer& committer, Moment now);
  bool expire_some_offsets(Moment now, Effects& out);
  bool expire_group_offsets(AnyGroup group, WallMs now, std::vector<GroupRecord>& records);

  void expect(Timer timer, const ClassicGroup& group, int32_t within_ms, Moment now);
  void expect_heartbeat(const ClassicGroup& group, std::string_view member_id, int32_t within_ms, Moment now);
  void forget_heartbeat(const ClassicGroup& group, std::string_view member_id);
  void cancel(Timer timer, const ClassicGroup& group);

  const GroupOptions options_;
  std::map<std::string, ClassicGroup, std::less<>> groups_;
  consumer::ConsumerGroups consumers_;
  OffsetStore offsets_;
  OffsetRetention retention_;
  // The group of the last replayed offset. It exists until a record of another type is replayed (GS1).
  std::optional<std::string> ensured_group_;
  DeadlineQueue<Deadline> deadlines_;
  std::string expired_up_to_;  // the group at which the expiry under way goes on
};

}  // namespace moldau
