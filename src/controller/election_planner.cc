#include "controller/election_planner.h"

#include <algorithm>

#include "base/assert.h"
#include "base/simulation_hooks.h"
#include "controller/election/log_end_election.h"
#include "controller/election/unclean_recovery.h"
#include "controller/state/log_end_reports.h"
#include "controller/state/partition_changes.h"

namespace moldau {
namespace {

using protocol::ElectLeadersRequest;
using protocol::ElectLeadersResponse;
using Consent = UncleanRecovery::Consent;
using Outcome = PartitionChanges::Outcome;

enum class Kind : int8_t { kPreferred = 0, kUnclean = 1 };

std::unexpected<Error> not_available(Kind kind) {
  if (kind == Kind::kPreferred)
    return fail(ErrorCode::kPreferredLeaderNotAvailable, "The preferred leader was not available.");
  return fail(ErrorCode::kEligibleLeadersNotAvailable, "Eligible topic partition leaders are not available.");
}

// Sets the target's winner, if the reports for its partition, which has no leader, show one.
void choose_by_logs(const ControllerView& view, Consent consent, Instant now, PartitionTarget& target) {
  const PartitionRegistration& partition = target.partition;
  const bool compares = target.compares_logs();
  if (partition.awaits_log_ends()) {
    const LogEndElection election(view, target.which, partition);
    const auto first = view.log_ends ? view.log_ends->first_report(target.which) : std::nullopt;
    const bool waited =
        election.expects_no_more_reports() || (first && now - *first >= view.options.session_timeout);
    if (compares)
      target.winner = election.clean_winner();
    else if (consent == Consent::kRequested || (consent == Consent::kConfigured && waited))
      target.winner = election.forced_winner();
    else
      target.winner = election.winner();
  }
  if (target.winner || !compares) return;
  const UncleanRecovery recovery(view, target.which, partition);
  const UncleanRecovery::Replica* winner = recovery.winner(consent, now);
  if (!winner) return;
  target.winner = Elected{winner->id, true};
  if (!winner->kept_log) target.directory = {winner->id, default_directory(view.image, winner->id)};
}

Status elect_one(const ControllerView& view, PartitionChanges& changes, Kind kind, const TopicImage& topic,
                 PartitionId index, Instant now) {
  const PartitionRegistration* partition = changes.find(topic, index);
  if (!partition)
    return fail(ErrorCode::kUnknownTopicOrPartition,
                "No such partition as " + topic.name + "-" + std::to_string(index.value));
  if (kind == Kind::kPreferred ? partition->leader == partition->replicas[0] : partition->has_leader())
    return fail(ErrorCode::kElectionNotNeeded, "Leader election not needed for topic partition.");
  if (kind == Kind::kPreferred && partition->hand_over) return {};  // it is under way
  PartitionTarget target = changes.target(topic, index, *partition);
  if (kind == Kind::kPreferred && partition->has_leader() && target.avoided()(partition->replicas[0]))
    return not_available(kind);
  if (kind == Kind::kUnclean) choose_by_logs(view, Consent::kRequested, now, target);
  target.election = kind == Kind::kPreferred ? Election::kPreferred : Election::kUnclean;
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
    if (plan_.records.size() > kMaxRecordsPerPlan) return too_many_records();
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
        if (plan_.records.size() > kMaxRecordsPerPlan) return;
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
    return p && !p->has_leader() && compares_logs(view.image, *p) &&
           UncleanRecovery(view, which, *p).awaits_active_broker();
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
    if (!partition || partition->has_leader()) continue;
    const TopicImage& topic = *view.image.topic(which.topic_id);
    PartitionTarget target = changes.target_by_config(topic, which.partition, *partition);
    choose_by_logs(view, target.election == Election::kUnclean ? Consent::kConfigured : Consent::kNone, now,
                   target);
    // Also without a winner: the selectors may find a leader now, if the partition has stopped comparing logs, or a broker has
    // stopped leaving.
    changes.apply(topic, target);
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
    if (pass.more) break;
  }
  return pass;
}

}  // namespace moldau
