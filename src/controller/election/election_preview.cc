#include "controller/election/election_preview.h"

#include <algorithm>

#include "controller/election/decision.h"

namespace moldau {
namespace {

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
  const ElectionReports reports = collect_reports(view, which, partition);
  ElectionPreview preview;
  preview.winner = decide(reports, ElectionConsent::kRequested, {}).best;
  const ReportedLog* winner = reports.log_of(preview.winner);
  std::vector<ReplicaReport> replicas = reports.replicas;
  replicas.insert(replicas.end(), reports.not_compared.begin(), reports.not_compared.end());
  for (const ReplicaReport& replica : replicas) {
    ElectionPreview::Replica& out = preview.replicas.emplace_back();
    out.id = replica.id;
    out.can_lead = replica.can_lead();
    out.log = replica.log;
    // For a replacement, the controller cannot know what the absent log holds.
    if (!winner || !replica.log || replica.has_status(LogStatus::kReplacement)) continue;
    const ReportedLog& log = *replica.log;
    const Offset common = common_log_end(*winner, log);
    out.lost = log.end - common;
    // A shortened log may know a high watermark beyond its end, and the winner may have those records.
    out.committed_lost = std::max<int64_t>(0, log.committed - (common < log.end ? common : winner->end));
  }
  return preview;
}

}  // namespace moldau
