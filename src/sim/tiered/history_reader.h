// HistoryReader: reads and searches the tiered partitions at random offsets, and compares the results with the committed batches.
//
//   remote read          a fetch returns the committed batches, unchanged and without a gap
//   aborted read         read_committed skips exactly the aborted batches
//   false out of range   a leader does not refuse an offset of its log
//   remote search        a search by time finds the first record that is late enough
//
// Owner: one lane of a client node.
#pragma once
#include <deque>

#include "sim/clients/topic_requests.h"
#include "sim/tiered/tier_ledger.h"

namespace moldau::sim {

class HistoryReader {
 public:
  struct Range {
    TopicPartition id;
    int64_t offset = 0, end = 0;
  };

  HistoryReader(const ClientWorld& clients, const ClusterInvariants& invariants, const TierLedger& tier)
      : clients_(clients), invariants_(invariants), tier_(tier), client_(clients) {}

  void start() { next(); }
  // Ends the random reads. It reads these ranges from the leaders, except for what lies below the log start.
  void read(std::deque<Range> ranges);
  const std::deque<Range>& unread() const { return ranges_; }

 private:
  struct Request {
    TopicPartition id;
    std::string topic;
    BrokerId broker;
    int32_t leader_epoch = 0;
    int64_t offset = 0;
    size_t strikes = 0;  // on its partition, before it was sent
    bool to_leader = false, is_remote = false, committed_only = false;

    Destination destination() const {
      return {Destination::Kind::kBroker, "node" + std::to_string(broker.value)};
    }
  };

  void next();
  void pause(int64_t max_ms);
  void choose_range();
  bool prepare(Range& range);
  void fetch();
  void search();
  // These two return the next offset to read.
  int64_t check_fetch(const protocol::FetchResponse::PartitionData& fetched);
  int64_t check_batches(const protocol::FetchResponse::PartitionData& fetched);
  void check_visibility(const ShadowBatch& batch, bool is_visible);
  void check_damaged_batch(int64_t offset);
  void check_search(WallMs timestamp, int64_t found);
  const PartitionLedger& ledger() const { return invariants_.partitions().at(request_.id); }
  bool is_comparable() const;
  void violate(std::string_view invariant, const std::string& text);

  const ClientWorld& clients_;
  const ClusterInvariants& invariants_;
  const TierLedger& tier_;
  RoutingClient client_;
  RecordReader records_;
  std::deque<Range> ranges_;
  bool reads_at_random_ = true;
  Request request_;  // the latest
};

}  // namespace moldau::sim
