#include "controller/election/log_end_election.h"

#include <algorithm>

#include "base/planted_bug.h"
#include "base/simulation_hooks.h"
#include "controller/partition/partition_changes.h"
#include "controller/partition/unfit_replicas.h"
#include "controller/state/log_end_reports.h"

namespace moldau {
namespace {

bool no_longer_than(const LogEndElection::Member* longest, const LogEndElection::Member& m) {
  return m.log_end && m.log_end <= longest->log_end;
}

}  // namespace

LogEndElection::LogEndElection(const ControllerView& view, const TopicPartition& which,
                               const PartitionRegistration& partition)
    : partition_(partition), acceptable_(acceptable_leaders(view.image, partition)) {
  for (const int32_t replica : partition.replicas.raw()) {
    const BrokerId id(replica);
    if (!partition.is_member(id)) continue;
    const BrokerRegistration* broker = view.image.broker(id);
    members_.push_back(
        {.id = id,
         .clean = partition.is_clean_member(id) || is_planted(PlantedBug::kCountsUncleanMember),
         .unfenced = broker && !broker->fenced,
         .acceptable = acceptable_(id) && !has_left(view, partition, id),
         .log_end = view.log_ends ? view.log_ends->log_end(view.image, which, id) : std::nullopt,
         .passed_over = is_passed_over(view, which, partition, id)});
  }
}

const LogEndElection::Member* LogEndElection::longest_acceptable(bool only_clean) const {
  const Member* longest = nullptr;
  for (const Member& member : members_) {
    if (!member.acceptable || !member.log_end || (only_clean && (!member.clean || member.passed_over)))
      continue;
    if (!longest || member.log_end > longest->log_end) longest = &member;
  }
  return longest;
}

std::optional<Elected> LogEndElection::clean_winner() const {
  const int needed = partition_.slack + (is_planted(PlantedBug::kElectsWithSlackReports) ? 0 : 1);
  if (const Member* longest = longest_acceptable(true)) {
    const auto covered = [&](const Member& m) { return m.clean && no_longer_than(longest, m); };
    if (std::ranges::count_if(members_, covered) >= needed) return Elected{longest->id, false};
  }
  const auto last = std::ranges::find(members_, partition_.last_leader, &Member::id);
  if (last == members_.end() || !last->clean || last->passed_over || !last->acceptable || !last->log_end)
    return std::nullopt;
  reached<"the clean last leader is elected alone">();
  return Elected{last->id, false};
}

std::optional<Elected> LogEndElection::winner() const {
  if (const auto clean = clean_winner()) return clean;
  if (std::ranges::count_if(members_, &Member::clean) > partition_.slack) return std::nullopt;
  const Member* longest = longest_acceptable(false);
  if (longest && std::ranges::all_of(members_, [&](const Member& m) { return no_longer_than(longest, m); }))
    return Elected{longest->id, true};
  return std::nullopt;
}

std::optional<Elected> LogEndElection::forced_winner() const {
  if (const auto safe = winner()) return safe;
  if (const Member* longest = longest_acceptable(false)) return Elected{longest->id, true};
  if (std::ranges::any_of(members_, &Member::acceptable)) return std::nullopt;  // its report is on the way
  for (const int32_t id : partition_.replicas.raw())
    if (id >= 0 && acceptable_(BrokerId(id))) return Elected{BrokerId(id), true};
  return std::nullopt;
}

bool LogEndElection::expects_no_more_reports() const {
  if (std::ranges::none_of(members_, &Member::acceptable)) return true;
  return std::ranges::all_of(members_, [](const Member& m) { return m.log_end.has_value(); });
}

}  // namespace moldau
