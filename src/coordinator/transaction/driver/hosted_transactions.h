// HostedTransactions: a TransactionShard as a shard of the coordinator runtime. It appends the plans' records, gets producer ids,
// and takes each decided transaction to its completion.
//
// Invariants
//   HT1  No marker is sent before the record with the decision is committed. A commit timeout only repeats the wait.
//   HT2  Every id in a Prepare state is in `ending_`, also after a load.
//
// Owner: the partition's lane.
#pragma once
#include <functional>
#include <map>

#include "coordinator/common/deadline_queue.h"
#include "coordinator/runtime/shard.h"
#include "coordinator/transaction/driver/marker_sender.h"
#include "coordinator/transaction/transaction_shard.h"
#include "ports/producer_ids.h"

namespace moldau {

struct TransactionIntervals {
  Duration timeout_check = std::chrono::seconds(10);
  Duration expiration_check = std::chrono::hours(1);
  int64_t id_expiration_ms = 604'800'000;
};

class HostedTransactions final : public Shard {
 public:
  struct Parts {
    ShardIdentity identity;
    TransactionIntervals intervals;
    io::Lane& lane;
    io::Logger& logger;
    ports::ProducerIdsPort& producer_ids;
    MarkerSender& markers;
    metrics::TransactionCounts& counts;
  };
  struct Request {
    std::string transactional_id;
    // May run several times.
    std::move_only_function<TransactionPlan(const TransactionShard&, const TransactionPlanInput&)> plan;
    ShardReply<TransactionResult> reply;
  };

  explicit HostedTransactions(Parts parts) : p_(std::move(parts)) {}

  const ShardIdentity& identity() const { return p_.identity; }
  const TransactionShard& shard() const { return shard_; }
  void submit(ShardOperation& operation, Request request, std::optional<ProducerId> fresh_id = std::nullopt);

  Status replay(Bytes key, std::optional<Bytes> value, Offset /*offset*/, ProducerId /*producer*/) override {
    return shard_.replay(key, value);
  }
  void replay_end_transaction(ProducerId /*producer*/, bool /*committed*/) override {
  }  // not written in transactions
  void on_loaded(ShardOperation& operation, const ImageChange& change) override;
  void on_image(ShardOperation& operation, const ImageChange& change) override;
  std::optional<Instant> next_deadline() const override { return deadlines_.next(); }
  void on_deadline(ShardOperation& operation) override;
  void on_unloaded() override;

 private:
  enum class Timer : uint8_t { kTimeouts, kExpiration, kHold, kCompletion };
  using Deadline = std::pair<Timer, std::string>;  // the last two belong to a transactional id
  struct Ending {
    bool holds_requests = true;
    bool outdated = false;      // a partition knows a later epoch
    std::vector<Request> held;  // they would get CONCURRENT_TRANSACTIONS
  };

  ErrorCode store(ShardOperation& operation, const std::string& id, TransactionMetadata next);
  void wait_for_producer_id(Request request);
  void log_abort(const std::string& id, TransactionPlan::Abort cause, WallMs now_ms);
  void begin_ending(ShardOperation& operation, const std::string& id);
  void send_markers_when_committed(ShardOperation& operation, const std::string& id);
  void complete(ShardOperation& operation, const std::string& id);
  void submit_all(ShardOperation& operation, std::vector<Request> requests);
  void abort_timed_out(ShardOperation& operation);
  void expire_ids(ShardOperation& operation);
  void set_gauges(const metrics::TransactionCounts& now);
  void update_gauges();

  const Parts p_;
  TransactionShard shard_;
  ShardScheduler schedule_;
  int16_t feature_level_ = 0;
  bool stores_last_epoch_ = false;  // all brokers have moldau.version 4
  std::map<std::string, Ending> ending_;
  std::map<uint64_t, Request> waiting_for_id_;
  uint64_t last_wait_ = 0;
  DeadlineQueue<Deadline> deadlines_;
  std::string expire_from_;
  size_t expired_ = 0;                 // in the pass that is under way
  metrics::TransactionCounts gauges_;  // this shard's part of p_.counts
  io::Lifetime loaded_;
};

}  // namespace moldau
