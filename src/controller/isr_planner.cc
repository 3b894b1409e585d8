#include "controller/isr_planner.h"

#include <algorithm>

#include "base/planted_bug.h"
#include "controller/broker_planner.h"
#include "controller/partition/partition_changes.h"
#include "controller/partition/unfit_replicas.h"

namespace moldau {
namespace {

using protocol::AlterPartitionRequest;
using protocol::AlterPartitionResponse;

struct Member {
  BrokerId id;
  BrokerEpoch epoch;  // -1: of any incarnation
};

std::vector<Member> members_of(const AlterPartitionRequest::PartitionData& wish, int16_t version) {
  std::vector<Member> members;
  if (version < 3)
    for (int32_t id : wish.new_isr) members.push_back({BrokerId(id), BrokerEpoch(-1)});
  else
    for (const auto& m : wish.new_isr_with_epochs)
      members.push_back({BrokerId(m.broker_id), BrokerEpoch(m.broker_epoch)});
  return members;
}

ReplicaList ids_of(const std::vector<Member>& members) {
  std::vector<int32_t> ids;
  for (const Member& m : members) ids.push_back(m.id.value);
  return ReplicaList(ids);
}

bool is_part_of(const std::vector<Member>& members, const ReplicaList& replicas) {
  for (size_t i = 0; i < members.size(); ++i) {
    const BrokerId id = members[i].id;
    if (id.value < 0 || !replicas.contains(id)) return false;
    for (size_t j = 0; j < i; ++j)
      if (members[j].id == id) return false;
  }
  return true;
}

// A leader may propose a replica on the strength of a fetch that was sent before its log directory failed.
bool is_eligible(const ControllerView& view, const PartitionRegistration& p, const Member& member) {
  const BrokerRegistration* broker = view.image.broker(member.id);
  return broker && broker->is_active() && !view.sessions.is_leaving(member.id) &&
         (p.isr.contains(member.id) || broker->has_online_dir(p.directory_of(member.id))) &&
         (member.epoch.value == -1 || member.epoch == broker->epoch ||
          is_planted(PlantedBug::kAcceptStaleBrokerEpoch));
}

// The epochs, and who asks.
ErrorCode check_standing(const PartitionRegistration& p, BrokerId sender,
                         const AlterPartitionRequest::PartitionData& wish) {
  if (wish.leader_epoch > p.leader_epoch.value) return ErrorCode::kNotController;
  if (wish.partition_epoch > p.partition_epoch.value) return ErrorCode::kNotController;
  if (wish.leader_epoch < p.leader_epoch.value) return ErrorCode::kFencedLeaderEpoch;
  if (sender != p.leader) return ErrorCode::kInvalidRequest;
  if (wish.partition_epoch < p.partition_epoch.value && !is_planted(PlantedBug::kAcceptStalePartitionEpoch))
    return ErrorCode::kInvalidUpdateVersion;
  return ErrorCode::kNone;
}

ErrorCode check_isr(const ControllerView& view, const PartitionRegistration& p,
                    const std::vector<Member>& members, int8_t recovery_state) {
  if (!is_part_of(members, p.replicas)) return ErrorCode::kInvalidRequest;
  if (std::ranges::find(members, p.leader, &Member::id) == members.end()) return ErrorCode::kInvalidRequest;
  if (recovery_state != 0 && recovery_state != 1) return ErrorCode::kInvalidRequest;
  if (recovery_state == 1 && (members.size() > 1 || p.recovery_state == LeaderRecoveryState::kRecovered))
    return ErrorCode::kInvalidRequest;
  if (!std::ranges::all_of(members, [&](const Member& m) { return is_eligible(view, p, m); }))
    return ErrorCode::kIneligibleReplica;
  return ErrorCode::kNone;
}

// OPERATION_NOT_ATTEMPTED makes the leader propose again, with the configuration that it will have by then.
ErrorCode check_slack(const ControllerView& view, const PartitionTarget& target, int8_t slack) {
  const PartitionRegistration& p = target.partition;
  const auto isr = target.isr->raw();
  if (slack < kNoSlackChange) return ErrorCode::kInvalidRequest;
  if (slack == kNoSlackChange) {
    const bool only_removes =
        std::ranges::all_of(isr, [&](int32_t id) { return p.isr.contains(BrokerId(id)); });
    return p.slack == 0 || only_removes ? ErrorCode::kNone : ErrorCode::kOperationNotAttempted;
  }
  if (view.image.feature_level(kQuorumAcksFeature) == 0) return ErrorCode::kOperationNotAttempted;
  if (slack == 0) return ErrorCode::kNone;
  const size_t k = std::min(target.quorum_size, p.replicas.size());
  const bool adds =
      std::ranges::any_of(isr, [&](int32_t id) { return p.adding_replicas.contains(BrokerId(id)); });
  const bool fits = k > 0 && k + static_cast<size_t>(slack) <= isr.size();
  return fits && !adds ? ErrorCode::kNone : ErrorCode::kOperationNotAttempted;
}

class Alterations {
 public:
  Alterations(const ControllerView& view, const AlterPartitionRequest& request, int16_t version)
      : view_(view), request_(request), version_(version), changes_(view, plan_.records, plan_.refused) {
    plan_.atomic = false;
  }

  Plan<AlterPartitionResponse> plan() {
    for (const AlterPartitionRequest::TopicData& wishes : request_.topics) {
      auto& answers = plan_.response.topics.emplace_back();
      answers.topic_id = wishes.topic_id;
      const TopicImage* topic = view_.image.topic(wishes.topic_id);
      for (const AlterPartitionRequest::PartitionData& wish : wishes.partitions) {
        auto& answer = answers.partitions.emplace_back();
        answer.partition_index = wish.partition_index;
        const ErrorCode error = topic ? alter(*topic, wish, answer) : ErrorCode::kUnknownTopicId;
        answer.error_code = static_cast<int16_t>(error);
      }
    }
    return std::move(plan_);
  }

 private:
  ErrorCode alter(const TopicImage& topic, const AlterPartitionRequest::PartitionData& wish,
                  AlterPartitionResponse::PartitionData& answer) {
    const PartitionId index(wish.partition_index);
    const BrokerId sender(request_.broker_id);
    const PartitionRegistration* p = changes_.find(topic, index);
    if (!p) return ErrorCode::kUnknownTopicOrPartition;
    if (const ErrorCode e = check_standing(*p, sender, wish); e != ErrorCode::kNone) return e;
    std::vector<Member> members = members_of(wish, version_);
    if (is_planted(PlantedBug::kSlackIgnoresBrokerEpoch) && wish.slack != kNoSlackChange)
      for (Member& member : members) member.epoch = BrokerEpoch(-1);
    if (const ErrorCode e = check_isr(view_, *p, members, wish.leader_recovery_state); e != ErrorCode::kNone)
      return e;
    if (std::ranges::any_of(members, [&](const Member& m) {
          return !p->isr.contains(m.id) && is_left_out(view_, topic, index, *p, m.id);
        }))
      return ErrorCode::kIneligibleReplica;
    PartitionTarget target = changes_.target_by_config(topic, index, *p);
    target.isr = ids_of(members);
    if (const ErrorCode e = check_slack(view_, target, wish.slack); e != ErrorCode::kNone) return e;
    if (wish.slack != kNoSlackChange) target.slack = wish.slack;
    target.recovery_state = static_cast<LeaderRecoveryState>(wish.leader_recovery_state);
    if (changes_.apply(topic, target) == PartitionChanges::Outcome::kRefused)
      return ErrorCode::kUnknownServerError;
    const PartitionRegistration& after = *changes_.find(topic, index);
    // The completion of a reassignment may move the leadership: the sender has to look again.
    if (after.leader != sender) return ErrorCode::kNewLeaderElected;
    answer.leader_id = after.leader.value;
    answer.leader_epoch = after.leader_epoch.value;
    answer.isr = after.isr.to_vector();
    answer.leader_recovery_state = static_cast<int8_t>(after.recovery_state);
    answer.partition_epoch = after.partition_epoch.value;
    return ErrorCode::kNone;
  }

  const ControllerView& view_;
  const AlterPartitionRequest& request_;
  const int16_t version_;
  Plan<AlterPartitionResponse> plan_;
  PartitionChanges changes_;
};

}  // namespace

Result<Plan<AlterPartitionResponse>> plan_alter_partition(const ControllerView& view,
                                                          const AlterPartitionRequest& request,
                                                          int16_t version) {
  if (!is_planted(PlantedBug::kAcceptStaleBrokerEpoch))
    TRY(check_broker_epoch(view.image, BrokerId(request.broker_id), BrokerEpoch(request.broker_epoch)));
  return Alterations(view, request, version).plan();
}

}  // namespace moldau
