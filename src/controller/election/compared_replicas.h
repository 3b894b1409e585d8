// The replicas of a partition without a leader, with what their reports say about each other's logs. Pure.
#pragma once
#include <vector>

#include "controller/state/controller_view.h"
#include "controller/state/log_end_reports.h"

namespace moldau {

struct ComparedReplica {
  BrokerId id;
  const BrokerRegistration* broker = nullptr;  // null: a member whose broker was unregistered
  const LogEndReports::Report* report = nullptr;
  bool member = false;     // its log cannot differ from the committed log; it may be shorter
  bool kept_log = false;   // its directory is online, and it has not reported the log as lost
  bool electable = false;  // once it has reported
  int support = 0;         // the number of reported logs whose committed records it has, its own included
  // A member that is not what the metadata takes it for: it has no log, or a member with more support knows committed records
  // that it cannot lack.
  bool refuted = false;

  const ReportedLog& log() const { return report->log; }
};

// In the order of the replicas. Placeholders and other unregistered brokers are left out, unless they are members.
std::vector<ComparedReplica> compare_replicas(const ControllerView& view, const TopicPartition& which,
                                              const PartitionRegistration& partition);

}  // namespace moldau
