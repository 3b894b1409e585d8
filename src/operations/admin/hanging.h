// The rules of KIP-664: which open transactions are hanging, and the marker that aborts one. No I/O.
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"
#include "client/groups.h"

namespace moldau::client {

// A transaction as one partition knows it: records without a marker after them.
struct OpenTransaction {
  TopicPartitionName partition;
  int64_t producer_id = -1;
  int16_t producer_epoch = -1;
  int32_t coordinator_epoch = -1;  // of the producer's last marker; -1 if it has none
  int64_t start_offset = -1;
  WallMs last_timestamp = -1;  // of its last record, as the producer set it
};

// A transactional id as its coordinator knows it.
struct TransactionDescription {
  std::string transactional_id, state;
  BrokerId coordinator = kNoBroker;
  int64_t producer_id = -1;
  int16_t producer_epoch = -1;
  int32_t timeout_ms = 0;
  WallMs start_time = -1;                   // negative: no transaction has started
  std::set<TopicPartitionName> partitions;  // those that will get a marker

  bool is_running() const { return state == "Ongoing" || state.starts_with("Prepare"); }
};

using TransactionsByProducer = std::map<int64_t, TransactionDescription>;

// Milliseconds since the transaction's last record. Negative if that has a timestamp in the future.
int64_t idle_ms(const OpenTransaction& open, WallMs now);

// The transaction whose coordinator will write a marker for `open`. Null: `open` is hanging.
const TransactionDescription* owner_of(const OpenTransaction& open, const TransactionsByProducer& known);

// Those of `earlier` that are also in `later`. Their producers may have written more records in between.
std::vector<OpenTransaction> still_open(std::vector<OpenTransaction> earlier,
                                        const std::vector<OpenTransaction>& later);

// The coordinator epoch for an abort marker. It must not fence the real coordinator, so it is the lowest valid one.
int32_t abort_coordinator_epoch(const OpenTransaction& open);

}  // namespace moldau::client
