// TransactionCoordinator: the transactions of all partitions of __transaction_state that this broker leads. It turns requests into
// operations of the coordinator runtime. It also writes markers to this broker's partitions, and verifies transactions for them.
// Owner: the control lane. Each data lane owns its shards, its channels and its counts.
#pragma once
#include <memory>
#include <vector>

#include "coordinator/runtime/coordinator_runtime.h"
#include "coordinator/transaction/driver/commit_hold.h"
#include "coordinator/transaction/driver/hanging_transactions.h"
#include "coordinator/transaction/driver/hosted_transactions.h"
#include "coordinator/transaction/driver/transaction_verifier.h"

namespace moldau {

struct TransactionOptions {
  int32_t max_timeout_ms = 900'000;
  int32_t load_buffer_bytes = 5'242'880;
  Duration request_timeout = std::chrono::seconds(30);  // also limits the wait for replicas
  TransactionIntervals intervals;
  TransactionVerifier::Backoff add_backoff{std::chrono::milliseconds(20), std::chrono::milliseconds(100)};
  std::string listener;  // inter.broker.listener.name
};

class TransactionCoordinator final : public ports::TransactionsPort {
 public:
  struct Parts {  // all outlive it
    io::Runtime& runtime;
    Partitions& partitions;
    ShardTable& group_shards;  // markers for __consumer_offsets go through them
    ports::PeersPort& peers;
    ports::ProducerIdsPort& producer_ids;
    BrokerId self;
    TransactionOptions options;
    ports::ControllerPort* controller = nullptr;  // null: deleted topics get no markers
  };

  // Before any partition exists.
  explicit TransactionCoordinator(Parts parts);

  // On the control lane, after the change was applied to the partitions.
  void apply(const ImageChange& change);
  // On the control lane, where `done` runs too.
  void close(io::Task done);
  // On that lane.
  const metrics::TransactionCounts& counts(size_t lane) const { return lanes_[lane]->counts; }

  // ports::TransactionsPort
  PartitionId partition_for(const io::Lane& from, const TopicImage& state_topic,
                            std::string_view transactional_id) const override;
  void init_producer(io::Lane& from, InitProducer request, ports::ProducerDone done) override;
  void add_partitions(io::Lane& from, AddPartitions request, ports::ErrorsDone done) override;
  void end_transaction(io::Lane& from, EndTransaction request, ports::ProducerDone done) override;
  void describe(io::Lane& from, ports::Kept<protocol::DescribeTransactionsRequest> request,
                ports::Answer<protocol::DescribeTransactionsResponse> done) override;
  void list(io::Lane& from, ports::Kept<protocol::ListTransactionsRequest> request,
            ports::Answer<protocol::ListTransactionsResponse> done) override;
  void write_markers(io::Lane& from, std::vector<ports::PartitionMarker> markers,
                     ports::ErrorsDone done) override;
  void hold_commits(io::Lane& from, bool hold, io::Task done) override;

 private:
  struct alignas(64) LaneState {
    std::shared_ptr<const ClusterImage> image = std::make_shared<const ClusterImage>();
    metrics::TransactionCounts counts;
    std::unique_ptr<KeptMarkers> kept;
    std::unique_ptr<CommitHold> hold;
    std::unique_ptr<MarkerSender> markers;
    std::unique_ptr<TransactionVerifier> verifier;
    std::unique_ptr<HangingTransactions> hanging;
  };

  const LaneState& state_of(const io::Lane& lane) const;
  std::unique_ptr<HostedTransactions> make_shard(const ShardIdentity& identity);
  void append_markers(io::Lane& from, std::vector<ports::PartitionMarker> markers, ports::ErrorsDone done);
  void submit(io::Lane& from, HostedTransactions::Request request);

  const Parts p_;
  std::vector<std::unique_ptr<LaneState>> lanes_;
  CoordinatorRuntime<HostedTransactions> shards_;
};

}  // namespace moldau
