// Shard: the state that a coordinator keeps for one partition of its topic. A coordinator implements this interface, usually as a
// thin layer over a pure class. The runtime loads the shard, runs operations on it, and unloads it.
//
// Owner: the partition's lane. During loading, replay() and replay_end_transaction() run in the pool, one call at a time.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "coordinator/common/shard_write.h"
#include "metadata/replay/image_replay.h"

namespace moldau {

template <class Value>
using ShardReply = std::move_only_function<void(Result<Value>)>;

class ShardOperation;

// Runs a later operation of one shard, in a task of its own. Call it on the shard's lane. Once the shard is unloaded it does
// nothing, so a callback from one leader epoch never reaches the shard of another.
using ShardScheduler = std::function<void(std::move_only_function<void(ShardOperation&)>)>;

// What a shard can do during one operation. Do not keep it beyond the call that received it.
class ShardOperation {
 public:
  virtual Moment now() const = 0;
  // Appends to the partition's log, and returns the log's error. If a write that is not atomic fails, its earlier batches stay.
  virtual ErrorCode append(const ShardWrite& write) = 0;
  // Calls `done` after this operation, once everything appended so far is committed. Errors: COORDINATOR_NOT_AVAILABLE after the
  // commit timeout, NOT_COORDINATOR if the shard is unloaded first.
  virtual void when_committed(std::move_only_function<void(ErrorCode)> done) = 0;
  // Like when_committed(), and then waits until this broker has synced those records.
  virtual void when_durable(std::move_only_function<void(ErrorCode)> done) = 0;
  // Deletes the records below `offset` once everything appended so far, which replaces them, is durable.
  virtual void delete_before(Offset offset, std::move_only_function<void(ErrorCode)> done) = 0;
  // The result may be kept.
  virtual ShardScheduler scheduler() = 0;

  // Replies with `result` at that time, or with that error.
  template <class Value>
  void respond(ShardReply<Value> reply, Result<Value> result) {
    when_committed([reply = std::move(reply), result = std::move(result)](ErrorCode error) mutable {
      if (error != ErrorCode::kNone) return reply(fail(error));
      reply(std::move(result));
    });
  }

 protected:
  ~ShardOperation() = default;
};

class Shard {
 public:
  virtual ~Shard() = default;

  // Loading skips a record for which this fails. `producer` is kNoProducerId outside of transactions.
  virtual Status replay(Bytes key, std::optional<Bytes> value, Offset offset, ProducerId producer) = 0;
  virtual void replay_end_transaction(ProducerId producer, bool committed) = 0;

  // The whole log is replayed. `change` was the newest when loading began; on_image() gets each later one, in order.
  virtual void on_loaded(ShardOperation& operation, const ImageChange& change) = 0;
  virtual void on_image(ShardOperation& operation, const ImageChange& change) = 0;

  // The runtime reads this after each operation, and calls on_deadline() for as long as it is not in the future.
  virtual std::optional<Instant> next_deadline() const = 0;
  virtual void on_deadline(ShardOperation& operation) = 0;

  // The last call to a shard that was loaded. It fails the replies that the shard has kept.
  virtual void on_unloaded() = 0;
};

struct ShardIdentity {
  std::string name;  // for the log: topic-partition
  PartitionId partition;
  int32_t partitions = 0;              // keys are hashed over this many
  LeaderEpoch epoch = kNoLeaderEpoch;  // Kafka's coordinator epoch
  size_t lane = 0;                     // the index of the data lane that runs the shard
  Offset log_end{0};                   // loading replays the records below it
};

}  // namespace moldau
