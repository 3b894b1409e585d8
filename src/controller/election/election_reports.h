// Everything that an election from reports knows about a partition without a leader (docs/internals/elections.md). Pure.
#pragma once
#include <algorithm>
#include <optional>
#include <vector>

#include "controller/state/controller_view.h"
#include "controller/state/reported_log.h"

namespace moldau {

struct ReplicaReport {
  BrokerId id;
  std::optional<ReportedLog> log = std::nullopt;  // none: the replica has not reported
  Instant since = {};                             // of its first report

  // ---- its place in the partition's metadata
  bool member =
      false;  // in the ISR, the ELR or the last known ELR: it was in sync, but may have lost records since
  bool clean = false;  // in the ISR or the ELR, and nothing shows that it has lost records
  bool in_isr = false;
  bool last_leader = false;
  bool adding = false;  // a reassignment is still filling it
  bool in_conflict = false;
  bool may_truncate = false;

  // ---- its broker
  bool fenced = true;          // or not registered
  bool starting = false;       // fenced, but it sends heartbeats
  bool active = false;         // neither fenced nor stopping
  bool avoided = false;        // it leads only if no equal replica can
  bool kept_log = false;       // the directory in the metadata is online, and the log there is no replacement
  bool lost_in_place = false;  // the broker has reported the log as lost, so it is on no absent disk

  // ---- what the other reports say about its log
  int support = 0;  // the number of reported logs whose committed records it has, its own included
  bool refuted =
      false;  // a member without a log, or without committed records that a better supported member has

  bool has_status(LogStatus status) const { return log && log->status == status; }
  // A log that was shortened, or moved to a new disk, may still be the best one. A power loss can shorten all logs to nothing.
  bool can_lead() const {
    return active &&
           (kept_log || (log && log->end > Offset(0)) || (lost_in_place && has_status(LogStatus::kShort)));
  }
  // The report normally comes with the next heartbeat.
  bool is_report_due() const { return !log && can_lead(); }
};

struct ElectionReports {
  // In the order of the replicas. Placeholders and other unregistered brokers are left out, unless they are members.
  std::vector<ReplicaReport> replicas = {};
  // Beside a broker that describes no logs, only the members of a partition with slack are in `replicas`, and the rest is here.
  std::vector<ReplicaReport> not_compared = {};
  int slack = 0;
  int min_isr = 1;
  std::optional<Instant> first_report = std::nullopt;
  Duration session_timeout = {}, recovery_timeout = {};

  template <class Test>
  int64_t count(const Test& test) const {
    return std::ranges::count_if(replicas, test);
  }
  template <class Test>
  bool any(const Test& test) const {
    return std::ranges::any_of(replicas, test);
  }
  // Null if the replica has not reported.
  const ReportedLog* log_of(BrokerId id) const;
};

// `partition` has no leader. `now` only tells a starting broker from an absent one, which changes no ranking.
ElectionReports collect_reports(const ControllerView& view, const TopicPartition& which,
                                const PartitionRegistration& partition, Instant now = {});

}  // namespace moldau
