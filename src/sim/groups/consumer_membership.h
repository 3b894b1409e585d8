// ConsumerMembership: a member of the consumer protocol (KIP-848). It subscribes by names or by a regular expression, may ask for an
// assignor, and takes a few heartbeats to revoke a partition.
#pragma once
#include "protocol/messages/consumer_group_heartbeat.h"
#include "sim/groups/membership.h"

namespace moldau::sim {

class ConsumerMembership final : public Membership {
 public:
  ConsumerMembership(GroupContext& group, RoutingClient& client, std::string id,
                     std::optional<std::string> instance_id);

  void poll(const Done& done) override;
  void leave(const Done& done) override;
  const MemberClaim& claim() const override { return claim_; }
  const GroupTopicSet& subscription() const override { return subscription_; }
  bool is_reconciled() const override {
    return claim_.epoch > 0 && !sends_all_ && !sends_owned_ && !revoking_;
  }

 private:
  using Request = protocol::ConsumerGroupHeartbeatRequest;
  using Response = protocol::ConsumerGroupHeartbeatResponse;

  void subscribe();
  void reconcile();
  Request identified_request(int32_t epoch) const;
  Request heartbeat() const;
  void on_error(ErrorCode error);

  GroupContext& group_;
  RoutingClient& client_;
  MemberClaim claim_;
  GroupTopicSet subscription_;
  bool by_regex_ = false;
  std::optional<std::string_view> assignor_;
  std::vector<Response::TopicPartitions> assigned_;  // by the last response that had an assignment
  bool sends_all_ = true;                            // fields in the next heartbeat
  bool sends_owned_ = false;
  bool revoking_ = false;
  bool join_may_arrive_late_ = false;
};

}  // namespace moldau::sim
