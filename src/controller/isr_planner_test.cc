#include "controller/isr_planner.h"

#include <gtest/gtest.h>

#include "controller/testdata/controller_requests.h"

namespace moldau {
namespace {

TEST(IsrPlanner, AReplicaInAnOfflineDirectoryCannotJoin) {
  test::FakeCluster cluster;
  cluster.broker(2).dirs.push_back(Uuid{9, 2002});
  cluster.start({1, 2});
  cluster.settle();
  test::create(cluster, "t", {{1, 2}});
  test::assign_directory(cluster, 2, "t", 0, 1);
  cluster.broker(2).offline = {Uuid{9, 2002}};
  cluster.settle();
  const PartitionRegistration& partition = *test::partition(cluster, "t");
  ASSERT_EQ(partition.isr.to_vector(), std::vector{1});
  ASSERT_TRUE(cluster.is_serving(BrokerId(2)));

  protocol::AlterPartitionRequest request;
  request.broker_id = 1;
  request.broker_epoch = cluster.image().broker(BrokerId(1))->epoch.value;
  auto& topic = request.topics.emplace_back();
  topic.topic_id = cluster.image().topic("t")->id;
  auto& wish = topic.partitions.emplace_back();
  wish.leader_epoch = partition.leader_epoch.value;
  wish.partition_epoch = partition.partition_epoch.value;
  wish.new_isr = {1, 2};
  const auto plan = plan_alter_partition(cluster.view(), request, 2);
  ASSERT_TRUE(plan);
  EXPECT_EQ(static_cast<ErrorCode>(plan->response.topics.at(0).partitions.at(0).error_code),
            ErrorCode::kIneligibleReplica);
  EXPECT_TRUE(plan->records.empty());
}

}  // namespace
}  // namespace moldau
