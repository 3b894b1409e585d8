// ConsumerKind: the requests and records of one shard's consumer groups (KIP-848). It turns the plans of this folder into effects,
// and converts groups from and to the classic kind.
#pragma once
#include "coordinator/group/classic/classic_kind.h"
#include "coordinator/group/consumer/consumer_heartbeat.h"
#include "protocol/messages/consumer_group_describe.h"

namespace moldau::consumer {

using DescribedGroup = protocol::ConsumerGroupDescribeResponse::DescribedGroup;

class ConsumerKind final : public GroupKind {
 public:
  ConsumerKind(GroupMap& groups, ClassicKind& classic, const Options& options);

  std::vector<protocol::GroupRecordType> record_types() const override { return consumer::record_types(); }
  Status replay(protocol::GroupRecordType type, Bytes key, std::optional<Bytes> value) override {
    return replay_record(groups_, type, key, value);
  }
  void loaded(Moment now, Effects& out) override;
  std::optional<Instant> next_deadline() const override { return consumers_.next_deadline(); }
  Effects expire(Moment now) override;
  void on_image(const std::shared_ptr<const ClusterImage>& image, const ClusterDelta& delta) override {
    consumers_.cluster().update(image, delta);
  }

  // The request has passed check_heartbeat().
  Result<Outcome<HeartbeatResponse>> heartbeat(const HeartbeatRequest& request, const GroupClient& client,
                                               const Uuid& fresh, Moment now);
  DescribedGroup describe(std::string_view group_id, Arena& arena) const;

  // The requests of classic members.
  Effects join(const ConsumerGroup& group, const protocol::JoinGroupRequest& request,
               const GroupClient& client, CallId call, const Uuid& fresh, Moment now);
  Effects sync(const ConsumerGroup& group, const protocol::SyncGroupRequest& request, CallId call,
               Moment now);
  ErrorCode heartbeat(const ConsumerGroup& group, const protocol::HeartbeatRequest& request, Moment now);
  Outcome<protocol::LeaveGroupResponse> leave(const ConsumerGroup& group,
                                              const protocol::LeaveGroupRequest& request, Moment now);

 private:
  void remove(const Departure& departure, Moment now, Effects& out);
  void remove_without_downgrade(const Departure& departure, Effects& out);
  Effects downgraded(std::string_view group_id, std::string_view rebalance_cause, Moment now);

  GroupMap& groups_;
  ClassicKind& classic_;
  ConsumerGroups consumers_;
};

}  // namespace moldau::consumer
