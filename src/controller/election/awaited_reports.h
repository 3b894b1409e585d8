// The reports that an election waits for, for the controller's status and its log. Pure.
#pragma once
#include <string>
#include <vector>

#include "controller/state/controller_view.h"

namespace moldau {

struct AwaitedReports {
  TopicPartition which;
  int64_t reported = 0, needed = 0;  // log ends that count for the election
  std::vector<std::string> waits_for;
};

// Of the first `limit` partitions that await log ends, or the return of a complete replica.
std::vector<AwaitedReports> awaited_reports(const ControllerView& view, size_t limit, Instant now);
// One log line about the first few of them; empty if there is none.
std::string describe_awaited_reports(const ControllerView& view, Instant now);

// The same about partitions that have a leader and replicas in conflict.
std::string describe_conflicts(const ControllerView& view);

}  // namespace moldau
