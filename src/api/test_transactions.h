// For tests: a transactions port that responds at once with the error that the test has set.
#pragma once
#include <vector>

#include "base/java_text.h"
#include "ports/transactions.h"

namespace moldau::api::testing {

class TestTransactions final : public ports::TransactionsPort {
 public:
  PartitionId partition_for(const io::Lane& /*from*/, const TopicImage& state_topic,
                            std::string_view id) const override {
    return PartitionId(coordinator_partition(id, static_cast<int32_t>(state_topic.partitions.size())));
  }
  void init_producer(io::Lane& /*from*/, InitProducer /*request*/, ports::ProducerDone done) override {
    done(fail(error));
  }
  void add_partitions(io::Lane& /*from*/, AddPartitions request, ports::ErrorsDone done) override {
    done(std::vector(request.partitions.size(), error));
  }
  void hold_commits(io::Lane& /*from*/, bool /*hold*/, io::Task done) override { done(); }
  void end_transaction(io::Lane& /*from*/, EndTransaction /*request*/, ports::ProducerDone done) override {
    done(fail(error));
  }
  void describe(io::Lane& /*from*/, ports::Kept<protocol::DescribeTransactionsRequest> /*request*/,
                ports::Answer<protocol::DescribeTransactionsResponse> done) override {
    done(ports::Kept<protocol::DescribeTransactionsResponse>{});
  }
  void list(io::Lane& /*from*/, ports::Kept<protocol::ListTransactionsRequest> /*request*/,
            ports::Answer<protocol::ListTransactionsResponse> done) override {
    done(fail(error));
  }
  void write_markers(io::Lane& /*from*/, std::vector<ports::PartitionMarker> markers,
                     ports::ErrorsDone done) override {
    markers_written += markers.size();
    done(std::vector(markers.size(), error));
  }

  ErrorCode error = ErrorCode::kCoordinatorNotAvailable;
  size_t markers_written = 0;
};

}  // namespace moldau::api::testing
