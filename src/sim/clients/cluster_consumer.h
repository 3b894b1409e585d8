// ClusterConsumer: reads one partition from the beginning, wherever its leader is, and now and then asks where it ends.
// Owner: one lane of a client node.
#pragma once
#include "protocol/messages/fetch.h"
#include "record/record_reader.h"
#include "sim/clients/cluster_client.h"

namespace moldau::sim {

struct ClusterConsumerOptions {
  int32_t client = 0;
  PartitionTarget target;
  int32_t max_bytes = 10'000;
  int32_t min_bytes = 1;
  int16_t version = 12;  // of Fetch, at most 12
  bool committed_only = false;
  bool uses_session = false;
  bool resets_offset = true;  // otherwise OFFSET_OUT_OF_RANGE is a forbidden error
};

class ClusterConsumer final : public ClusterClient {
 public:
  ClusterConsumer(ClientWorld& world, ClusterConsumerOptions options)
      : ClusterClient(world), options_(std::move(options)) {}
  const ClusterConsumerOptions& options() const { return options_; }
  int64_t position() const { return position_; }
  int64_t answers() const { return answers_; }     // to polls
  int64_t log_end() const { return end_; }         // as last told
  int32_t epoch() const { return leader_epoch_; }  // that the last answer was in

 private:
  const PartitionTarget* leader_of() const override { return &options_.target; }
  void on_ready() override { next(); }
  void on_lost() override;
  void next();
  void poll();
  void on_polled(const protocol::FetchResponse::PartitionData& partition);
  void list();
  void begin_anew();  // where the log begins
  std::vector<SeenRecord> records_of(Bytes batches);

  ClusterConsumerOptions options_;
  RecordReader reader_;
  int32_t operation_ = 0;  // under way; 0: none
  int32_t session_id_ = 0;
  int32_t session_epoch_ = 0;
  int64_t position_ = 0;
  int64_t answers_ = 0;
  int64_t end_ = -1;
};

}  // namespace moldau::sim
