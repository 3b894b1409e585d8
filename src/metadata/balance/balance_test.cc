#include "metadata/balance/balance.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <set>

namespace moldau {
namespace {

using Partitions = std::vector<BalancedPartition>;

// Sorted counts of the first `places` replicas, for the brokers of one rack or of all.
std::vector<int64_t> counts(const Partitions& partitions, const BrokerRacks& racks, size_t places,
                            const std::string* rack = nullptr) {
  std::vector<int64_t> out;
  for (const auto& broker : racks) {
    if (rack && broker.second != *rack) continue;
    int64_t& count = out.emplace_back();
    for (const BalancedPartition& p : partitions)
      for (size_t i = 0; i < std::min(places, p.replicas.size()); ++i) count += p.replicas[i] == broker.first;
  }
  std::ranges::sort(out);
  return out;
}

int64_t spread(const std::vector<int64_t>& sorted) {
  return sorted.back() - sorted.front();
}

int64_t copies(const Partitions& before, const Partitions& after) {
  int64_t count = 0;
  for (size_t i = 0; i < before.size(); ++i)
    for (const int32_t id : after[i].replicas) count += std::ranges::count(before[i].replicas, id) == 0;
  return count;
}

// What the brokers have above an even share, if the fullest ones keep the remainder.
int64_t fewest_copies(const std::vector<int64_t>& sorted) {
  int64_t total = 0, surplus = 0;
  for (const int64_t count : sorted) total += count;
  const int64_t n = std::ssize(sorted);
  for (int64_t i = 0; i < n; ++i)
    surplus +=
        std::max<int64_t>(0, sorted[static_cast<size_t>(i)] - total / n - (i >= n - total % n ? 1 : 0));
  return surplus;
}

TEST(Balance, RandomClustersEndEvenAndSpanTheirRacks) {
  for (uint32_t seed = 0; seed < 1500; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const size_t brokers = 1 + random() % 9, rack_count = 1 + random() % std::min<size_t>(brokers, 4);
    BrokerRacks racks;
    std::vector<int32_t> used;  // the others are new
    for (size_t i = 0; i < brokers; ++i) {
      racks[static_cast<int32_t>(i)] = std::to_string(i < rack_count ? i : random() % rack_count);
      if (i == 0 || random() % 4 != 0) used.push_back(static_cast<int32_t>(i));
    }
    const bool mixed_factors = random() % 2 == 0;
    size_t factor = 1 + random() % used.size();
    Partitions before(random() % 60);
    for (BalancedPartition& p : before) {
      if (mixed_factors) factor = 1 + random() % used.size();
      std::ranges::shuffle(used, random);
      p = {random() % 4, {used.begin(), used.begin() + static_cast<ptrdiff_t>(factor)}};
    }

    const Partitions after = balance(before, racks);

    ASSERT_EQ(after.size(), before.size());
    for (size_t i = 0; i < after.size(); ++i) {
      const std::vector<int32_t>& replicas = after[i].replicas;
      std::set<std::string> spanned;
      for (const int32_t id : replicas) spanned.insert(racks.at(id));
      ASSERT_EQ(replicas.size(), before[i].replicas.size());
      ASSERT_EQ(std::set(replicas.begin(), replicas.end()).size(), replicas.size());
      ASSERT_EQ(spanned.size(), std::min(replicas.size(), rack_count));
    }
    for (const auto& [id, rack] : racks) ASSERT_LE(spread(counts(after, racks, brokers, &rack)), 1);
    if (rack_count == 1) ASSERT_EQ(copies(before, after), fewest_copies(counts(before, racks, brokers)));
    if (rack_count == 1 && !mixed_factors) ASSERT_LE(spread(counts(after, racks, 1)), 1);
    ASSERT_EQ(balance(after, racks), after);
  }
}

TEST(Balance, ANewBrokerGetsItsShareOfEachTopic) {
  Partitions before;
  for (size_t topic = 0; topic < 3; ++topic)
    for (int32_t i = 0; i < 12; ++i) before.push_back({topic, {i % 3, (i + 1) % 3}});
  const Partitions after = balance(before, {{0, ""}, {1, ""}, {2, ""}, {3, ""}});
  std::vector<int64_t> by_topic(3);
  for (const BalancedPartition& p : after) by_topic[p.topic] += std::ranges::count(p.replicas, 3);
  for (const int64_t count : by_topic) EXPECT_NEAR(static_cast<double>(count), 6, 1);
}

TEST(Balance, LeadersMoveAlongAChainWithoutCopies) {
  const BrokerRacks racks = {{1, ""}, {2, ""}, {3, ""}};
  const Partitions chain = {{0, {1}}, {0, {1, 2}}, {0, {2, 3}}};
  EXPECT_EQ(balance(chain, racks), (Partitions{{0, {1}}, {0, {2, 1}}, {0, {3, 2}}}));
}

TEST(Balance, PartitionsWithAPlaceholderOrAnUnusableBrokerStay) {
  const Partitions before = {{0, {1, -1}}, {0, {1, 9}}, {0, {1}}};
  EXPECT_EQ(balance(before, {{1, ""}, {2, ""}}), (Partitions{{0, {1, -1}}, {0, {1, 9}}, {0, {2}}}));
  EXPECT_EQ(balance(before, {}), before);
}

}  // namespace
}  // namespace moldau
