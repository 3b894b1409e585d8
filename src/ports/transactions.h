// TransactionsPort: the transaction coordinator of this broker, for request handlers.
//
// Call a method on `from`, which may be any data lane. The callback runs there, once, when its result is committed. Besides the
// errors of the operation there are NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS and COORDINATOR_NOT_AVAILABLE.
#pragma once
#include <functional>
#include <vector>

#include "base/transaction.h"
#include "metadata/cluster_image.h"
#include "ports/request_context.h"
#include "protocol/messages/describe_transactions.h"
#include "protocol/messages/list_transactions.h"

namespace moldau::ports {

struct PartitionMarker {
  NamedPartition partition;
  TransactionMarker marker;
};

using ProducerDone = std::move_only_function<void(Result<ProducerIdAndEpoch>)>;
using ErrorsDone = std::move_only_function<void(std::vector<ErrorCode>)>;  // one for each partition, in order

class TransactionsPort {
 public:
  virtual ~TransactionsPort() = default;

  // The partition of __transaction_state that holds the id. `state_topic` has at least one partition.
  virtual PartitionId partition_for(const io::Lane& from, const TopicImage& state_topic,
                                    std::string_view transactional_id) const = 0;

  virtual void init_producer(io::Lane& from, InitProducer request, ProducerDone done) = 0;
  virtual void add_partitions(io::Lane& from, AddPartitions request, ErrorsDone done) = 0;
  // The result is the id and the epoch of the producer's next transaction.
  virtual void end_transaction(io::Lane& from, EndTransaction request, ProducerDone done) = 0;
  virtual void describe(io::Lane& from, Kept<protocol::DescribeTransactionsRequest> request,
                        Answer<protocol::DescribeTransactionsResponse> done) = 0;
  virtual void list(io::Lane& from, Kept<protocol::ListTransactionsRequest> request,
                    Answer<protocol::ListTransactionsResponse> done) = 0;

  // Appends markers to partitions that this broker leads, and waits for their replicas as acks=all does.
  virtual void write_markers(io::Lane& from, std::vector<PartitionMarker> markers, ErrorsDone done) = 0;
  // While commits are held, end_transaction() lets them wait. A hold soon ends by itself.
  virtual void hold_commits(io::Lane& from, bool hold, io::Task done) = 0;
};

}  // namespace moldau::ports
