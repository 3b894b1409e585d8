// ControllerStatus: what the active controller tells those who watch it: states by count, the operations that run, each with
// its step, how far it is, and what it waits for. The lane takes what only it knows, in bounded time (`observe`); the long
// way through all replicas goes over a published image, elsewhere (`status_json`). Pure.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "controller/election/awaited_reports.h"
#include "controller/election/election_preview.h"
#include "controller/state/controller_view.h"
#include "controller/status/healing_status.h"
#include "controller/status/replica_history.h"
#include "controller/status/running_operations.h"
#include "controller/status/transition_ring.h"
#include "controller/status/vacancies.h"

namespace moldau {

inline constexpr size_t kMostListed = 1000;      // operations of one kind that are told one by one
inline constexpr size_t kMostTransitions = 100;  // of a partition
inline constexpr size_t kMostRefusedShown = 16;  // illegal transitions
inline constexpr size_t kMaxCrashesShown = 16;

struct DetectedCrash {
  BrokerId broker;
  WallMs at = 0;
  std::string evidence;
};

// What the active controller has seen of a fenced broker.
struct Fencing {
  std::optional<Instant> at;  // none: an earlier controller fenced it
  Operation cause =
      Operation::kBrokerFailure;  // kBrokerRegistration: a process has registered and is still starting
};

struct ControllerTermFacts {
  LeaderEpoch epoch{-1};
  Instant active_since{};
  Offset applied_end{0}, committed_end{0};
  Vacancies::Counts vacancies;
  int64_t illegal_transitions = 0;
  std::vector<std::string> last_refused;  // at most kMostRefusedShown, the newest last
  int64_t crashes = 0;
  std::vector<DetectedCrash> last_crashes;  // at most kMaxCrashesShown, the newest last
  std::map<BrokerId, Fencing> fencings;
  HealingStatus healing;
};

struct ControllerStatus {
  struct Reassigned {
    TopicPartition which;
    Duration lasts{};
  };
  struct Degraded {
    BrokerId id;
    std::string cause;
    Duration lasts{};
  };
  struct LeavingBroker {  // in controlled shutdown
    BrokerId id;
    int64_t leads = 0;
    std::optional<Offset> until;   // all active brokers have to have the metadata up to here
    std::vector<BrokerId> behind;  // those that haven't
  };
  struct Pass {
    Cause cause;
    RunningOperations::Pass so_far;
    Duration lasts{};
    int64_t at_most = 0;  // records, as far as it can be known; 0: not
  };
  struct Deletion {
    std::string topic;
    Duration lasts{};
    std::vector<BrokerId> waits_for;
  };
  struct Removals {
    BrokerId broker;
    int64_t replicas = 0;
  };

  BrokerId node;
  ControllerTermFacts term;
  Duration active_for{};
  std::vector<Reassigned> reassigned;  // the first kMostListed
  int64_t reassigning = 0;             // all
  int64_t reassignments_completed = 0;
  Duration reassigning_for{};
  std::vector<TopicPartition> placeholders;  // partitions with some, the first kMostListed
  int64_t with_placeholders = 0;             // all
  std::vector<LeavingBroker> leaving;
  std::vector<Degraded> degraded;
  std::vector<BrokerId> demoted;
  std::vector<Pass> passes;
  std::vector<Deletion> deletions;
  std::vector<Removals> removals;
  std::vector<AwaitedReports> elections;  // the first kMostListed
};

// Costs what it tells, not what the cluster has.
ControllerStatus observe(const ControllerView& view, RunningOperations& operations,
                         const ControllerTermFacts& term, Instant now);

// `image` is of about the same time. Visits every replica.
std::string status_json(const ControllerStatus& status, const ClusterImage& image);
std::string standby_json(BrokerId node, BrokerId leader);

struct PartitionHistory {
  std::string topic;
  PartitionId partition;
  std::optional<PartitionRegistration> now;  // none: there is no such partition
  std::vector<std::pair<BrokerId, std::string_view>> replica_states;
  std::vector<HistoryEntry> transitions;  // the oldest first
  Offset committed_end{0};
  std::optional<ElectionPreview> election = {};  // while it has no leader
};
PartitionHistory history_of(const ControllerView& view, const TransitionRing& ring, Offset committed_end,
                            std::string_view topic, PartitionId partition);
std::string history_json(const PartitionHistory& history);

}  // namespace moldau
