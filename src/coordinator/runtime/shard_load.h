// ShardLoad: replays a partition's log into a shard, one buffer at a time. The pool reads, decompresses and replays. The lane only
// looks up where the next bytes are, so a large log holds up no lane.
// Owner: the partition's lane. Tasks in the pool keep it alive.
#pragma once
#include <functional>
#include <memory>

#include "coordinator/runtime/shard.h"
#include "io/runtime.h"
#include "record/batch_walk.h"
#include "record/record_reader.h"
#include "replication/partition/partition.h"

namespace moldau {

class ShardLoad : public std::enable_shared_from_this<ShardLoad> {
 public:
  using Done = std::move_only_function<void(Result<std::unique_ptr<Shard>>)>;

  // Loads up to the present log end offset. `done` may run inside start(), and does not run after cancel().
  ShardLoad(io::Runtime& runtime, io::Lane& lane, std::shared_ptr<Partition> partition,
            std::unique_ptr<Shard> shard, int32_t buffer_bytes, Done done);
  void start() { read_next(nullptr); }
  void cancel() { done_ = {}; }

 private:
  void read_next(const std::shared_ptr<ColdRead>& completed);
  void retry_later(const Error& error);
  Status replay(const io::FileRange& range);  // in the pool
  bool accepts_offset(const NextBatch& batch, const NextBatch& following, bool is_first,
                      bool has_looked_ahead);
  Status replay_batch(const NextBatch& stored);
  void replay_marker(const BatchHeader& batch, const RecordView& record);
  void finish(const Status& outcome);

  io::Logger& logger_;
  io::Lane& lane_;
  io::BlockingPool& pool_;
  std::shared_ptr<Partition> partition_;
  std::unique_ptr<Shard> shard_;
  const int32_t buffer_bytes_;
  Done done_;
  io::Timer retry_;
  RecordReader reader_{RecordLimits::stored()};
  std::string buffer_;
  Offset next_;
  Offset end_;
  bool looks_ahead_ = false;  // the next batch follows a gap, and only its successor can confirm its offset
  int64_t skipped_ = 0;       // records that the shard could not decode
};

}  // namespace moldau
