// Journal: what automatic healing must still know after a controller failover.
//
// It is stored in ConfigRecords of the broker resource "-1", atomically with the changes that it describes. No node has that
// id, so no request can change it, and Apache Kafka and older releases carry it along without effect. Their controllers may
// outdate it, so each entry is compared with the metadata before it is used.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "controller/configs/config_records.h"
#include "controller/partition/partition_change.h"
#include "metadata/cluster_image.h"
#include "metadata/record_buffer.h"

namespace moldau::healing {

enum class Reason : uint8_t { kLostBroker, kFillingDisk, kRackSpread, kNewBroker, kUnevenSize, kGrowth };

inline constexpr int32_t kNoReplica =
    -1;  // among a growing partition's original replicas, at the new one's place

// target[i] replaces original[i]. A broker that is in both lists has the same position in both.
struct Move {
  Reason reason = Reason::kLostBroker;
  std::vector<int32_t> original, target;

  ReplicaList result() const;
  ReplicaAssignment assignment() const;  // while it runs
  bool is_running(const PartitionRegistration& partition) const;
  std::string describe() const;
};

struct ThrottleKey {
  ConfigType type;
  std::string resource;  // a broker's id, or a topic's id
  std::string side;      // "leader" or "follower"
  auto operator<=>(const ThrottleKey&) const = default;
};

struct Journal {
  // Skips entries that it cannot parse; write_changes() deletes them.
  static Journal read(const ClusterImage& image);
  static bool exists(const ClusterImage& image);
  void write_changes(const ClusterImage& image, RecordBuffer& records) const;

  bool started = false;  // a pass has run since healing was enabled
  std::map<TopicPartition, Move> moves;
  std::set<int32_t> established;                 // brokers that are not new
  std::map<int32_t, int64_t> lost;               // brokers, with their epochs
  std::map<ThrottleKey, std::string> throttles;  // the rates and list entries that healing has set
};

}  // namespace moldau::healing
