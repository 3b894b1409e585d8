// QueueContext: what the clients of the simulated share group have in common.
// Owner: one lane of a client node.
#pragma once
#include "base/error_code.h"
#include "sim/clients/routing_client.h"
#include "sim/history/delivery_ledger.h"

namespace moldau::sim {

inline constexpr std::string_view kQueueGroup = "workers";
inline constexpr std::string_view kQueueTopic = "jobs";
inline constexpr std::string_view kQueueDeadLetterTopic = "dlq.jobs";
inline constexpr int32_t kQueuePartitions = 2;  // in the end
inline constexpr int32_t kQueueSessionTimeoutMs = 3000;

// What the checks need to know, and responses do not say.
struct ReplicaOracle {
  // Of the partition of kQueueTopic on that broker, during the time that has just elapsed.
  std::function<LeaderEpochRange(const std::string& host, int32_t partition, Duration elapsed)> leader_epochs;
  // 0 if the partition does not exist.
  std::function<int64_t(std::string_view topic, int32_t partition)> committed_end;
};

struct QueueContext {
  const ClientWorld& machine;
  ReplicaOracle oracle;
  DeliveryLedger::Options rules;
  bool committed_only = false;
  Uuid topic_id = {};
  int32_t partitions = 0;  // that exist by now
  std::vector<DeliveryLedger> ledgers = std::vector<DeliveryLedger>(kQueuePartitions, DeliveryLedger(rules));
  Destination coordinator = {Destination::Kind::kGroup, std::string(kQueueGroup)};
  int64_t confirmations = 0;
  bool calm = false;  // members no longer leave, crash, stall or keep records

  DeliveryLedger& ledger(int32_t partition) { return ledgers.at(static_cast<size_t>(partition)); }
  Instant now() const { return machine.lane.clock().now(); }
  static Destination leader_of(int32_t partition) {
    return {Destination::Kind::kPartition, std::string(kQueueTopic), partition};
  }
  // Counts the error. It is a violation unless a retry may help, or the caller expects it.
  void on_error(const std::string& request, ErrorCode error,
                std::initializer_list<ErrorCode> expected = {}) const {
    const std::string text = request + ": " + std::string(error_name(error));
    machine.rare.met(text);
    if (!is_retriable(error) && std::ranges::find(expected, error) == expected.end())
      machine.report.violate("group error", text);
  }
};

}  // namespace moldau::sim
