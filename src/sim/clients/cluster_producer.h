// ClusterProducer: sends batches to one partition, wherever its leader is. Three kinds:
//   idempotent   a few batches in flight; what isn't acknowledged is sent again, in order and with its sequence numbers
//                As librdkafka does, it takes a batch's success for the success of all earlier ones.
//   plain        acks=all, one batch at a time, each sent once: what got no answer may be there or not
//   leader only  the same with acks=1: it may be lost with the leader
// Owner: one lane of a client node.
#pragma once
#include <deque>

#include "base/error_code.h"
#include "base/ids.h"
#include "protocol/messages/produce.h"
#include "sim/clients/cluster_client.h"

namespace moldau::sim {

enum class ProducerKind : uint8_t { kIdempotent, kPlain, kLeaderOnly };

struct ClusterProducerOptions {
  int32_t client = 0;
  PartitionTarget target;
  ProducerKind kind = ProducerKind::kIdempotent;
  int in_flight = 5;                   // at most 5
  int pause_ms = 100;                  // at most, before the next batch
  int batches_per_id = 0;              // an idempotent one then starts again as a new producer; 0: never
  int large_record_bytes = 0;          // added to the first record of each id
  uint64_t pause_percent = 70;         // of the batches are followed by a pause
  uint64_t uncompressed_percent = 80;  // the other batches draw their codec
  int16_t version = 9;                 // of Produce, at most 12
};

class ClusterProducer final : public ClusterClient {
 public:
  ClusterProducer(ClientWorld& world, ClusterProducerOptions options)
      : ClusterClient(world), options_(std::move(options)) {}
  void stop_sending() { stopping_ = true; }  // what is in flight is finished
  void resume_sending() {
    stopping_ = false;
    if (connection_ && !waiting_) pump();
  }
  bool idle() const { return window_.empty(); }
  int64_t acknowledged() const { return acknowledged_; }
  int64_t last_acknowledged_offset() const { return last_acknowledged_offset_; }
  const ClusterProducerOptions& options() const { return options_; }

 private:
  struct Batch {
    int32_t operation = 0;
    std::string bytes;
    int32_t attempts = 0;
    bool sent = false;
    bool failed = false;  // on this connection
  };
  const PartitionTarget* leader_of() const override { return &options_.target; }
  void on_ready() override;
  void on_lost() override;
  bool is_idempotent() const { return options_.kind == ProducerKind::kIdempotent; }
  void get_producer_id();
  void pump();
  void make_batch();
  void send(Batch& batch);
  void on_answer(int32_t operation, const protocol::ProduceResponse& response);
  void on_acknowledged(int32_t operation, int64_t offset);
  bool has_used_up_id() const {
    return is_idempotent() && options_.batches_per_id > 0 && batches_of_id_ >= options_.batches_per_id;
  }
  bool may_be_out_of_order(const Batch& batch);
  void report_forbidden(ErrorCode error);
  void give_up(const Batch& batch);  // an operation whose outcome nobody will know

  ClusterProducerOptions options_;
  std::deque<Batch> window_;
  ProducerId id_ = kNoProducerId;
  ProducerEpoch epoch_ = kNoProducerEpoch;
  int32_t next_sequence_ = 0;
  int64_t last_acknowledged_offset_ = 0;
  int batches_of_id_ = 0;
  int64_t acknowledged_ = 0;
  bool ready_ = false;    // connected to the leader
  bool waiting_ = false;  // before the next batch
  bool stopping_ = false;
  io::Timer pause_;
};

}  // namespace moldau::sim
