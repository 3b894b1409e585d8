// ShardHost: runs one shard for one leader epoch of its partition.
//
//   loading ──► active      the log is replayed up to its end
//   loading ──► inactive    the log cannot be read; the broker logs the reason
//   any     ──► inactive    unload(): all waiting requests get NOT_COORDINATOR
//
// Invariants
//   SH1  An operation is planned, appended and replayed in one task. Operations never interleave.
//   SH2  A response leaves when everything appended before it is committed, in the order of the operations.
//   SH3  No callback runs inside an operation, so a callback may start the next operation at once.
//   SH4  While it is loading, the shard belongs to ShardLoad.
//
// Owner: the partition's lane.
#pragma once
#include <memory>
#include <span>
#include <vector>

#include "base/assert.h"
#include "base/transaction.h"
#include "coordinator/runtime/shard.h"
#include "io/lifetime.h"
#include "io/runtime.h"
#include "record/batch_header.h"

namespace moldau {

class CommitQueue;
class Partition;
class ShardLoad;

struct ShardOptions {
  Duration commit_timeout = std::chrono::seconds(5);
  int32_t load_buffer_bytes = 5242880;
  Codec codec = Codec::kNone;
};

class ShardHost final : private ShardOperation {
 public:
  ShardHost(io::Runtime& runtime, io::Lane& lane, std::shared_ptr<Partition> partition,
            const ShardOptions& options);
  ~ShardHost();
  ShardHost(const ShardHost&) = delete;
  ShardHost& operator=(const ShardHost&) = delete;

  void load(std::unique_ptr<Shard> shard, ImageChange newest);
  void on_image(const ImageChange& change);
  void unload();

  // NONE if the shard is active, otherwise COORDINATOR_LOAD_IN_PROGRESS or NOT_COORDINATOR.
  ErrorCode availability() const;
  // Another broker may run this shard by now, so clients should look for their coordinator.
  bool is_cut_off() const;

  // Runs `operation(Shard&, ShardOperation&)` on the active shard.
  template <class Operation>
  void operate(Operation&& operation) {
    ASSERT(lane_.inside() && shard_ && !operating_, "SH1");
    operating_ = true;
    operation(*shard_, static_cast<ShardOperation&>(*this));
    operating_ = false;
    needs_lease_ = true;
    after_operation();
  }

  // For the running operation: it may respond although this broker may have been replaced.
  void waive_lease() { needs_lease_ = false; }

  // Like operate(), but the operation's records belong to the writer's transaction (KIP-447). It waits until the transaction's
  // coordinator has confirmed the partition. If that fails, or the shard is unloaded meanwhile, `operation` gets the error.
  struct Active {
    Shard& shard;
    ShardOperation& operation;
  };
  void operate_in_transaction(TransactionalWriter writer,
                              std::move_only_function<void(std::expected<Active, ErrorCode>)> operation);
  // Appends the marker to the active shard's log and replays it. `done` runs once it is committed, or with storing_error().
  void end_transaction(const TransactionMarker& marker, std::move_only_function<void(ErrorCode)> done);

 private:
  struct Transaction {
    ProducerIdAndEpoch producer;
    uint64_t guard = 0;  // a VerificationGuard
  };

  Moment now() const override;
  ErrorCode append(const ShardWrite& write) override;
  void when_committed(std::move_only_function<void(ErrorCode)> done) override;
  void when_durable(std::move_only_function<void(ErrorCode)> done) override;
  void delete_before(Offset offset, std::move_only_function<void(ErrorCode)> done) override;
  ShardScheduler scheduler() override;

  void on_loaded(Result<std::unique_ptr<Shard>> loaded);
  ErrorCode append_batch(std::span<const CoordinatorRecord> records, const ShardWrite& write);
  void after_operation();
  void on_deadline();

  io::Runtime& runtime_;
  io::Lane& lane_;
  std::shared_ptr<Partition> partition_;
  const ShardOptions options_;
  std::shared_ptr<ShardLoad> load_;   // set while loading
  std::vector<ImageChange> changes_;  // since loading began
  std::unique_ptr<Shard> shard_;      // set while active
  std::shared_ptr<CommitQueue> commits_;
  Offset appended_end_{0};
  bool operating_ = false;
  bool needs_lease_ = true;  // the running operation; after a write, the commit proves the leadership
  std::optional<Transaction> transaction_;  // of the running operation
  io::Timer deadline_timer_;
  std::optional<Instant> timer_set_for_;
  io::Lifetime lifetime_;  // ends with unload()
};

}  // namespace moldau
