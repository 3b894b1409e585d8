// Survey: the condition, load and disk space of each broker, for one pass. It visits every partition once.
#pragma once
#include <map>
#include <ranges>
#include <span>
#include <string>
#include <vector>

#include "controller/healing/journal.h"
#include "controller/healing/memory.h"
#include "controller/healing/settings.h"
#include "controller/state/controller_view.h"
#include "metadata/balance/replica_counts.h"

namespace moldau::healing {

struct SurveyedBroker {
  std::string rack;           // empty: none
  int64_t epoch = -1;         // -1: not registered
  bool has_replicas = false;  // other than those that are being added
  bool down = true;           // fenced or not registered
  bool settled = false;       // neither fenced nor unfenced within the settle time
  bool lost = false;          // down for auto.heal.delay.ms, and not excluded
  bool excluded = false;
  bool cordoned = false;
  bool accepts = false;  // it may get replicas
  std::span<const Disk> disks;
  double incoming_bytes = 0;  // of moves to it
};

// From best to worst. The gaps between the levels at which a move starts and is cancelled prevent oscillation.
enum class Space : uint8_t {
  kAmple,  // 10 points below auto.heal.disk.percent, or unknown
  kEnough,
  kFilling,  // above auto.heal.disk.percent
  kScarce,   // less than twice the reserve is free
  kFull,     // less than 1.5 times the reserve is free
};

// How many bytes the disk has above this usage; negative if it is below.
double bytes_above(const Disk& disk, int64_t percent);

// The replicas once a running reassignment is complete.
ReplicaList target_of(const PartitionRegistration& partition);

class Survey {
 public:
  Survey(const ControllerView& view, const Settings& settings, const Journal& journal, const Memory& memory,
         Deadlines& deadlines);

  // The registered brokers, and all others that have a replica.
  const std::map<int32_t, SurveyedBroker>& brokers() const { return brokers_; }
  const SurveyedBroker& broker(int32_t id) const { return brokers_.at(id); }
  // Once all reassignments are complete.
  const ReplicaCounts& totals() const { return totals_; }
  const ReplicaCounts& counts_of(const Uuid& topic) const;
  // The planner's choice for one position of a partition. `penalty_of(id)` is an int, or nullopt for a broker to leave out.
  template <class Penalty>
  std::optional<int32_t> choose(const TopicPartition& which, std::span<const int32_t> replicas, size_t place,
                                const Penalty& penalty_of) const {
    return choose_broker(
        std::views::keys(brokers_), counts_of(which.topic_id), totals_, replicas, place, [&](int32_t id) {
          return penalty_of(id).transform([](int penalty) { return BrokerPenalty{penalty}; });
        });
  }
  const std::vector<TopicPartition>& user_moves() const { return user_moves_; }

  // Of the broker's fullest disk, because the broker chooses the directory.
  Space space(int32_t id, double more_bytes = 0) const;
  // Likewise, once it has its incoming replicas and this one.
  Space space_with(int32_t id, const TopicPartition& which) const;
  double room(int32_t id) const;                      // the bytes that it can take and still have ample space
  double size_of(const TopicPartition& which) const;  // 0 if unknown
  // Whether a replica at another position than `place` is in the rack of this broker. Lost replicas don't count.
  bool shares_rack(std::span<const int32_t> replicas, size_t place, int32_t id) const;
  bool keeps_racks(std::span<const int32_t> replicas, size_t place, int32_t id) const {
    return !shares_rack(replicas, place, id) || shares_rack(replicas, place, replicas[place]);
  }

  // The pass has changed a partition's target.
  void note_target(const TopicPartition& which, std::span<const int32_t> before,
                   std::span<const int32_t> after);

 private:
  void count(const Journal& journal, const TopicPartition& which, const PartitionRegistration& partition);

  const ClusterImage& image_;
  int64_t disk_percent_;
  std::map<int32_t, SurveyedBroker> brokers_;
  ReplicaCounts totals_;
  mutable std::map<Uuid, ReplicaCounts> topics_;  // counted on first use: most passes need none
  std::vector<TopicPartition> user_moves_;
  std::map<TopicPartition, int64_t> sizes_;  // brokers report only their largest replicas
};

}  // namespace moldau::healing
