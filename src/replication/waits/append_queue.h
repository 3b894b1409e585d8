// Produce requests that can't be finished at once: their batch is validated in the pool, or a schema has to be loaded, or the log has to
// open a file in the pool, or an earlier append to the partition waits for one of these. Owner: the partition's lane.
//
// Invariants
//   Q1  a partition's appends are validated and written one at a time, in the order of their arrival
//   Q2  a queued append has its own copy of the batch, and the copies of a lane have at most kMaxLaneBytes
//   Q3  a lane has at most one validation in the pool, so codec memory is that of two validators for each lane
#pragma once
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <utility>

#include "io/blocking_pool.h"
#include "io/lifetime.h"
#include "log/state/append_origin.h"
#include "ports/partitions.h"
#include "record/produce_validator.h"
#include "replication/ack_policy.h"
#include "replication/waits/schema_check.h"

namespace moldau {

// One for each lane.
class BatchValidator {
 public:
  using Done = std::move_only_function<void(ProduceVerdict)>;

  BatchValidator(io::Lane& lane, io::BlockingPool& pool) : lane_(lane), pool_(pool) {}

  // Empty if decompressing or recompressing the batch would hold up the lane for more than a few milliseconds, or if `schemas` cannot decide there.
  std::optional<ProduceVerdict> validate_if_cheap(Bytes batch, const ProduceRules& rules,
                                                  SchemaCheck* schemas = nullptr);
  void validate_in_pool(Buffer batch, const ProduceRules& rules, std::shared_ptr<SchemaCheck> schemas,
                        Done done);

 private:
  struct Job {
    Buffer batch;
    ProduceRules rules;
    std::shared_ptr<SchemaCheck> schemas;
    Done done;
  };
  std::optional<ProduceVerdict> validate_on_lane(Bytes batch, const ProduceRules& rules,
                                                 SchemaCheck* schemas);
  void start_job();

  io::Lane& lane_;
  io::BlockingPool& pool_;
  ProduceValidator on_lane_;
  std::shared_ptr<ProduceValidator> in_pool_;  // created for the first job
  std::list<Job> jobs_;                        // the first one is in the pool
  io::Lifetime lifetime_;
};

inline constexpr int16_t kFirstProduceWithImplicitAdd = 12;  // KIP-890

struct AppendCall {
  MutableBytes batches;
  int16_t acks;
  int16_t produce_version;
  int32_t timeout_ms = 0;
  AckPolicy policy{};  // with acks=-1
  AppendOrigin origin = AppendOrigin::kClient;
  int16_t transaction_version = 0;  // of a marker
  uint64_t guard = 0;               // the VerificationGuard of a transaction's first batch
};

struct QueuedAppend {
  AppendCall call;
  Buffer batch = {};  // call.batches points into it
  std::optional<ProduceVerdict> verdict = {};
  std::shared_ptr<SchemaCheck> schemas = {};  // until the verdict is final
  bool costly = false;                        // validate_if_cheap() has declined it
  bool opened = false;                        // the pool has opened files for it
  std::move_only_function<void(ports::AppendOutcome)> done = {};
  std::string transactional_id = {};  // while it waits for verification
};

// One for each partition.
class AppendQueue {
 public:
  // Request memory usually stops clients long before this. But it no longer counts the requests of closed connections.
  static constexpr size_t kMaxLaneBytes = size_t{256} << 20;

  AppendQueue(io::Lane& lane, size_t& lane_bytes) : lane_(lane), lane_bytes_(lane_bytes) {}

  bool empty() const { return appends_.empty(); }
  bool has_room_for(const AppendCall& call) const;
  void push(QueuedAppend append);
  // The first append, unless it waits.
  QueuedAppend* ready() const { return waiting_ || empty() ? nullptr : appends_.front().get(); }
  std::shared_ptr<QueuedAppend> pop();
  // The first append waits until the returned callback runs, which then calls `step(append, arguments...)`. The callback does nothing
  // if the append was abandoned or the queue is destroyed.
  template <class Step>
  auto wait(Step step) {
    waiting_ = true;
    return [this, first = std::weak_ptr(appends_.front()),
            step = std::move(step)]<class... Args>(Args&&... args) {
      const auto append = first.lock();
      if (!append) return;
      waiting_ = false;
      step(*append, std::forward<Args>(args)...);
    };
  }
  // Completes all with NOT_LEADER_OR_FOLLOWER, in tasks of their own.
  void abandon(const ports::KnownLeader& leader);

 private:
  io::Lane& lane_;
  size_t& lane_bytes_;
  std::list<std::shared_ptr<QueuedAppend>> appends_;
  bool waiting_ = false;
};

}  // namespace moldau
