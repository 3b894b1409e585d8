// ReassignmentProgress: views of running reassignments: bytes of the replicas that come, beside those of the leader; how long
// it takes yet, as fast as it went between two looks; and what each waits for.
#pragma once
#include <optional>
#include <vector>

#include "cli/session.h"
#include "operations/admin/reassign_plan.h"
#include "operations/admin/reassignments.h"

namespace moldau::cli {

class ReassignmentProgress {
 public:
  // `plan`: only its partitions, also those that are done; empty: all that run.
  ReassignmentProgress(Session& session, std::vector<Move> plan)
      : session_(session), plan_(std::move(plan)) {}

  // Prints one view. The first takes a second, to see how fast it goes, if there is something that does.
  Status show();

 private:
  struct Bytes {
    int64_t there = 0, all = 0;  // of the replicas that come
    bool known = false;          // their brokers and the leader's said it
  };
  struct Look {
    std::vector<Reassignment> running;
    std::vector<TopicInfo> topics;  // theirs and the plan's
    ReplicaSizes sizes;
    std::map<ReplicaId, ReplicaLocation> locations;  // if the plan names log directories
    std::set<BrokerId> unresponsive;                 // their sizes are missing
    std::optional<int64_t> throttle;                 // the lowest rate of their brokers
    std::map<int32_t, std::string> degraded;         // the causes, by broker
    Instant at{};

    const PartitionInfo* partition(const std::string& topic, int32_t index) const;
    const Reassignment* reassignment(const std::string& topic, int32_t index) const;
    Bytes bytes(const Reassignment& r) const;
  };

  Result<Look> look(std::set<BrokerId> skipped);
  std::optional<int64_t> seconds_left(const Look& now, const Reassignment& r) const;
  std::vector<Cell> running_row(const Look& now, const Reassignment& r) const;
  std::vector<Cell> planned_row(const Look& now, const Move& move) const;

  Session& session_;
  const std::vector<Move> plan_;
  std::optional<Look> before_;
};

}  // namespace moldau::cli
