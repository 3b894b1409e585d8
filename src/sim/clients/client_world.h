// ClientWorld: what the clients of a simulated cluster share: the machine that they run on, whom they may ask first, and the
// history that they all write to.
#pragma once
#include <functional>
#include <vector>

#include "io/runtime.h"
#include "sim/history/history_event.h"
#include "sim/invariants/invariant_report.h"
#include "sim/invariants/rare_events.h"
#include "sim/prng.h"

namespace moldau::sim {

// Runs the world until the condition holds. False if it does not within the caller's time limit.
using RunUntil = std::function<bool(const std::function<bool()>&)>;

struct PartitionTarget {
  std::string topic;
  int32_t partition = 0;
  int32_t number = 0;  // in the history
};

struct ClientWorld {
  io::Runtime& runtime;
  io::Lane& lane;
  Prng& prng;
  std::vector<io::Endpoint> brokers;
  InvariantReport& report;
  RareEvents& rare;
  // Whether the node there, and the way to it and back, have been well for so long: then it must have answered.
  std::function<bool(const io::Endpoint& at, Duration how_long)> was_well;
  // Whether an unclean election has lost records of the partition, which no available replica had.
  std::function<bool(const PartitionTarget&)> has_lost_records;
  // Whether the batch is stored, and a replica has rebuilt its producer state without it.
  std::function<bool(const PartitionTarget&, int64_t producer, int32_t last_sequence)> may_have_forgotten;

  ClientHistory history = {};
  int64_t next_value = 1;
  int32_t next_operation = 1;
  // The highest offset of the DeleteRecords requests, by the name of the partition.
  mutable std::map<std::string, int64_t> deleted_below = {};

  void will_delete(std::string_view topic, int32_t partition, int64_t below) const {
    int64_t& highest = deleted_below[std::string(topic) + "-" + std::to_string(partition)];
    highest = std::max(highest, below);
  }

  // Of an operation that begins; its number.
  int32_t begin(HistoryEvent event) {
    event.operation = next_operation;
    history.push_back(std::move(event));
    return next_operation++;
  }
  void end(int32_t operation, HistoryEvent::Kind how) {
    history.push_back({.kind = how, .operation = operation});
  }
};

}  // namespace moldau::sim
