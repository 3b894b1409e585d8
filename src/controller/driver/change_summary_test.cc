#include "controller/driver/change_summary.h"

#include <gtest/gtest.h>

#include "metadata/record_buffer.h"
#include "protocol/metadata/config_record.h"

namespace moldau {
namespace {

using Lines = std::vector<std::string>;

Lines lines_of_change(const PartitionRegistration& before, const PartitionRegistration& after) {
  ChangeSummary summary;
  summary.on_partition({.name = "t"}, PartitionId(0), &before, after);
  return summary.take_lines();
}

void set_config(ChangeSummary& summary, const ConfigResource& resource, std::string_view key,
                std::optional<std::string_view> value) {
  RecordBuffer records;
  records.add(protocol::ConfigRecord{static_cast<int8_t>(resource.type), resource.name, key, value}, 0);
  summary.begin_record(records[0]);
  summary.on_config(resource);
}

TEST(ChangeSummary, DistinguishesTheStepsOfAReassignment) {
  const PartitionRegistration old{.replicas = {1, 2}};
  const PartitionRegistration moving{.replicas = {1, 3, 2}, .removing_replicas = {2}, .adding_replicas = {3}};
  const PartitionRegistration moved{.replicas = {1, 3}};
  EXPECT_EQ(lines_of_change(old, moving),
            Lines{"started the reassignment of 1 partition: t-0 [1,2] -> [1,3]"});
  EXPECT_EQ(lines_of_change(moving, moved),
            Lines{"completed the reassignment of 1 partition: t-0 [1,2] -> [1,3]"});
  EXPECT_EQ(lines_of_change(moving, old),
            Lines{"cancelled the reassignment of 1 partition: t-0 [1,3,2] -> [1,2]"});
  EXPECT_EQ(lines_of_change(old, {.replicas = {2, 1}}),
            Lines{"completed the reassignment of 1 partition: t-0 [1,2] -> [2,1]"});
  EXPECT_EQ(lines_of_change({.replicas = {1, -1}}, old),
            Lines{"filled placeholder replicas of 1 partition: t-0 [1,-1] -> [1,2]"});
}

TEST(ChangeSummary, ReportsLeadersAndIsrs) {
  const PartitionRegistration both{.isr = {1, 2}, .leader = BrokerId(1)};
  const PartitionRegistration second{.isr = {2}, .leader = BrokerId(2)};
  EXPECT_EQ(lines_of_change(both, second), (Lines{"elected a new leader for 1 partition: t-0 1 -> 2",
                                                  "shrank the ISR of 1 partition: t-0 [1,2] -> [2]"}));
  EXPECT_EQ(lines_of_change(second, {.isr = {2}}), Lines{"found no leader for 1 partition: t-0 2 -> none"});
  EXPECT_EQ(lines_of_change(second, {.isr = {2, 1}, .leader = BrokerId(2)}),
            Lines{"expanded the ISR of 1 partition: t-0 [2] -> [2,1]"});
}

TEST(ChangeSummary, L1_TenThousandTopicsGiveFewShortLines) {
  ChangeSummary summary;
  const PartitionRegistration led{.replicas = {1}, .leader = BrokerId(1)};
  for (int i = 0; i < 10'000; ++i) {
    const TopicImage topic{.name = "t" + std::to_string(i)};
    summary.on_topic_created(topic);
    set_config(summary, {ConfigType::kTopic, topic.name}, "cleanup.policy", std::string(1000, 'x'));
    summary.on_partition(topic, PartitionId(0), nullptr, led);
    summary.on_partition(topic, PartitionId(0), &led, {.replicas = {1}});
  }
  const Lines lines = summary.take_lines();
  ASSERT_EQ(lines.size(), ChangeSummary::kMaxLinesPerKind + 2);
  EXPECT_EQ(lines[ChangeSummary::kMaxLinesPerKind], "created 9950 more topics");
  EXPECT_TRUE(lines.back().ends_with("t4-0 1 -> none and 9995 more")) << lines.back();
  for (const std::string& line : lines) EXPECT_LT(line.size(), 250u);
  EXPECT_EQ(summary.take_lines(), Lines{});
}

TEST(ChangeSummary, L2_HidesPasswordsAndUnknownKeys) {
  ChangeSummary summary;
  const ConfigResource all{ConfigType::kBroker, ""};
  set_config(summary, all, "listener.name.a.ssl.key.password", "secret");
  set_config(summary, all, "my.token", "secret");
  set_config(summary, all, "compression.type", "a\"\n");
  set_config(summary, all, "log.retention.ms", std::nullopt);
  EXPECT_EQ(summary.take_lines(),
            Lines{R"(changed the configuration of all brokers: "listener.name.a.ssl.key.password"=[hidden], )"
                  R"("my.token"=[hidden], compression.type="a\"\n", log.retention.ms deleted)"});
}

}  // namespace
}  // namespace moldau
