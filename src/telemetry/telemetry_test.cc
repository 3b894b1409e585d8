#include <gtest/gtest.h>

#include <cmath>

#include "telemetry/client_instances.h"
#include "telemetry/test_payloads.h"

namespace moldau::telemetry::testing {
namespace {

using namespace std::chrono_literals;

Result<PushedMetrics> decoded(const std::string& data) {
  return decode_metrics(Codec::kNone, as_bytes(data), 1 << 20);
}

TEST(Otlp, NamesAndLabelsBecomeValidForPrometheus) {
  const auto pushed = decoded(
      payload("org.apache.kafka.a.b c", Shape::kDelta, 2,
              {{"node.id", "1"}, {"node-id", "2"}, {"__name__", "up"}, {"client.id", "x"}, {"empty", ""}},
              {{"group_id", "g"}}));
  ASSERT_EQ(pushed.value().points.size(), 1U);
  const SeriesKey& key = pushed->points.begin()->first;
  EXPECT_EQ(key.name, "kafka_client_a_b_c_total");
  EXPECT_EQ(key.labels, (Attributes{{"group_id", "g"}, {"key___name__", "up"}, {"node_id", "1"}}));
}

TEST(Otlp, UnusablePointsAreCounted) {
  Attributes many;
  for (size_t i = 0; i <= kMaxSeriesLabels; ++i) many.emplace_back(std::to_string(i), "v");
  const std::string large(5000, 'x');
  std::string data = payload("a.b", Shape::kGauge, 1) + payload("a_b", Shape::kGauge, 2) +
                     payload("h", Shape::kHistogram, 1) + payload(large, Shape::kGauge, 1) +
                     payload("c", Shape::kGauge, 1, many) +
                     payload("d", Shape::kGauge, 1, {}, {{"k", large}}) + payload("e", Shape::kDelta, NAN);
  EXPECT_EQ(decoded(data).value().dropped, 6U);
  for (size_t i = 0; i < kMaxClientSeries; ++i) data += payload(std::to_string(i), Shape::kGauge, 1);
  EXPECT_EQ(decoded(data).value().points.size(), kMaxClientSeries);
}

TEST(Otlp, EveryTruncationIsRefused) {
  const std::string data = payload("a", Shape::kDelta, 1, {{"k", "v"}});
  for (size_t size = 1; size < data.size(); ++size) EXPECT_FALSE(decoded(data.substr(0, size))) << size;
}

TEST(Otlp, TheLimitAppliesAfterDecompression) {
  const std::string data = payload("a", Shape::kGauge, 1) + nested(15, std::string(9000, 'x'));
  for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    const std::string small = compressed(codec, data);
    EXPECT_EQ(decode_metrics(codec, as_bytes(small), data.size()).value().points.size(), 1U);
    EXPECT_FALSE(decode_metrics(codec, as_bytes(small), data.size() - 1));
  }
}

struct Telemetry : ::testing::Test {
  std::vector<std::string> configure(const std::string& name, const Attributes& pairs,
                                     ConfigType type = ConfigType::kClientMetrics) {
    ConfigValues values;
    for (const auto& [key, value] : pairs) values.set(key, value);
    configs.set({type, name}, values);
    return subscriptions.update(configs);
  }
  ClientIdentity client(uint64_t id = 1) const {
    return {{id, 7}, "app-" + std::to_string(id), "java", "4.4", "10.0.0.1", 5000, connection};
  }
  ErrorCode push(const std::string& data, uint64_t id = 1) {
    const ErrorCode error = instances.admit(now, client(id), {subscriptions.of(client(id)).id});
    if (error == ErrorCode::kNone) instances.store(now, client(id), decoded(data).value());
    return error;
  }
  // Summed over the clients, by name without the prefix.
  using Values = std::map<std::string, double>;
  Values values() {
    Values out;
    const TelemetrySample sample = instances.sample(now);
    for (const auto& series : sample.clients)
      for (const auto& [key, value] : series->values)
        out[key.name.substr(kSeriesPrefix.size())] += value.point.value;
    return out;
  }

  std::shared_ptr<int> connection = std::make_shared<int>();
  ClusterConfigs configs;
  Subscriptions subscriptions;
  ClientInstances instances{subscriptions, {.max_series = 3, .max_instances = 2}};
  Instant now;
};

TEST_F(Telemetry, MatchingSubscriptionsAreMergedAndReplaceTheBuiltInOne) {
  using Prefixes = std::set<std::string>;
  configure("g", {{"metrics", "x"}}, ConfigType::kGroup);
  EXPECT_EQ(subscriptions.of(client()).metrics, Prefixes{"*"});
  ClientIdentity franz = client();
  franz.software_name = "kgo";
  EXPECT_EQ(subscriptions.of(franz).metrics, Prefixes{"org.apache.kafka."});
  configure("a", {{"metrics", "a,b"}, {"match", "client_id=app-[12], client_source_port = 5.*"}});
  configure("b", {{"metrics", "b,c"}, {"interval.ms", "500"}, {"match", "client_id=app-1"}});
  EXPECT_EQ(configure("c", {{"metrics", "*"}, {"match", "client_id=(?!x).*"}}).size(), 1U);
  EXPECT_EQ(subscriptions.of(client(1)).metrics, (Prefixes{"a", "b", "c"}));
  EXPECT_EQ(subscriptions.of(client(1)).interval_ms, 500);
  EXPECT_EQ(subscriptions.of(client(2)).interval_ms, kDefaultIntervalMs);
  EXPECT_EQ(subscriptions.of(client(11)).metrics, Prefixes{});
}

TEST_F(Telemetry, PartitionsLeaveRoomForTheTotalsOfLaterClients) {
  ClientInstances eight{subscriptions, {.max_series = 8}};
  PushedMetrics pushed;
  pushed.points[{"total", {}}] = {};
  for (int i = 0; i < 10; ++i) pushed.points[{"lag", {{"partition", std::to_string(i)}}}] = {};
  for (const int id : {1, 2, 3}) {
    ASSERT_TRUE(eight.subscribe(now, client(id)));
    eight.store(now, client(id), pushed);
  }
  const TelemetrySample sample = eight.sample(now);
  ASSERT_EQ(sample.clients.size(), 3U);
  for (const auto& each : sample.clients) EXPECT_TRUE(each->values.contains({"total", {}}));
}

TEST_F(Telemetry, ThrottlingEndsWithTheIntervalTheConnectionOrAChange) {
  EXPECT_TRUE(instances.subscribe(now, client()));
  EXPECT_FALSE(instances.subscribe(now, client()));
  EXPECT_EQ(push(""), ErrorCode::kNone);
  now += 29s;
  EXPECT_EQ(push(""), ErrorCode::kThrottlingQuotaExceeded);
  now += 1s;
  EXPECT_EQ(push(""), ErrorCode::kNone);
  connection = std::make_shared<int>();
  EXPECT_TRUE(instances.subscribe(now, client()));
  configure("t", {{"retention.ms", "1"}}, ConfigType::kTopic);
  EXPECT_FALSE(instances.subscribe(now, client()));
  configure("a", {{"metrics", "a"}});
  EXPECT_TRUE(instances.subscribe(now, client()));
}

TEST_F(Telemetry, DeltasAddUpAndOutliveAPushThatOmitsThem) {
  for (int i = 0; i < 2; ++i, now += 30s)
    push(payload("d", Shape::kDelta, 2) + payload("c", Shape::kCumulative, 5) +
         payload("g", Shape::kGauge, i));
  EXPECT_EQ(values(), (Values{{"c_total", 5}, {"d_total", 4}, {"g", 1}}));
  push(payload("h", Shape::kGauge, 1));
  EXPECT_EQ(values(), (Values{{"d_total", 4}, {"h", 1}}));
  now += 60s;
  push(payload("h", Shape::kGauge, 1));
  EXPECT_EQ(values(), (Values{{"h", 1}}));
}

TEST_F(Telemetry, SeriesExpireEvenIfTheClientKeepsSubscribing) {
  push(payload("g", Shape::kGauge, 1));
  now += 89s;
  EXPECT_TRUE(instances.subscribe(now, client()));
  EXPECT_EQ(instances.sample(now).series, 1U);
  EXPECT_EQ(instances.sample(now + 1s).series, 0U);
  EXPECT_EQ(instances.sample(now + 90s).instances, 0U);
}

TEST_F(Telemetry, LimitsKeepExistingSeriesAndEvictTheOldestInstance) {
  push(payload("x", Shape::kGauge, 1) + payload("y", Shape::kGauge, 1), 1);
  push(payload("z", Shape::kGauge, 1), 2);
  now += 30s;
  push(payload("a", Shape::kGauge, 2) + payload("z", Shape::kGauge, 2), 2);
  EXPECT_EQ(values(), (Values{{"x", 1}, {"y", 1}, {"z", 2}}));
  EXPECT_EQ(instances.sample(now).dropped_points, 1U);
  push(payload("b", Shape::kGauge, 3), 3);
  EXPECT_EQ(values(), (Values{{"b", 3}, {"z", 2}}));
}

}  // namespace
}  // namespace moldau::telemetry::testing
