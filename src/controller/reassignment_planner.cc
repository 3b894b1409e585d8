#include "controller/reassignment_planner.h"

#include <algorithm>
#include <set>

#include "controller/configs/replica_goals.h"
#include "controller/damage/damage_reports.h"
#include "controller/partition/partition_changes.h"
#include "controller/topic_assignment.h"
#include "metadata/peers.h"

namespace moldau {
namespace {

using protocol::AlterPartitionReassignmentsRequest;
using protocol::AlterPartitionReassignmentsResponse;
using ListRequest = protocol::ListPartitionReassignmentsRequest;
using ListResponse = protocol::ListPartitionReassignmentsResponse;

constexpr size_t kMaxQuotedName = 255;  // longer than any topic's name

// What `a` has and `b` lacks: ascending, placeholders behind the brokers, -1 first.
ReplicaList difference(std::span<const int32_t> a, std::span<const int32_t> b) {
  std::vector<int32_t> only;
  for (int32_t id : a)
    if (std::ranges::find(b, id) == b.end()) only.push_back(id);
  std::ranges::sort(only, {}, [](int32_t id) { return std::pair(id < 0, id < 0 ? -id : id); });
  return ReplicaList(only);
}

ReplicaList all_but(const ReplicaList& ids, std::span<const int32_t> others) {
  return ids.where([&](int32_t id) { return std::ranges::find(others, id) == others.end(); });
}

// Of a reassignment in progress: what it leads to.
size_t replication_factor(const PartitionRegistration& p) {
  return static_cast<size_t>(std::ranges::count_if(
      p.replicas.raw(), [&](int32_t id) { return !p.removing_replicas.contains(BrokerId(id)); }));
}

// The in-sync replicas that stay after a cancellation. Empty unless it removes an in-sync or eligible replica.
ReplicaList relied_on_by_cancellation(const PartitionRegistration& p) {
  const bool removes_copy = std::ranges::any_of(p.adding_replicas.raw(),
                                                [&](int32_t id) { return p.is_clean_member(BrokerId(id)); });
  return removes_copy ? all_but(p.isr, p.adding_replicas.raw()) : ReplicaList{};
}

bool cancellation_lacks_report(const ControllerView& view, const TopicPartition& which,
                               const PartitionRegistration& p) {
  if (!view.damage) return false;
  const ReplicaList staying = relied_on_by_cancellation(p);
  const auto damaged = [&](int32_t id) { return view.damage->is_damaged(which, BrokerId(id)); };
  const auto doubtful = [&](int32_t id) {
    return view.damage->may_be_damaged(view.image, which, BrokerId(id));
  };
  return std::ranges::all_of(staying.raw(), doubtful) && !std::ranges::all_of(staying.raw(), damaged);
}

// Calls visit(which, partition, replicas) for each partition of the request that exists. No replicas: a cancellation.
template <class Visit>
void for_each_requested(const ClusterImage& image, const AlterPartitionReassignmentsRequest& request,
                        const Visit& visit) {
  for (const auto& named : request.topics) {
    const TopicImage* topic = image.topic(named.name);
    if (!topic) continue;
    for (const auto& entry : named.partitions) {
      const PartitionId index(entry.partition_index);
      if (const PartitionRegistration* p = topic->partition(index))
        visit(TopicPartition{topic->id, index}, *p, entry.replicas);
    }
  }
}

class Reassignments {
 public:
  Reassignments(const ControllerView& view, const AlterPartitionReassignmentsRequest& request)
      : view_(view), request_(request), changes_(view, plan_.records, plan_.refused) {}

  Result<Plan<AlterPartitionReassignmentsResponse>> plan() {
    plan_.response.allow_replication_factor_change = request_.allow_replication_factor_change;
    if (!request_.topics.empty())
      plan_.response.error_message = std::nullopt;  // Kafka's is empty then, not null
    for (const AlterPartitionReassignmentsRequest::ReassignableTopic& topic : request_.topics) {
      auto& answers = plan_.response.responses.emplace_back();
      answers.name = topic.name;
      for (const AlterPartitionReassignmentsRequest::ReassignablePartition& partition : topic.partitions) {
        auto& answer = answers.partitions.emplace_back();
        answer.partition_index = partition.partition_index;
        answer.error_message = std::nullopt;
        const Status altered = alter(topic.name, partition);
        if (plan_.records.size() > kMaxRecordsPerPlan) return too_many_records();
        if (altered) continue;
        answer.error_code = static_cast<int16_t>(altered.error().code);
        answer.error_message = plan_.arena.keep(altered.error().message);
      }
    }
    for (const Uuid& id : chosen_factors_) end_replica_goal(plan_.records, view_.image, id);
    return std::move(plan_);
  }

 private:
  Status alter(std::string_view name, const AlterPartitionReassignmentsRequest::ReassignablePartition& wish) {
    const TopicImage* topic = view_.image.topic(name);
    if (!topic)  // the message is repeated for each partition, so the name in it is bounded
      return fail(ErrorCode::kUnknownTopicOrPartition,
                  "Unable to find a topic named " + std::string(name.substr(0, kMaxQuotedName)) + ".");
    const PartitionId index(wish.partition_index);
    const PartitionRegistration* partition =
        topic->partition(index);  // as Kafka: not what an entry before makes of it
    if (!partition)
      return fail(ErrorCode::kUnknownTopicOrPartition,
                  "Unable to find partition " + std::string(name) + ":" + std::to_string(index.value) + ".");
    if (!wish.replicas) return cancel(*topic, index, *partition);
    return begin(*topic, index, *partition, *wish.replicas);
  }

  Status begin(const TopicImage& topic, PartitionId index, const PartitionRegistration& p,
               const std::vector<int32_t>& replicas) {
    TRY(validate_manual_assignment(view_.image, replicas, std::nullopt, p.replicas));
    const size_t factor = replication_factor(p);
    if (!request_.allow_replication_factor_change && replicas.size() != factor)
      return fail(ErrorCode::kInvalidReplicationFactor, "The replication factor is changed from " +
                                                            std::to_string(factor) + " to " +
                                                            std::to_string(replicas.size()));
    const ReplicaList removing = difference(p.replicas.raw(), replicas);
    std::vector<int32_t> all = replicas;
    all.insert(all.end(), removing.raw().begin(), removing.raw().end());
    PartitionTarget target = changes_.target(topic, index, p);
    // Where nothing is added or removed, what an earlier reassignment noted stays, as in Kafka, so that a
    // cancellation takes it back too; but nobody of the target is removed.
    const ReplicaList adding = difference(replicas, p.replicas.raw());
    target.assignment = ReplicaAssignment{
        ReplicaList(all), removing.empty() ? all_but(p.removing_replicas, replicas) : removing,
        adding.empty() ? p.adding_replicas : with_unfinished(adding, p)};
    TRY(apply(topic, target));
    if (replicas.size() != factor) chosen_factors_.insert(topic.id);
    return {};
  }

  // A replica stays listed until it is in sync: that tells its broker to distrust a log from an earlier assignment.
  ReplicaList with_unfinished(const ReplicaList& adding, const PartitionRegistration& p) const {
    std::vector<int32_t> all = adding.to_vector();
    for (const int32_t id : p.adding_replicas.raw())
      if (!p.is_member(BrokerId(id)) && runs_moldau(view_.image, BrokerId(id))) all.push_back(id);
    std::ranges::sort(all);
    return ReplicaList(all);
  }

  Status cancel(const TopicImage& topic, PartitionId index, const PartitionRegistration& p) {
    if (!p.is_reassigning())
      return fail(ErrorCode::kNoReassignmentInProgress, "No partition reassignment is in progress.");
    PartitionTarget target = changes_.target_by_config(topic, index, p);
    std::vector<int32_t> replicas = p.replicas.to_vector(), isr = p.isr.to_vector();
    const auto added = [&](int32_t id) { return p.adding_replicas.contains(BrokerId(id)); };
    std::erase_if(replicas, added);
    std::erase_if(isr, added);
    if (replicas.empty())
      return fail(ErrorCode::kInvalidReplicaAssignment,
                  "Invalid replica assignment: addingReplicas contains all replicas.");
    if (isr.size() < std::min({target.quorum_size, replicas.size(), p.isr.size()}) &&
        target.election != Election::kUnclean)
      return fail(ErrorCode::kInvalidReplicaAssignment,
                  "Unable to revert partition assignment for " + topic.name + ":" +
                      std::to_string(index.value) +
                      " because fewer replicas than quorum.required.acks would be in sync.");
    const auto damaged = [&](int32_t id) { return target.damaged(BrokerId(id)); };
    if (!relied_on_by_cancellation(p).empty() && std::ranges::all_of(isr, damaged))
      return fail(ErrorCode::kInvalidReplicaAssignment,
                  "Unable to revert partition assignment for " + topic.name + ":" +
                      std::to_string(index.value) +
                      " until the damaged records of its original replicas are repaired or skipped.");
    if (cancellation_lacks_report(view_, target.which, p))
      return fail(ErrorCode::kRequestTimedOut,
                  "Unable to revert partition assignment for " + topic.name + ":" +
                      std::to_string(index.value) +
                      " because its original in-sync replicas have sent no heartbeat since the request, "
                      "or have a stalled disk. Check their brokers, and try again.");
    if (isr.empty() && p.slack == 0) {  // none of the former replicas is in sync
      if (target.election != Election::kUnclean)
        return fail(ErrorCode::kInvalidReplicaAssignment,
                    "Unable to revert partition assignment for " + topic.name + ":" +
                        std::to_string(index.value) +
                        " because it would require an unclean leader election.");
      if (replicas.size() == 1 || !target.compares_logs()) isr.push_back(replicas.front());
    }
    target.isr = ReplicaList(isr);
    target.assignment = ReplicaAssignment{ReplicaList(replicas), {}, {}};
    return apply(topic, target);
  }

  Status apply(const TopicImage& topic, const PartitionTarget& target) {
    if (changes_.apply(topic, target) != PartitionChanges::Outcome::kRefused) return {};
    return fail(ErrorCode::kUnknownServerError, plan_.refused.back());
  }

  const ControllerView& view_;
  const AlterPartitionReassignmentsRequest& request_;
  Plan<AlterPartitionReassignmentsResponse> plan_;
  PartitionChanges changes_;
  std::set<Uuid> chosen_factors_;  // the topics whose factor the request changes
};

void list_topic(const TopicImage& topic, const std::vector<int32_t>* indexes, Plan<ListResponse>& plan) {
  ListResponse::OngoingTopicReassignment ongoing;
  const auto add = [&](PartitionId index, const PartitionRegistration& p) {
    if (!p.is_reassigning()) return;
    ongoing.partitions.push_back({.partition_index = index.value,
                                  .replicas = p.replicas.to_vector(),
                                  .adding_replicas = p.adding_replicas.to_vector(),
                                  .removing_replicas = p.removing_replicas.to_vector()});
  };
  if (!indexes) topic.partitions.for_each(add);
  if (indexes)
    for (int32_t index : *indexes)
      if (const PartitionRegistration* p = topic.partition(PartitionId(index))) add(PartitionId(index), *p);
  if (ongoing.partitions.empty()) return;
  ongoing.name = plan.arena.keep(topic.name);
  plan.response.topics.push_back(std::move(ongoing));
}

}  // namespace

Result<Plan<AlterPartitionReassignmentsResponse>> plan_reassignments(
    const ControllerView& view, const AlterPartitionReassignmentsRequest& request) {
  return Reassignments(view, request).plan();
}

std::set<BrokerId> brokers_relied_on(const ClusterImage& image,
                                     const AlterPartitionReassignmentsRequest& request) {
  std::set<BrokerId> brokers;
  for_each_requested(
      image, request, [&](const TopicPartition&, const PartitionRegistration& p, const auto& replicas) {
        if (replicas && all_but(p.replicas, *replicas).empty()) return;
        for (const int32_t id : replicas ? *replicas : relied_on_by_cancellation(p).to_vector())
          if (p.replicas.contains(BrokerId(id))) brokers.emplace(id);
      });
  return brokers;
}

bool is_ahead_of_reports(const ControllerView& view, const AlterPartitionReassignmentsRequest& request) {
  bool ahead = false;
  for_each_requested(view.image, request,
                     [&](const TopicPartition& which, const PartitionRegistration& p, const auto& replicas) {
                       ahead = ahead || (!replicas && cancellation_lacks_report(view, which, p));
                     });
  return ahead;
}

OwnPlan plan_reassignment_completions(const ControllerView& view,
                                      std::span<const TopicPartition> reassigning) {
  OwnPlan pass;
  pass.atomic = false;
  PartitionChanges changes(view, pass.records, pass.refused);
  for (const TopicPartition& which : reassigning) {
    const PartitionRegistration* p = view.image.partition(which);
    if (!p || !p->has_leader()) continue;  // its election completes it
    const TopicImage& topic = *view.image.topic(which.topic_id);
    const PartitionTarget target = changes.target(topic, which.partition, *p);
    const auto record = change_partition(target, view.image.metadata_version());
    if (record && (record->adding_replicas || record->removing_replicas)) changes.apply(topic, target);
  }
  return pass;
}

Plan<ListResponse> list_reassignments(const ClusterImage& image, const ListRequest& request) {
  Plan<ListResponse> plan;
  plan.response.error_message = std::nullopt;
  if (!request.topics) {
    image.topic_ids().for_each(
        [&](const std::string&, const Uuid& id) { list_topic(*image.topic(id), nullptr, plan); });
    return plan;
  }
  for (const auto& topic : *request.topics)
    if (const TopicImage* found = image.topic(topic.name)) list_topic(*found, &topic.partition_indexes, plan);
  return plan;
}

}  // namespace moldau
