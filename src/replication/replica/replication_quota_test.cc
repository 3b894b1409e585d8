#include "replication/replica/replication_quota.h"

#include <gtest/gtest.h>

namespace moldau {
namespace {

using namespace std::chrono_literals;

const TopicPartition kFirst{Uuid{1, 1}, PartitionId(0)};
const TopicPartition kSecond{Uuid{1, 1}, PartitionId(1)};

Instant at(Duration since) {
  return Instant(since);
}

TEST(ReplicationQuotaTest, a_list_names_partitions_and_brokers) {
  const auto listed = throttled_on(BrokerId(2), "0:1, 1:2,3:2,7:22");
  EXPECT_FALSE(listed.all);
  EXPECT_EQ(listed.some, (std::set{PartitionId(1), PartitionId(3)}));
  EXPECT_TRUE(throttled_on(BrokerId(2), "*").all);
  for (const char* none : {"", "none", "0:1", "x", ":", "1:", ",,", "0:2x"})
    EXPECT_TRUE(throttled_on(BrokerId(2), none).none()) << none;
}

TEST(ReplicationQuotaTest, only_what_is_listed_is_throttled_and_only_with_a_limit) {
  ReplicationQuota quota(11, 1s);
  quota.set_throttled(kFirst.topic_id, {.some = {kFirst.partition}});
  EXPECT_FALSE(quota.is_throttled(kFirst));
  quota.set_limit(1000);
  EXPECT_TRUE(quota.is_throttled(kFirst));
  EXPECT_FALSE(quota.is_throttled(kSecond));
  quota.set_throttled(kFirst.topic_id, {.all = true});
  EXPECT_TRUE(quota.is_throttled(kSecond));
  quota.set_throttled(kFirst.topic_id, {});
  EXPECT_FALSE(quota.is_throttled(kFirst));
}

TEST(ReplicationQuotaTest, the_average_of_all_windows_decides) {
  ReplicationQuota quota(11, 1s);
  quota.set_throttled(kFirst.topic_id, {.all = true});
  quota.set_limit(1000);
  EXPECT_FALSE(quota.is_exceeded(at(0s)));
  quota.record(1'000, at(0s));  // less than a window counts as one
  EXPECT_FALSE(quota.is_exceeded(at(0s)));
  quota.record(1, at(500ms));
  EXPECT_TRUE(quota.is_exceeded(at(500ms)));
  EXPECT_FALSE(quota.is_exceeded(at(1100ms)));
  quota.record(20'000, at(2s));
  EXPECT_TRUE(quota.is_exceeded(at(9s)));
  EXPECT_TRUE(quota.is_exceeded(at(12900ms)));
  EXPECT_FALSE(quota.is_exceeded(at(13s))) << "its window is forgotten";
  quota.record(100'000, at(14s));
  EXPECT_TRUE(quota.is_exceeded(at(20s)));
  quota.set_limit(ReplicationQuota::kNoLimit);
  EXPECT_FALSE(quota.is_exceeded(at(20s)));
}

TEST(ReplicationQuotaTest, one_window_holds_as_much_as_the_limit) {
  ReplicationQuota quota(1, 1s);
  quota.set_throttled(kFirst.topic_id, {.all = true});
  quota.set_limit(1000);
  quota.record(1'000, at(0s));
  EXPECT_FALSE(quota.is_exceeded(at(10ms)));
  quota.record(1, at(10ms));
  EXPECT_TRUE(quota.is_exceeded(at(20ms)));
  EXPECT_FALSE(quota.is_exceeded(at(1s)));
}

TEST(ReplicationQuotaTest, what_is_let_through_keeps_to_the_limit) {
  ReplicationQuota quota(11, 1s);
  quota.set_throttled(kFirst.topic_id, {.all = true});
  quota.set_limit(50'000);
  int64_t sent = 0;
  for (Duration now{}; now < 100s; now += 50ms) {
    if (quota.is_exceeded(at(now))) continue;
    quota.record(9'000, at(now));
    sent += 9'000;
  }
  EXPECT_NEAR(static_cast<double>(sent), 5e6, 0.12 * 5e6);
}

}  // namespace
}  // namespace moldau
