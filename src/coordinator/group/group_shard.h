// GroupShard: the groups and offsets of one partition of __consumer_offsets. Plans, and replays; knows no clock, no log and
// no socket.
//
// What has to survive is in records: an operation plans them, the owner appends them, and only then they count (effects.h).
// The shard routes records and deadlines to the kinds of group, and serves the requests that concern several kinds.
//
// Invariants
//   GS1  a committed offset, a group's removal: changed by replay() only
//   GS2  what a shard has after a replay of its log is what it had when that was written, membership aside
//   GS3  every call that was parked is answered by exactly one reply, unless its shard goes first: then its owner answers it
//   GS4  a member that isn't being waited for has a deadline for its next sign of life
//
// Owner: the lane of the partition; while it is loaded, whoever loads it.
#pragma once
#include <map>
#include <set>

#include "coordinator/group/classic/classic_kind.h"
#include "coordinator/group/consumer/consumer_kind.h"
#include "coordinator/group/offsets/offset_manager.h"
#include "coordinator/group/streams/streams_options.h"
#include "protocol/messages/delete_groups.h"
#include "protocol/messages/list_groups.h"

namespace moldau {
namespace streams {
class StreamsKind;
}

// The broker's configuration. The defaults are Kafka's.
struct GroupOptions {
  ClassicOptions classic;
  OffsetOptions offsets;
  consumer::Options consumer;
  streams::Options streams;
};

class GroupShard {
 public:
  explicit GroupShard(const GroupOptions& options);
  GroupShard(const GroupShard&) = delete;  // its parts refer to each other

  // Registers `Kind(GroupMap&, args...)`, before the first replay. The caller sends it the requests that only this kind serves.
  template <std::derived_from<GroupKind> Kind, class... Args>
  Kind& add_kind(Args&&... args) {
    return static_cast<Kind&>(adopt(std::make_unique<Kind>(groups_, std::forward<Args>(args)...)));
  }

  // ---- loading, and replay of what was planned here. `producer`: kNoProducerId outside of transactions
  Status replay(Bytes key, std::optional<Bytes> value, Offset offset, ProducerId producer = kNoProducerId);
  void replay_end_transaction(ProducerId producer, bool committed) {
    offsets_.end_transaction(producer, committed);
  }
  // Before loaded(), and for each later image.
  void on_image(const std::shared_ptr<const ClusterImage>& image, const ClusterDelta& delta) {
    for (const auto& kind : kinds_) kind->on_image(image, delta);
  }
  // All of the log is replayed: members' sessions begin.
  Effects loaded(Moment now);

  // ---- the classic protocol, which consumer groups serve too. JoinGroup and SyncGroup are answered by effects, now or later
  Effects join(const protocol::JoinGroupRequest& request, const GroupClient& client, CallId call,
               const Uuid& fresh, Moment now);
  Effects sync(const protocol::SyncGroupRequest& request, CallId call, Moment now);
  ErrorCode heartbeat(const protocol::HeartbeatRequest& request, Moment now);
  Outcome<protocol::LeaveGroupResponse> leave(const protocol::LeaveGroupRequest& request, Moment now);

  // ---- offsets. Topics are known to exist; commits have their names and ids filled in
  // `deleted_topics` (sorted) were deleted after the handler looked them up. Their commits succeed and store nothing, as if they had
  // arrived before the deletion.
  Outcome<protocol::OffsetCommitResponse> commit(const protocol::OffsetCommitRequest& request,
                                                 const GroupClient& client, Moment now,
                                                 const std::vector<Uuid>& deleted_topics = {});

  // ---- administration
  using Filter = std::set<std::string>;  // names in lower case; empty: all
  using Listed = Outcome<std::vector<protocol::ListGroupsResponse::ListedGroup>>;
  Listed list(const Filter& states, const Filter& types = {}) const;
  // Adds the tombstones to `out`, which may have those of other groups.
  protocol::DeleteGroupsResponse::DeletableGroupResult remove_group(std::string_view group, Effects& out,
                                                                    const GroupClient& client = {}) const;

  // Removes members as if they had left, and at least one if there is any. Their commits fail until they have joined again.
  Effects remove_members(std::string_view group, std::string_view reason, Moment now);

  // ---- what happens by itself
  std::optional<Instant> next_deadline() const;
  // Deals with one deadline that has passed; call it until next_deadline() is in the future.
  Effects expire(Moment now);

  const GroupMap& groups() const { return groups_; }
  const OffsetStore& offsets() const { return offsets_; }
  const OffsetManager& offset_manager() const { return offset_manager_; }
  void set_expiry_paused(bool paused) { offset_manager_.set_expiry_paused(paused); }
  const ClassicKind& classic() const { return classic_; }
  consumer::ConsumerKind& consumers() { return consumers_; }
  streams::StreamsKind& streams_groups() { return streams_; }

 private:
  GroupKind& adopt(std::unique_ptr<GroupKind> kind);
  Status replay_offset(const Result<OffsetRecordView>& record, Offset offset, ProducerId producer);

  GroupMap groups_;
  OffsetStore offsets_;
  OffsetManager offset_manager_;
  std::vector<std::unique_ptr<GroupKind>> kinds_;
  std::map<protocol::GroupRecordType, GroupKind*> kind_by_record_;
  ClassicKind& classic_;
  consumer::ConsumerKind& consumers_;
  streams::StreamsKind& streams_;
  // The group of the last replayed offset. It exists until a record of another type is replayed (GS1).
  std::optional<std::string> ensured_group_;
};

}  // namespace moldau
