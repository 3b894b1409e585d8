// ShareKind: the members of one shard's share groups (KIP-932). Epochs and targets work as in consumer groups, but a member takes
// its target at once, because partitions are not exclusive.
#pragma once
#include "coordinator/group/common/group_kind.h"
#include "coordinator/group/membership/topic_hashes.h"
#include "coordinator/group/share/state_planner.h"
#include "protocol/messages/share_group_describe.h"
#include "protocol/messages/share_group_heartbeat.h"

namespace moldau::share_group {

using HeartbeatRequest = protocol::ShareGroupHeartbeatRequest;
using HeartbeatResponse = protocol::ShareGroupHeartbeatResponse;
using DescribeResponse = protocol::ShareGroupDescribeResponse;

// The checks that need no group.
Status check_heartbeat(const HeartbeatRequest& request);

class ShareKind final : public GroupKind {
 public:
  ShareKind(GroupMap& groups, const Options& options)
      : groups_(groups), options_(options), states_(groups, image_, options) {}

  std::vector<protocol::GroupRecordType> record_types() const override { return share_group::record_types(); }
  Status replay(protocol::GroupRecordType type, Bytes key, std::optional<Bytes> value) override {
    return replay_record(groups_, type, key, value);
  }
  void on_image(const std::shared_ptr<const ClusterImage>& image, const ClusterDelta& delta) override;
  void loaded(Moment now, Effects& out) override;
  std::optional<Instant> next_deadline() const override { return sessions_.next(); }
  Effects expire(Moment now) override;

  // The request has passed check_heartbeat().
  Result<Outcome<HeartbeatResponse>> heartbeat(const HeartbeatRequest& request, const GroupClient& client,
                                               Moment now);
  DescribeResponse::DescribedGroup describe(std::string_view group_id, Arena& arena) const;
  // It has deadlines of its own.
  StatePlanner& states() { return states_; }

 private:
  Status check_member(const ShareGroup& group, const HeartbeatRequest& request) const;
  void follow_topics(Draft& draft, std::string cause);
  void remove(Draft& draft, std::string_view member_id, std::string_view action);
  void extend_session(const std::string& group, std::string_view member_id, Instant now);

  GroupMap& groups_;
  const Options options_;
  std::shared_ptr<const ClusterImage> image_ = std::make_shared<const ClusterImage>();
  uint64_t topics_version_ = 1;  // increases when any topic changes
  TopicHashes hashes_;
  DeadlineQueue<std::pair<std::string, std::string>> sessions_;  // by group and member
  StatePlanner states_;
};

}  // namespace moldau::share_group
