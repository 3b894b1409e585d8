#include "controller/election/election_preview.h"

#include <algorithm>

#include "controller/election/clean_election.h"
#include "controller/election/log_end_election.h"
#include "controller/election/unclean_recovery.h"
#include "controller/partition/partition_changes.h"

namespace moldau {
namespace {

BrokerId previewed_winner(const ControllerView& view, const TopicPartition& which,
                          const PartitionRegistration& partition, const UncleanRecovery& recovery) {
  const bool compares = compares_logs(view.image, partition);
  if (elects_from_logs(view.image, partition)) {
    const CleanElection election(view, which, partition, [](BrokerId) { return false; });
    if (election.candidate()) return election.candidate()->id;
  }
  const auto may_win = [&](const ComparedReplica& r) { return r.electable && (compares || r.kept_log); };
  if (recovery.without_log() && std::ranges::none_of(recovery.replicas(), may_win))
    return recovery.without_log()->id;
  if (partition.awaits_log_ends()) {
    const LogEndElection election(view, which, partition);
    if (const auto elected = compares ? election.clean_winner() : election.forced_winner())
      return elected->leader;
    if (!compares) return kNoBroker;
  }
  if (compares) {
    const UncleanRecovery::Replica* best = recovery.best_electable();
    return best ? best->id : kNoBroker;
  }
  const auto first = std::ranges::find_if(recovery.replicas(), may_win);
  return first == recovery.replicas().end() ? kNoBroker : first->id;
}

// The offset below which the two logs are equal.
Offset common_log_end(const ReportedLog& winner, const ReportedLog& other) {
  Offset low(0), high = std::min(winner.end, other.end);
  while (low < high) {
    const Offset middle = high - (high - low) / 2;
    if (winner.contains(other, middle))
      low = middle;
    else
      high = middle - 1;
  }
  return low;
}

}  // namespace

ElectionPreview preview_unclean_election(const ControllerView& view, const TopicPartition& which,
                                         const PartitionRegistration& partition) {
  const UncleanRecovery recovery(view, which, partition);
  ElectionPreview preview;
  preview.winner = previewed_winner(view, which, partition, recovery);
  const auto winner = std::ranges::find(recovery.replicas(), preview.winner, &UncleanRecovery::Replica::id);
  for (const UncleanRecovery::Replica& replica : recovery.replicas()) {
    ElectionPreview::Replica& out = preview.replicas.emplace_back();
    out.id = replica.id;
    out.can_lead = replica.electable;
    if (!replica.report) continue;
    const ReportedLog& log = out.log.emplace(replica.report->log);
    if (winner == recovery.replicas().end() || !winner->report) continue;
    if (log.missing) continue;  // nobody knows what its absent log holds
    const Offset common = common_log_end(winner->report->log, log);
    out.lost = log.end - common;
    // A shortened log may know a high watermark beyond its end, and the winner may have those records.
    out.committed_lost =
        std::max<int64_t>(0, log.committed - (common < log.end ? common : winner->report->log.end));
  }
  return preview;
}

}  // namespace moldau
