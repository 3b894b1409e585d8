// Sender: sends records to the partitions of one topic, a round at a time, and sends again what failed in a way that
// passes. Idempotent where the brokers let it be, so that nothing is in the topic twice.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/partitioners.h"
#include "client/record_text.h"
#include "client/topics.h"
#include "record/batch_builder.h"
#include "record/compressor.h"

namespace moldau::client {

struct SenderOptions {
  int16_t acks = -1;
  Codec codec = Codec::kNone;
};

class Sender {
 public:
  struct Sent {  // to one partition
    int64_t records = 0;
    int64_t first_offset = -1, last_offset = -1;  // -1: with acks=0 nobody knows
  };

  Sender(Cluster& cluster, TopicInfo topic, SenderOptions options);

  Status begin();  // gets a producer id
  // Where a record without partition goes: by its key, else to the same as the others of this round.
  int32_t choose_partition(const RecordToSend& record);
  const Partitioner* partitioner() const { return partitioner_; }  // null until a key has needed one
  int32_t partition_count() const { return static_cast<int32_t>(topic_.partitions.size()); }
  bool has_partition(int32_t index) const { return topic_.partition(index) != nullptr; }
  void add(const RecordToSend& record, int32_t partition, WallMs now);
  size_t bytes() const { return bytes_; }  // of what waits
  // Whether to flush() before the next record.
  bool is_full() const { return has_full_batch_ || bytes_ >= round_bytes_; }
  // Sends what waits; returns when all of it is acknowledged. Error: a sentence; the rest is given up.
  Status flush();
  const std::map<int32_t, Sent>& sent() const { return sent_; }

 private:
  struct Batch {
    std::unique_ptr<BatchBuilder> builder;
    std::string bytes;
    int32_t records = 0;
    size_t plain_size = 0;  // before compression
  };
  // Below the 1 MiB that brokers take by default.
  static constexpr size_t kFullBatchBytes = 512 << 10;

  Batch& open_batch(int32_t partition);
  Status send_in_halves(int32_t partition, const Batch& batch);
  Status send_round(std::map<int32_t, Batch>& batches, ErrorCode& passes);
  Status take(std::map<int32_t, Batch>& batches, int32_t partition, ErrorCode error, int64_t base_offset,
              const std::string& message, ErrorCode& passes);
  void acknowledged(std::map<int32_t, Batch>& batches, int32_t partition, int64_t base_offset);

  Cluster& cluster_;
  TopicInfo topic_;
  SenderOptions options_;
  const Partitioner* partitioner_ = nullptr;
  ProducerId producer_id_ = kNoProducerId;
  ProducerEpoch producer_epoch_ = kNoProducerEpoch;
  std::map<int32_t, int32_t> next_sequence_;
  std::map<int32_t, Batch> waiting_;  // by partition
  std::map<int32_t, Batch> too_large_;
  std::map<int32_t, Sent> sent_;
  size_t bytes_ = 0;
  size_t round_ = 0;
  size_t round_bytes_ = kFullBatchBytes;  // grows while rounds are quick
  size_t batch_bytes_ = kFullBatchBytes;  // shrinks if the topic refuses a batch as too large
  bool has_full_batch_ = false;
  Compressor compressor_;
};

}  // namespace moldau::client
