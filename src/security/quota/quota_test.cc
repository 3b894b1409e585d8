#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <bit>
#include <vector>

#include "security/quota/client_quota.h"
#include "security/quota/connection_rates.h"
#include "security/quota/quota_changes.h"

namespace moldau::quota {
namespace {

using namespace std::chrono_literals;

constexpr Instant kStart{1h};
constexpr std::nullopt_t kDefault = std::nullopt;
constexpr ClientName kAlice{"alice", "app"};

Rules rules_of(const QuotaEntity& entity, double limit) {
  Rules rules;
  rules.add(entity, limit);
  return rules;
}

ClientQuota quota_of(QuotaType type, double limit, const QuotaEntity& entity = {{"user", "alice"}}) {
  ClientQuota quota(type, {});
  quota.set_rule(entity, limit);
  return quota;
}

metrics::ThrottleSample sample_of(const auto& quota) {
  metrics::ThrottleSample sample;
  quota.sample(sample);
  return sample;
}

std::vector<QuotaEntity> levels() {
  return {{{"user", "alice"}, {"client-id", "app"}},
          {{"user", "alice"}, {"client-id", kDefault}},
          {{"user", "alice"}},
          {{"user", kDefault}, {"client-id", "app"}},
          {{"user", kDefault}, {"client-id", kDefault}},
          {{"user", kDefault}},
          {{"client-id", "app"}},
          {{"client-id", kDefault}}};
}

TEST(Rules, TheMostSpecificOfEightLevelsApplies) {
  const auto all = levels();
  for (unsigned set = 1; set < 256; ++set) {
    Rules rules = rules_of({{"user", "bob"}}, 1);
    rules.add({{"user", "alice"}, {"client-id", "other"}}, 1);
    for (size_t level = 0; level < all.size(); ++level)
      if ((set >> level & 1U) != 0) rules.add(all[level], 1);
    ASSERT_NE(rules.find(kAlice), nullptr);
    EXPECT_EQ(rules.find(kAlice)->entity, all[static_cast<size_t>(std::countr_zero(set))]) << set;
  }
}

TEST(Rules, RemovingALevelUncoversTheNext) {
  Rules rules;
  for (const QuotaEntity& entity : levels()) rules.add(entity, 1);
  for (const QuotaEntity& entity : levels()) {
    ASSERT_NE(rules.find(kAlice), nullptr);
    EXPECT_EQ(rules.find(kAlice)->entity, entity);
    rules.remove(entity);
  }
  EXPECT_TRUE(rules.empty());
}

TEST(QuotaChanges, OnlyChangedValuesOfTheKeyAreVisited) {
  QuotaValues values;
  values.set("key", 1);
  StoredQuotas before;
  for (int i = 0; i < 100; ++i) before.set({{"user", std::to_string(i)}}, values);
  StoredQuotas after = before;
  after.erase(QuotaEntity{{"user", "3"}});
  values.set("other", 1);
  after.set({{"user", "4"}}, values);
  values.set("key", 2);
  after.set({{"user", "5"}}, values);
  std::string seen;
  for_each_change(before, after, "key", [&](const QuotaEntity& entity, std::optional<double> limit) {
    seen += fmt::format("{}={} ", *entity.at("user"), limit.value_or(-1));
  });
  EXPECT_EQ(seen, "3=-1 5=2 ");
}

TEST(Rules, AnEmptyClientIdMatchesOnlyUserQuotas) {
  for (const QuotaEntity& entity : levels())
    EXPECT_EQ(rules_of(entity, 1).find({"alice", ""}) != nullptr, !entity.contains("client-id"));
  EXPECT_TRUE(rules_of({{"ip", kDefault}}, 1).empty());
}

TEST(ClientQuota, ClientsShareABucketIfTheyAgreeInWhatTheEntityNames) {
  for (const QuotaEntity& entity : levels()) {
    ClientQuota quota = quota_of(QuotaType::kProduce, 1000, entity);
    EXPECT_EQ(quota.charge(kAlice, 12'000, Charge::kAlways, kStart), 2s);
    const auto shares = [&](ClientName other) {
      return quota.charge(other, 0, Charge::kAlways, kStart) == 2s;
    };
    EXPECT_EQ(shares({"bob", "app"}), !entity.contains("user"));
    EXPECT_EQ(shares({"alice", "other"}), !entity.contains("client-id"));
    EXPECT_FALSE(shares({"alicea", "pp"}));
  }
}

TEST(ClientQuota, TheFirstThrottleTimesAreKafkas) {
  ClientQuota quota = quota_of(QuotaType::kProduce, 1000);
  EXPECT_EQ(quota.charge(kAlice, 10'000, Charge::kAlways, kStart), 0s);
  EXPECT_EQ(quota.charge(kAlice, 1000, Charge::kAlways, kStart + 400ms), 600ms);  // measured over 10.4 s
  EXPECT_EQ(quota.charge(kAlice, 500, Charge::kAlways, kStart + 1s), 1500ms);
  EXPECT_EQ(quota.charge({"bob", "app"}, 1e9, Charge::kAlways, kStart + 1s), std::nullopt);
  EXPECT_EQ(quota.charge(kAlice, 10'000, Charge::kAlways, kStart + 1min), 0s);
  EXPECT_EQ(quota.charge(kAlice, 1e30, Charge::kAlways, kStart + 1min), from_ms(INT32_MAX));
  EXPECT_EQ(quota.charge(kAlice, 0, Charge::kAlways, kStart + 72s), 0s)
      << "a debt does not outlive the windows";
}

TEST(ClientQuota, AThrottledFetchIsNotRecorded) {
  ClientQuota quota = quota_of(QuotaType::kFetch, 1000);
  EXPECT_EQ(quota.max_burst(kAlice), 10'000);
  EXPECT_EQ(quota.charge(kAlice, 8000, Charge::kIfAllowed, kStart), 0s);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(quota.charge(kAlice, 8000, Charge::kIfAllowed, kStart), 6s);
  EXPECT_EQ(quota.charge(kAlice, 2000, Charge::kIfAllowed, kStart), 0s);
}

// The times at which clients that always have more to send got `size` bytes through, with a quota of 1,000.
std::vector<Duration> saturate(QuotaType type, double size, size_t connections) {
  ClientQuota quota = quota_of(type, 1000);
  const Charge charge = type == QuotaType::kFetch ? Charge::kIfAllowed : Charge::kAlways;
  std::vector<Duration> next(connections), passed;
  for (auto at = next.begin(); *at < 90s; at = std::ranges::min_element(next)) {
    const Duration throttle = *quota.charge(kAlice, size, charge, kStart + *at);
    if (charge == Charge::kAlways || throttle == 0s) passed.push_back(*at);
    *at += std::max<Duration>(throttle, 1ms);
  }
  return passed;
}

TEST(ClientQuota, ASaturatedByteQuotaHoldsWithinTenPercentOverThirtySeconds) {
  for (const QuotaType type : {QuotaType::kProduce, QuotaType::kFetch}) {
    for (const double size : {4.0, 16.0, 100.0, 500.0}) {
      for (const size_t connections : {1U, 4U}) {
        const auto passed = saturate(type, size, connections);
        for (const Duration from : {0s, 14s, 22s, 27s, 33s, 41s, 59s}) {
          const auto count =
              std::ranges::count_if(passed, [&](auto at) { return at >= from && at < from + 30s; });
          EXPECT_NEAR(static_cast<double>(count) * size / 30, 1000, 100)
              << size << " bytes, " << connections << " connections, from " << to_ms(from);
        }
      }
    }
  }
}

TEST(ClientQuota, ConsumersOfASharedQuotaTakeTurns) {
  for (const size_t connections : {6U, 40U}) {
    ClientQuota quota = quota_of(QuotaType::kFetch, 1000);
    std::vector<Duration> next(connections);
    std::vector<int> passed(connections);
    for (auto at = next.begin(); *at < 300s; at = std::ranges::min_element(next)) {
      const auto i = static_cast<size_t>(at - next.begin());
      const Duration throttle = *quota.charge({"alice", "app", i}, 1000, Charge::kIfAllowed, kStart + *at);
      if (throttle == 0s && *at >= 60s) ++passed[i];
      *at += throttle +
             from_ms(static_cast<int64_t>(i) + 1);         // each has a longer round trip than the one before
      if (i == 0 && throttle > 0s && *at > 20s) *at = 1h;  // it disconnects while it waits
    }
    for (size_t i = 1; i < connections; ++i)
      EXPECT_NEAR(passed[i], 240.0 / static_cast<double>(connections - 1), 1.5) << i << " of " << connections;
  }
}

TEST(ClientQuota, ConnectionsThatNeverReturnWasteNoQuota) {
  ClientQuota quota = quota_of(QuotaType::kFetch, 1000);
  double passed = 0;
  uint64_t last_connection = 0;
  for (Duration at{}, steady_returns{}; at < 300s; at += 100ms) {
    const auto fetch = [&](uint64_t connection, double bytes) {
      const Duration throttle =
          *quota.charge({"alice", "app", connection}, bytes, Charge::kIfAllowed, kStart + at);
      if (throttle == 0s) passed += bytes;
      return throttle;
    };
    if (at % 3s == 0s) fetch(++last_connection, 8000);
    if (at >= steady_returns) steady_returns = at + fetch(0, 1000);
  }
  EXPECT_NEAR(passed / 300, 1000, 100);
}

TEST(ClientQuota, AFetchLargerThanTheBurstPassesInTheEnd) {
  EXPECT_GE(saturate(QuotaType::kFetch, 15'000, 1).size(), 4U);
  EXPECT_EQ(saturate(QuotaType::kFetch, 100'000, 1), std::vector<Duration>{10s});
}

TEST(ClientQuota, AChangeAppliesToTheUsageSoFar) {
  ClientQuota quota = quota_of(QuotaType::kProduce, 1000);
  EXPECT_EQ(quota.charge(kAlice, 40'000, Charge::kAlways, kStart), 30s);
  quota.set_rule({{"user", "alice"}}, 2000);
  EXPECT_EQ(quota.charge(kAlice, 0, Charge::kAlways, kStart), 10s);
  EXPECT_EQ(sample_of(quota).clients.at(0).requests.total_ms, 40'000);
  quota.set_rule({{"user", "alice"}}, std::nullopt);
  EXPECT_EQ(quota.charge(kAlice, 1, Charge::kAlways, kStart), std::nullopt);
  EXPECT_EQ(sample_of(quota).buckets, 0);
  EXPECT_TRUE(sample_of(quota).clients.empty());
}

TEST(ClientQuota, RequestTimeThrottlesForAtMostOneWindow) {
  ClientQuota quota = quota_of(QuotaType::kRequest, 10);
  quota.charge(kAlice, 105, Charge::kSilently, kStart);
  EXPECT_TRUE(sample_of(quota).clients.empty());
  EXPECT_EQ(quota.charge(kAlice, 0, Charge::kAlways, kStart), 500ms);
  EXPECT_EQ(quota.charge(kAlice, 1000, Charge::kAlways, kStart), 1s);
  EXPECT_EQ(quota.charge(kAlice, 0, Charge::kAlways, kStart + 11s), 0s);
}

TEST(ClientQuota, MutationsAreRefusedOnlyInDebt) {
  ClientQuota quota = quota_of(QuotaType::kMutation, 2);
  EXPECT_EQ(quota.charge(kAlice, 122, Charge::kIfAllowed, kStart), 0s);
  EXPECT_EQ(quota.charge(kAlice, 1, Charge::kIfAllowed, kStart), 50s);
  EXPECT_EQ(quota.charge(kAlice, 2, Charge::kAlways, kStart + 10s), 41s);
  quota.expire(kStart + 50s);
  EXPECT_EQ(quota.charge(kAlice, 1, Charge::kIfAllowed, kStart + 50s), 1s);
  EXPECT_EQ(quota.charge(kAlice, 1, Charge::kIfAllowed, kStart + 51s), 0s);
}

TEST(ClientQuota, InventedClientIdsTakeBoundedMemoryAndOneLabel) {
  ClientQuota quota = quota_of(QuotaType::kProduce, 1, {{"client-id", kDefault}});
  const std::string padding(30'000, 'x');
  quota.charge(kAlice, 100, Charge::kAlways, kStart);
  for (int i = 0; i < 2000; ++i) {
    quota.charge({"mallory", fmt::format("{}{}", i, padding)}, 100, Charge::kAlways, kStart);
    ASSERT_EQ(quota.charge(kAlice, 0, Charge::kAlways, kStart), 90s) << "an active client keeps its bucket";
  }
  EXPECT_LE(sample_of(quota).buckets, Buckets<PacedRate>::kMaxBytes / padding.size() + 1);
  EXPECT_EQ(sample_of(quota).clients.size(), 1U);
  quota.expire(kStart + 22s);
  EXPECT_EQ(sample_of(quota).buckets, 0);
}

TEST(ConnectionRates, ConnectionsAboveTheRateQueueUpToALimit) {
  ConnectionRates rates({});
  rates.set(ListenerRates{.node = 2});
  for (int i = 0; i < 20; ++i) EXPECT_EQ(rates.admit(i % 2 == 0 ? "A" : "B", "::1", kStart).delay, 0s);
  for (int i = 1; i <= 20; ++i) EXPECT_EQ(rates.admit("A", "::1", kStart).delay, i * 500ms);
  for (int i = 0; i < 5; ++i) EXPECT_EQ(rates.admit("B", "::1", kStart).refusal, ConnectionRates::kKey);
  EXPECT_EQ(rates.admit("B", "::1", kStart + 10s).delay, 500ms);
  EXPECT_EQ(sample_of(rates).connections.at("A").delayed.count, 20);
  EXPECT_EQ(sample_of(rates).connections.at("B").closed, 5);
}

TEST(ConnectionRates, TheProtectedListenerHasOnlyItsOwnRate) {
  ConnectionRates rates({});
  rates.set(ListenerRates{.node = 2, .by_listener = {{"SLOW", 1}}, .protected_listener = "NODES"});
  for (int i = 0; i < 10; ++i) rates.admit("SLOW", "::1", kStart);
  EXPECT_EQ(rates.admit("SLOW", "::1", kStart).delay, 1s);
  for (int i = 0; i < 20; ++i) EXPECT_EQ(rates.admit("NODES", "::1", kStart).delay, 0s);
  EXPECT_EQ(rates.admit("NODES", "::1", kStart).delay, 500ms);
  for (int i = 0; i < 9; ++i) EXPECT_EQ(rates.admit("OTHER", "::1", kStart).delay, 0s);
  EXPECT_EQ(rates.admit("OTHER", "::1", kStart).delay, 500ms);
}

TEST(ConnectionRates, AnAddressAboveItsRateIsRefusedAndNotCounted) {
  ConnectionRates rates({});
  rates.set(ListenerRates{.node = 4});
  rates.set(AddressRate{kDefault, 1, ""});
  rates.set(AddressRate{"10.0.0.2", 2, "10.0.0.2"});
  for (const char* address : {"10.0.0.1", "10.0.0.2"}) rates.set(AddressRate{address, 100, "0.test", true});
  rates.set(AddressRate{"10.0.0.1", std::nullopt, "0.test", true});
  for (int i = 0; i < 10; ++i) EXPECT_EQ(rates.admit("A", "10.0.0.1", kStart).refusal, "");
  for (int i = 0; i < 100; ++i) EXPECT_EQ(rates.admit("A", "10.0.0.1", kStart).refusal, kConnectionRateKey);
  for (int i = 0; i < 20; ++i) EXPECT_EQ(rates.admit("A", "10.0.0.2", kStart).delay, 0s);
  EXPECT_EQ(rates.admit("A", "10.0.0.2", kStart).delay, 500ms);
  EXPECT_EQ(rates.admit("A", "10.0.0.1", kStart + 11s).refusal, "");
}

}  // namespace
}  // namespace moldau::quota
