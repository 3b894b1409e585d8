#include "controller/status/vacancies.h"

#include <gtest/gtest.h>

#include "controller/admin/topic_deletion.h"
#include "controller/isr_planner.h"
#include "controller/placeholder_filling.h"
#include "controller/reassignment_planner.h"
#include "controller/testdata/large_cluster.h"
#include "protocol/metadata/partition_change_record.h"

namespace moldau {
namespace {

using News = std::vector<std::string>;

// Two brokers, and the option: topics of three replicas have one vacancy in each partition.
class VacanciesTest : public testing::Test {
 protected:
  VacanciesTest() { cluster_.options.broker_configs["enable.under.replicated.topic.creation"] = "true"; }

  // "partitions vacancies catching_up filled"
  std::string counts() {
    const Vacancies::Counts c = cluster_.observed().vacancies().counts();
    return std::to_string(c.partitions) + " " + std::to_string(c.vacancies) + " " +
           std::to_string(c.catching_up) + " " + std::to_string(c.filled);
  }
  News news() { return cluster_.observed().vacancies().take_news(); }
  void fill(int32_t broker) {
    cluster_.start(broker);
    cluster_.in_passes([&] { return std::optional(plan_filling(cluster_.view(), BrokerId(broker))); },
                       {Operation::kPlaceholderFilling, BrokerId(broker)});
  }
  void set_isr(const std::string& topic, int32_t partition, std::vector<int32_t> isr) {
    RecordBuffer records;
    protocol::PartitionChangeRecord change;
    change.topic_id = cluster_.image().topic(topic)->id;
    change.partition_id = partition;
    change.isr = std::move(isr);
    records.add(change, cluster_.image().metadata_version().partition_record);
    cluster_.apply(records, true);
  }
  void reassign(const std::string& topic, std::vector<int32_t> target) {
    protocol::AlterPartitionReassignmentsRequest request;
    request.topics.push_back({topic, {{0, std::move(target)}}});
    const auto plan = plan_reassignments(cluster_.view(), request);
    ASSERT_TRUE(plan && plan->response.responses[0].partitions[0].error_code == 0);
    cluster_.apply(plan->records, plan->atomic);
  }
  void remove(const std::string& topic) {
    RecordBuffer records;
    records.add(protocol::RemoveTopicRecord{.topic_id = cluster_.image().topic(topic)->id}, 0);
    cluster_.apply(records, true);
  }

  test::LargeCluster cluster_{2};
};

TEST_F(VacanciesTest, TheyAreCountedFromTheirCreationUntilTheirReplicasHaveCaughtUp) {
  cluster_.create_topics(1, 2);
  EXPECT_EQ(counts(), "2 2 0 0");
  EXPECT_EQ(news(), News{"created with placeholder replicas because too few brokers are active: topic "
                         "topic-0 (2 partitions, 2 "
                         "placeholders)"});
  fill(3);
  EXPECT_EQ(counts(), "0 0 2 2");
  EXPECT_EQ(news(), News{"all placeholder replicas are filled in: topic topic-0"});
  set_isr("topic-0", 0, {1, 2, 3});
  EXPECT_EQ(counts(), "0 0 1 2");
  set_isr("topic-0", 0, {1, 2});
  EXPECT_EQ(counts(), "0 0 1 2") << "it had caught up once: that it falls behind is another matter";
  remove("topic-0");
  EXPECT_EQ(counts(), "0 0 0 2");
  EXPECT_EQ(news(), News{});
}

TEST_F(VacanciesTest, ATopicIsToldFullWhenItsLastVacancyIsGone) {
  test::LargeCluster one(1);
  one.options.broker_configs["enable.under.replicated.topic.creation"] = "true";
  one.create_topics(1, 3);
  EXPECT_EQ(one.observed().vacancies().counts().vacancies, 6);
  one.observed().vacancies().take_news();
  for (int32_t broker : {2, 3}) {
    one.start(broker);
    one.in_passes([&] { return std::optional(plan_filling(one.view(), BrokerId(broker))); });
    EXPECT_EQ(one.observed().vacancies().take_news(),
              broker == 2 ? News{} : News{"all placeholder replicas are filled in: topic topic-0"});
  }
}

TEST_F(VacanciesTest, ManyTopicsAreOneLine) {
  cluster_.create_topics(7, 1);
  const News created = news();
  ASSERT_EQ(created.size(), 1u);
  EXPECT_TRUE(created[0].ends_with("topic topic-4 (1 partition, 1 placeholder) and 2 more")) << created[0];
  fill(3);
  EXPECT_EQ(news(), News{"all placeholder replicas are filled in: topic topic-0, topic topic-1, topic "
                         "topic-2, topic topic-3, topic "
                         "topic-4 and 2 more"});
}

TEST_F(VacanciesTest, AReassignmentThatDisplacesThemFillsNone) {
  cluster_.create_topics(1, 1);
  news();
  reassign("topic-0", {2, 1});
  EXPECT_EQ(counts(), "0 0 0 0");
  EXPECT_EQ(news(), News{"all placeholder replicas are filled in: topic topic-0"});
}

TEST_F(VacanciesTest, WhoCatchesUpNoMoreIsntWaitedFor) {
  cluster_.create_topics(1, 1);
  fill(3);
  EXPECT_EQ(counts(), "0 0 1 1");
  reassign("topic-0", {1, 2});
  EXPECT_EQ(counts(), "0 0 0 1");
}

TEST_F(VacanciesTest, AnotherControllerFindsThemInItsImage) {
  cluster_.create_topics(2, 3);
  fill(3);
  cluster_.die(3);
  cluster_.die(2);
  cluster_.options.broker_configs["min.insync.replicas"] = "1";
  cluster_.create_topics(1, 4);
  cluster_.observed().rebuild(cluster_.image());
  EXPECT_EQ(counts(), "4 8 0 0");
  EXPECT_EQ(news(), News{});
  fill(2);
  EXPECT_EQ(counts(), "4 4 4 4");
  remove("topic-2");
  EXPECT_EQ(counts(), "0 0 0 4");
  EXPECT_EQ(news(), News{});
}

}  // namespace
}  // namespace moldau
