#include "controller/election_planner.h"

#include <algorithm>

#include "base/assert.h"
#include "base/simulation_hooks.h"
#include "controller/configs/topic_configs.h"
#include "controller/election/election_from_logs.h"
#include "controller/election/election_reports.h"

namespace moldau {
namespace {

using protocol::ElectLeadersRequest;
using protocol::ElectLeadersResponse;
using Outcome = PartitionChanges::Outcome;

enum class Kind : int8_t { kPreferred = 0, kUnclean = 1 };

std::unexpected<Error> not_available(Kind kind) {
  if (kind == Kind::kPreferred)
    return fail(ErrorCode::kPreferredLeaderNotAvailable, "The preferred leader was not available.");
  return fail(ErrorCode::kEligibleLeadersNotAvailable, "Eligible topic partition leaders are not available.");
}

Status elect_one(const ControllerView& view, PartitionChanges& changes, Kind kind, const TopicImage& topic,
                 PartitionId index, Instant now) {
  const PartitionRegistration* partition = changes.find(topic, index);
  if (!partition)
    return fail(ErrorCode::kUnknownTopicOrPartition,
                "No such partition as " + topic.name + "-" + std::to_string(index.value));
  if (kind == Kind::kUnclean && partition->has_leader() && !partition->in_conflict.empty()) {
    overrule_conflicts(changes, topic, index);
    return {};
  }
  if (kind == Kind::kPreferred ? partition->leader == partition->replicas[0] : partition->has_leader())
    return fail(ErrorCode::kElectionNotNeeded, "Leader election not needed for topic partition.");
  if (kind == Kind::kUnclean)
    return elect_from_logs(view, changes, topic, index, true, now) ? Status() : not_available(kind);
  if (partition->hand_over) return {};  // it is under way
  PartitionTarget target = changes.target(topic, index, *partition);
  if (partition->has_leader() && target.avoided()(partition->replicas[0])) return not_available(kind);
  target.election = Election::kPreferred;
  if (changes.apply(topic, target) != Outcome::kChanged) return not_available(kind);
  return {};
}

class Elections {
 public:
  Elections(const ControllerView& view, const ElectLeadersRequest& request, Instant now)
      : view_(view),
        now_(now),
        request_(request),
        kind_(static_cast<Kind>(request.election_type)),
        changes_(view, plan_.records, plan_.refused) {
    plan_.atomic = false;
  }

  Result<Plan<ElectLeadersResponse>> plan() {
    if (request_.topic_partitions)
      for (const auto& topic : *request_.topic_partitions) named(topic.topic, topic.partitions);
    else
      all();
    if (changes_.changed() > kMaxRecordsPerPlan) return too_many_records();
    return std::move(plan_);
  }

 private:
  void named(std::string_view name, const std::vector<int32_t>& partitions) {
    begin(name);
    const TopicImage* topic = view_.image.topic(name);
    for (int32_t index : partitions)
      answer(index, topic
                        ? elect_one(view_, changes_, kind_, *topic, PartitionId(index), now_)
                        : fail(ErrorCode::kUnknownTopicOrPartition, "No such topic as " + std::string(name)));
  }

  void all() {
    view_.image.topic_ids().for_each([&](const std::string& name, const Uuid& id) {
      const TopicImage& topic = *view_.image.topic(id);
      begin(plan_.arena.keep(name));
      topic.partitions.for_each([&](PartitionId index, const PartitionRegistration&) {
        if (changes_.changed() > kMaxRecordsPerPlan) return;
        const Status elected = elect_one(view_, changes_, kind_, topic, index, now_);
        if (elected || elected.error().code != ErrorCode::kElectionNotNeeded) answer(index.value, elected);
      });
    });
  }

  void begin(std::string_view topic) { plan_.response.replica_election_results.emplace_back().topic = topic; }

  void answer(int32_t index, const Status& elected) {
    auto& result = plan_.response.replica_election_results.back().partition_result.emplace_back();
    result.partition_id = index;
    result.error_message = std::nullopt;
    if (elected) return;
    result.error_code = static_cast<int16_t>(elected.error().code);
    result.error_message = plan_.arena.keep(elected.error().message);
  }

  const ControllerView& view_;
  const Instant now_;
  const ElectLeadersRequest& request_;
  const Kind kind_;
  Plan<ElectLeadersResponse> plan_;
  PartitionChanges changes_;
};

}  // namespace

size_t elections_per_pass() {
  return internal_limit("elections per pass", kMaxElectionsPerPass);
}

Result<Plan<ElectLeadersResponse>> plan_elect_leaders(const ControllerView& view,
                                                      const ElectLeadersRequest& request, Instant now) {
  if (request.election_type != 0 && request.election_type != 1)
    return fail(ErrorCode::kInvalidRequest, "Unknown election type " + std::to_string(request.election_type));
  return Elections(view, request, now).plan();
}

bool is_ahead_of_reports(const ControllerView& view, const ElectLeadersRequest& request) {
  if (static_cast<Kind>(request.election_type) != Kind::kUnclean) return false;
  const auto lacks_report = [&](const TopicPartition& which) {
    const PartitionRegistration* p = view.image.partition(which);
    return p && !p->has_leader() &&
           std::ranges::any_of(collect_reports(view, which, *p).replicas, &ReplicaReport::is_report_due);
  };
  if (!request.topic_partitions) return std::ranges::any_of(view.index.leaderless(), lacks_report);
  return std::ranges::any_of(*request.topic_partitions, [&](const auto& named) {
    const TopicImage* topic = view.image.topic(named.topic);
    return topic && std::ranges::any_of(named.partitions, [&](int32_t index) {
             return lacks_report({topic->id, PartitionId(index)});
           });
  });
}

OwnPlan plan_preferred_elections(const ControllerView& view, const PreferredReplicas& ready, Instant now) {
  OwnPlan pass;
  pass.atomic = false;
  PartitionChanges changes(view, pass.records, pass.refused);
  ready.each_since(now - view.options.preferred_leader_hold, [&](const TopicPartition& which) {
    const TopicImage* topic = view.image.topic(which.topic_id);
    ASSERT(topic, "what is ready is a function of the image");
    (void)elect_one(view, changes, Kind::kPreferred, *topic, which.partition, now);
    pass.more = pass.records.size() >= elections_per_pass();
    return !pass.more;
  });
  return pass;
}

OwnPlan plan_log_end_elections(const ControllerView& view, std::span<const TopicPartition> due, Instant now) {
  OwnPlan pass;
  pass.atomic = false;
  PartitionChanges changes(view, pass.records, pass.refused);
  for (const TopicPartition& which : due) {
    const PartitionRegistration* partition = view.image.partition(which);
    if (!partition) continue;
    const TopicImage& topic = *view.image.topic(which.topic_id);
    if (partition->has_leader())
      depose_on_conflict(view, changes, topic, which.partition);
    else
      elect_from_logs(view, changes, topic, which.partition, false, now);
  }
  return pass;
}

OwnPlan plan_unclean_elections(const ControllerView& view) {
  OwnPlan pass;
  pass.atomic = false;
  PartitionChanges changes(view, pass.records, pass.refused);
  for (const TopicPartition& which : view.index.leaderless()) {
    const TopicImage& topic = *view.image.topic(which.topic_id);
    const PartitionRegistration& partition = *topic.partition(which.partition);
    PartitionTarget target = changes.target_by_config(topic, which.partition, partition);
    if (target.election != Election::kUnclean) continue;
    changes.apply(topic, target);
    pass.more = pass.records.size() >= elections_per_pass();
    if (pass.more) return pass;
  }
  for (const TopicPartition& which : view.index.with_conflicts()) {
    const TopicImage& topic = *view.image.topic(which.topic_id);
    if (!topic.partition(which.partition)->has_leader() ||
        !unclean_election_enabled(view.image, topic.name, view.options))
      continue;
    overrule_conflicts(changes, topic, which.partition);
    pass.more = pass.records.size() >= elections_per_pass();
    if (pass.more) break;
  }
  return pass;
}

}  // namespace moldau
