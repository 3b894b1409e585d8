#include "controller/election/awaited_reports.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "controller/election/clean_election.h"
#include "controller/election/log_end_election.h"
#include "controller/election/unclean_recovery.h"
#include "controller/partition/partition_changes.h"
#include "metadata/conflicts/advice.h"

namespace moldau {
namespace {

constexpr size_t kMaxLookedAt = 100'000;
constexpr size_t kMaxLogged = 3;
constexpr std::string_view kMissingDirectory = "a log directory that its broker started without";

std::string awaited_log_end(BrokerId id, bool unfenced) {
  return fmt::format("the log end of broker {}{}", id.value, unfenced ? "" : ", which is fenced");
}

std::string awaited_activation(BrokerId id) {
  return fmt::format("broker {} to be active: it has reported the longest log", id.value);
}

AwaitedReports awaited(const TopicPartition& which, const UncleanRecovery& recovery) {
  AwaitedReports result{.which = which, .needed = std::ssize(recovery.replicas())};
  for (const UncleanRecovery::Replica& replica : recovery.replicas()) {
    if (replica.report)
      ++result.reported;
    else
      result.waits_for.push_back(awaited_log_end(replica.id, replica.broker && !replica.broker->fenced));
  }
  if (recovery.may_be_on_missing_disks()) {
    if (result.waits_for.empty()) result.waits_for.emplace_back(kMissingDirectory);
  } else if (const UncleanRecovery::Replica* best = recovery.best(); best && !best->electable) {
    result.waits_for.push_back(awaited_activation(best->id));
  }
  return result;
}

AwaitedReports awaited(const ControllerView& view, const TopicPartition& which,
                       const PartitionRegistration& partition) {
  const LogEndElection election(view, which, partition);
  const bool needs_all =
      std::ranges::count_if(election.members(), &LogEndElection::Member::clean) <= partition.slack;
  AwaitedReports result{.which = which};
  result.needed = needs_all ? std::ssize(election.members()) : partition.slack + 1;
  const LogEndElection::Member* longest = nullptr;
  for (const LogEndElection::Member& member : election.members()) {
    if (!member.clean && !needs_all) continue;
    if (!longest ||
        std::pair(member.log_end, member.acceptable) > std::pair(longest->log_end, longest->acceptable))
      longest = &member;
    if (member.log_end)
      ++result.reported;
    else
      result.waits_for.push_back(awaited_log_end(member.id, member.unfenced));
  }
  if (longest && longest->log_end && !longest->acceptable)
    result.waits_for.push_back(awaited_activation(longest->id));
  return result;
}

AwaitedReports awaited(const TopicPartition& which, const CleanElection& election, Instant now) {
  AwaitedReports result{.which = which, .reported = 1, .needed = 1};
  for (const ComparedReplica* replica : election.awaited(now)) {
    ++result.needed;
    result.waits_for.push_back(
        replica->report ? awaited_activation(replica->id)
                        : awaited_log_end(replica->id, replica->broker && !replica->broker->fenced));
  }
  return result;
}

// Without slack, any clean member leads as soon as its broker is active.
AwaitedReports awaited_return(const TopicPartition& which, const PartitionRegistration& partition) {
  const ReplicaList& complete = partition.isr.empty() ? partition.elr : partition.isr;
  return {.which = which,
          .needed = 1,
          .waits_for = {fmt::format(
              "broker {} to be active with its log: no other replica is known to have all committed records",
              fmt::join(complete.raw(), " or "))}};
}

}  // namespace

std::vector<AwaitedReports> awaited_reports(const ControllerView& view, size_t limit, Instant now) {
  std::vector<AwaitedReports> all;
  size_t looked_at = 0;
  for (const TopicPartition& which : view.index.leaderless()) {
    if (all.size() == limit || looked_at++ == kMaxLookedAt) break;
    const PartitionRegistration& partition = *view.image.partition(which);
    const UncleanRecovery recovery(view, which, partition);
    const CleanElection clean(view, which, partition, [](BrokerId) { return false; });
    if (clean.candidate() && elects_from_logs(view.image, partition))
      all.push_back(awaited(which, clean, now));
    else if (recovery.without_log() && !compares_logs(view.image, partition))
      all.push_back({.which = which, .needed = 1, .waits_for = {std::string(kMissingDirectory)}});
    else if (recovery.is_inevitable() && compares_logs(view.image, partition))
      all.push_back(awaited(which, recovery));
    else if (partition.awaits_log_ends())
      all.push_back(awaited(view, which, partition));
    else if (!recovery.is_inevitable() && compares_logs(view.image, partition))
      all.push_back(awaited_return(which, partition));
  }
  return all;
}

std::string describe_awaited_reports(const ControllerView& view, Instant now) {
  std::string line;
  for (const AwaitedReports& each : awaited_reports(view, kMaxLogged, now))
    line += fmt::format("{}-{} has no leader and waits for {}. ", view.image.topic(each.which.topic_id)->name,
                        each.which.partition.value, fmt::join(each.waits_for, "; "));
  if (line.empty()) return line;
  return line +
         "moldau controller status lists all such partitions. If those brokers are permanently lost, "
         "moldau elect unclean elects the longest remaining log, which may lack "
         "records.";
}

std::string describe_conflicts(const ControllerView& view) {
  std::string line;
  size_t named = 0;
  for (const TopicPartition& which : view.index.with_conflicts()) {
    const PartitionRegistration& partition = *view.image.partition(which);
    if (!partition.has_leader()) continue;
    if (named++ == kMaxLogged) break;
    line += describe_conflict(view.image.topic(which.topic_id)->name, which.partition, partition) + ". ";
  }
  return line.empty() ? line : line + "moldau cluster health lists all such partitions.";
}

}  // namespace moldau
