// CompactionWorkload: a compacted topic with tombstones and transactions, whose configuration changes. At the end it reads each
// replica with read_committed, and reports what KeyLedger finds.
// Owner: one lane of a client node; stop() and check_replica() run between two events of the world.
#pragma once
#include <list>

#include "sim/clients/topic_requests.h"
#include "sim/compaction/keyed_producer.h"
#include "sim/compaction/keyed_topic.h"
#include "sim/invariants/invariant_report.h"

namespace moldau::sim {

class CompactionWorkload {
 public:
  CompactionWorkload(const ClientWorld& clients, InvariantReport& report, KeyedTopicOptions topic,
                     bool transactions);

  void start();
  void stop_changing() { topic_.stop_changing(); }
  const std::list<KeyedProducer>& producers() const { return producers_; }
  // After all faults have healed.
  void stop(const RunUntil& run_until);
  // After stop(). Reads the broker's replica from `log_start` to `log_end`, unless healing moves it away meanwhile.
  void check_replica(const RunUntil& run_until, const std::string& broker, int64_t log_start, int64_t log_end,
                     const std::function<bool()>& is_moved);

 private:
  struct Scan {
    std::string broker;
    int64_t log_start = 0;
    int64_t log_end = 0;
    int64_t position = 0;
    KeyLedger::Table table = {};
    bool is_abandoned = false;
  };

  void fetch();
  void on_fetched(const protocol::FetchResponse::PartitionData& fetched);
  void violate(const KeyLedger::Fault& fault);

  const ClientWorld& clients_;
  InvariantReport& report_;
  KeyLedger ledger_;
  KeyedTopic topic_;
  std::list<KeyedProducer> producers_;
  RoutingClient reader_;
  RecordReader records_;
  Scan scan_;
};

}  // namespace moldau::sim
