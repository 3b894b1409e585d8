// What a requested unclean election would do with a partition that has no leader, given the reports so far. Pure.
#pragma once
#include <optional>
#include <vector>

#include "controller/state/controller_view.h"
#include "controller/state/reported_log.h"

namespace moldau {

struct ElectionPreview {
  struct Replica {
    BrokerId id;
    bool can_lead = false;
    std::optional<ReportedLog> log;  // none: it has not reported
    // How many offsets of its log, and below its high watermark, the winner lacks. None unless both have reported.
    std::optional<int64_t> lost, committed_lost;
  };
  BrokerId winner = kNoBroker;
  std::vector<Replica> replicas;
};

ElectionPreview preview_unclean_election(const ControllerView& view, const TopicPartition& which,
                                         const PartitionRegistration& partition);

}  // namespace moldau
