// StreamsMembership: a member of a streams group (KIP-1071). It takes a few heartbeats to revoke a task. Subtopology n reads topic n
// of the GroupContext, so its active tasks are also the partitions for which it commits.
#pragma once
#include "protocol/messages/streams_group_heartbeat.h"
#include "sim/groups/membership.h"
#include "sim/history/task_ledger.h"

namespace moldau::sim {

// What the members of the streams group have in common.
struct StreamsApplication {
  GroupContext group;
  protocol::StreamsGroupHeartbeatRequest::Topology topology = {};
  TaskLedger tasks = {};
};

// Of a heartbeat's response or a description.
template <class TaskIdsList>
std::set<AssignedTask> assigned_tasks(const TaskIdsList& active, const TaskIdsList& standby) {
  std::set<AssignedTask> tasks;
  for (const TaskIdsList* list : {&active, &standby})
    for (const auto& ids : *list)
      for (const int32_t partition : ids.partitions)
        tasks.insert({std::stoi(std::string(ids.subtopology_id)), partition, list == &active});
  return tasks;
}

class StreamsMembership final : public Membership {
 public:
  StreamsMembership(StreamsApplication& application, RoutingClient& client, MemberClaim identity,
                    std::string process);

  void poll(const Done& done) override;
  void leave(const Done& done) override;
  const MemberClaim& claim() const override { return claim_; }
  const GroupTopicSet& subscription() const override { return subscription_; }
  bool is_reconciled() const override { return claim_.epoch > 0 && !sends_tasks_ && !revoking_; }

 private:
  using Request = protocol::StreamsGroupHeartbeatRequest;
  using Response = protocol::StreamsGroupHeartbeatResponse;

  Request heartbeat(int32_t epoch) const;
  void report_held_tasks();
  void on_error(ErrorCode error);
  void reconcile();

  StreamsApplication& application_;
  GroupContext& group_;
  RoutingClient& client_;
  MemberClaim claim_;
  const std::string process_;
  const int16_t version_;
  const GroupTopicSet subscription_{0, 1};
  std::set<AssignedTask> assigned_;       // by the last response that had tasks
  std::map<AssignedTask, size_t> owned_;  // with their numbers in the TaskLedger
  bool sends_tasks_ = true;
  bool revoking_ = false;
  bool heartbeat_may_arrive_late_ = false;
};

}  // namespace moldau::sim
