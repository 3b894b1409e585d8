// HostedGroups: a GroupShard as a shard of the coordinator runtime. It performs the shard's effects (effects.h), and keeps the
// JoinGroup and SyncGroup requests that wait for a later operation.
// Owner: the partition's lane.
#pragma once
#include <absl/container/btree_map.h>

#include <algorithm>

#include "coordinator/group/driver/share_state_changes.h"
#include "coordinator/group/group_sample.h"
#include "coordinator/group/group_shard.h"
#include "coordinator/group/member_users.h"
#include "coordinator/group/rebalance_history.h"
#include "coordinator/group/share/share_kind.h"
#include "coordinator/runtime/shard.h"
#include "io/logger.h"
#include "ports/kept_any.h"
#include "ports/self_contained.h"

namespace moldau {

template <protocol::Message Response>
ports::KeptAny kept_response(Response response) {
  return ports::to_any(ports::self_contained(std::move(response)));
}

class HostedGroups final : public Shard {
 public:
  using Callback = ShardReply<ports::KeptAny>;

  static constexpr size_t kMaxRebalanceBytes = 16 << 20;  // of all shards together

  struct ShareParts {
    const share_group::Options& options;
    io::Lane& lane;  // of the shard
    ports::ShareStatePort& state;
  };

  struct Joiner {
    std::string group, principal;
  };

  HostedGroups(ShardIdentity identity, const GroupOptions& options, const ShareParts& share,
               io::Logger& logger)
      : identity_(std::move(identity)),
        logger_(logger),
        shard_(options),
        shares_(shard_.add_kind<share_group::ShareKind>(share.options)),
        share_changes_({share.lane, logger, share.state, shares_.states(),
                        std::bind_front(&HostedGroups::perform, this)}),
        rebalances_(kMaxRebalanceBytes / static_cast<size_t>(std::max(identity_.partitions, 1))) {}

  GroupShard& shard() { return shard_; }
  share_group::ShareKind& shares() { return shares_; }
  MemberUsers& users() { return users_; }
  ShareStateChanges& share_changes() { return share_changes_; }
  // Fails with the code for the client if the records could not be appended.
  Status perform(ShardOperation& operation, Effects effects);
  // Keeps a callback until an effect has the reply for the returned id.
  CallId park_join(Callback reply, Joiner joiner) {
    joiners_.emplace(++last_call_, std::move(joiner));
    return joins_.emplace(last_call_, std::move(reply)).first->first;
  }
  CallId park_sync(Callback reply) { return syncs_.emplace(++last_call_, std::move(reply)).first->first; }
  // The topics of the last change that deleted any, sorted. Request handlers learn of a deletion later than the shard.
  const std::vector<Uuid>& deleted_topics() const { return deleted_topics_; }
  // Before a commit. Such a late one is stored if its topic can be undeleted, and then set aside.
  void note_commit(const protocol::OffsetCommitRequest& request);
  GroupSamples sample(std::string_view from, size_t max_items) const;
  // For a group of either kind. The result has only its id, and its rebalances or GROUP_ID_NOT_FOUND.
  protocol::DescribeGroupsResponse::DescribedGroup describe_rebalances(std::string_view group,
                                                                       Arena& arena) const;
  // Likewise, with the users of its members.
  protocol::DescribeGroupsResponse::DescribedGroup describe_users(std::string_view group, Arena& arena) const;

  Status replay(Bytes key, std::optional<Bytes> value, Offset offset, ProducerId producer) override {
    return shard_.replay(key, value, offset, producer);
  }
  void replay_end_transaction(ProducerId producer, bool committed) override {
    shard_.replay_end_transaction(producer, committed);
    is_move_due_ |= awaits_transactions_;
  }
  void on_loaded(ShardOperation& operation, const ImageChange& change) override;
  void on_image(ShardOperation& operation, const ImageChange& change) override;
  std::optional<Instant> next_deadline() const override;
  void on_deadline(ShardOperation& operation) override;
  void on_unloaded() override;

 private:
  void note_event(GroupEvent& event, bool took_effect, WallMs now);
  void remove_unknown_topics(ShardOperation& operation, const ClusterImage& image);
  bool note_deleted_topics(const ClusterDelta& delta);
  void move_offsets(ShardOperation& operation, const ClusterDelta* delta);
  void remove_members(ShardOperation& operation, const std::string& group, std::string_view topic);
  void remove_offsets(ShardOperation& operation, const IsTopicDeleted& is_deleted);
  void rewind_offsets(ShardOperation& operation, const ClusterImage& image);
  void correct_offsets(ShardOperation& operation, const std::function<Effects()>& plan);

  const ShardIdentity identity_;
  io::Logger& logger_;
  GroupShard shard_;
  share_group::ShareKind& shares_;
  ShareStateChanges share_changes_;
  RebalanceHistory rebalances_;
  MemberUsers users_;
  std::shared_ptr<const ClusterImage> image_;
  std::vector<Uuid> deleted_topics_;
  bool awaits_transactions_ = false, is_move_due_ = false;  // see KeptOffsetsPlan
  CallId last_call_ = 0;
  absl::btree_map<CallId, Callback> joins_;  // ordered, so that a simulator seed replays
  absl::btree_map<CallId, Callback> syncs_;
  absl::btree_map<CallId, Joiner> joiners_;  // of joins_
};

}  // namespace moldau
