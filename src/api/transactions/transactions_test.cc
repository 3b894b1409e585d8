#include <gtest/gtest.h>

#include "api/test_bench.h"
#include "metadata/topic_names.h"
#include "protocol/messages/add_partitions_to_txn.h"
#include "protocol/messages/write_txn_markers.h"

namespace moldau::api::testing {
namespace {

TEST(WriteTxnMarkers, EachProducerHasOneResult) {
  TestBench bench;
  bench.transactions.error = ErrorCode::kNotLeaderOrFollower;
  protocol::WriteTxnMarkersRequest request;
  request.markers = {{.producer_id = 7, .topics = {{"t", {0}}}},
                     {.producer_id = 8, .topics = {{"t", {0}}}},
                     {.producer_id = 7, .topics = {{"t", {1}}}}};
  const auto response = bench.ask(request, 1);
  ASSERT_EQ(response.markers.size(), 2U);
  EXPECT_EQ(response.markers[0].producer_id, 7);
  const auto& partitions = response.markers[0].topics.at(0).partitions;
  ASSERT_EQ(partitions.size(), 2U);
  EXPECT_EQ(partitions[1].partition_index, 1);
  EXPECT_EQ(static_cast<ErrorCode>(partitions[1].error_code), ErrorCode::kNotLeaderOrFollower);
}

TEST(WriteTxnMarkers, ARepeatedPartitionGetsOneMarker) {
  TestBench bench;
  protocol::WriteTxnMarkersRequest request;
  request.markers = {{.producer_id = 7, .topics = {{"t", {0, 0}}, {"t", {0, 1}}}}};
  EXPECT_EQ(bench.ask(request, 1).markers.at(0).topics.at(0).partitions.size(), 2U);
  EXPECT_EQ(bench.transactions.markers_written, 2U);
}

TEST(AddPartitionsToTxn, OnlyBrokersAddInternalTopics) {
  TestBench bench;
  bench.images.image = TestImage().broker(1).topic("t", 1).topic(kConsumerOffsetsTopic, 2).take();
  bench.transactions.error = ErrorCode::kNone;
  const auto error_of = [](const auto& topic) {
    return static_cast<ErrorCode>(topic.results_by_partition.at(0).partition_error_code);
  };
  protocol::AddPartitionsToTxnRequest of_client;
  of_client.v3_and_below_transactional_id = "id";
  of_client.v3_and_below_topics = {{"t", {0}}, {kConsumerOffsetsTopic, {0}}};
  const auto refused = bench.ask(of_client, 3).results_by_topic_v3_and_below;
  EXPECT_EQ(error_of(refused.at(0)), ErrorCode::kOperationNotAttempted);
  EXPECT_EQ(error_of(refused.at(1)), ErrorCode::kTopicAuthorizationFailed);

  protocol::AddPartitionsToTxnRequest of_broker;
  of_broker.transactions = {{.transactional_id = "id", .topics = of_client.v3_and_below_topics}};
  const auto added = bench.ask(of_broker, 4).results_by_transaction;
  EXPECT_EQ(error_of(added.at(0).topic_results.at(1)), ErrorCode::kNone);
}

}  // namespace
}  // namespace moldau::api::testing
