#include "config/dynamic_broker.h"

#include <gtest/gtest.h>

namespace moldau::config {
namespace {

TEST(DynamicBrokerTest, StoredEntriesOfKafka3BlockNoOtherChange) {
  const DynamicValues of_kafka_3 = {{"advertised.listeners", "PLAINTEXT://a:9092"},
                                    {"log.cleaner.dedupe.buffer.size", "1048576"},
                                    {"log.message.format.version", "2.8"},
                                    {"log.segment.bytes", "1000"},
                                    {"metric.reporters", "com.example.Reporter"}};
  const Properties given;
  Values stored;
  for (const auto& [name, value] : of_kafka_3) stored.set(name, value);
  for (const bool of_one_broker : {true, false}) {
    const BrokerValues now{given, of_one_broker ? &stored : nullptr, of_one_broker ? nullptr : &stored};
    DynamicValues after = of_kafka_3;
    after["log.retention.ms"] = "5";
    EXPECT_TRUE(validate_broker_change({after, of_one_broker}, now));
    after.erase("advertised.listeners");
    EXPECT_TRUE(validate_broker_change({after, of_one_broker}, now));
    after["log.segment.bytes"] = "2000";
    EXPECT_FALSE(validate_broker_change({after, of_one_broker}, now));
  }
}

TEST(DynamicBrokerTest, AChangeMayNotBreakARuleBetweenKeys) {
  const Properties given = {{"replica.fetch.wait.max.ms", "99999999"}};  // breaks a rule already
  const auto is_valid = [&](const DynamicValues& values) {
    return validate_broker_change({values, false}, {given}).has_value();
  };
  EXPECT_TRUE(is_valid({{"log.retention.ms", "1"}}));
  EXPECT_FALSE(is_valid({{"log.retention.ms", "0"}}));
  EXPECT_FALSE(is_valid({{"max.connections.per.ip", "0"}}));
  EXPECT_TRUE(is_valid({{"max.connections.per.ip", "0"}, {"max.connections.per.ip.overrides", "a:1"}}));
}

TEST(DynamicBrokerTest, SecurityKeysThatWouldNotApplyAreRefused) {
  const Properties given;
  for (const std::string key :
       {"sasl.enabled.mechanisms", "listener.name.a.plain.sasl.jaas.config",
        "listener.name.a.sasl.server.max.receive.size", "listener.name.a.plain.connections.max.reauth.ms",
        "listener.name.a.ssl.principal.mapping.rules",
        "listener.name.a.oauthbearer.sasl.oauthbearer.expected.issuer",
        "listener.name.a.sasl.oauthbearer.assertion.file"}) {
    const DynamicValues values = {{key, "1"}};
    for (const bool of_one_broker : {true, false}) {
      const Status valid = validate_broker_change({values, of_one_broker}, {given});
      ASSERT_FALSE(valid) << key;
      EXPECT_TRUE(valid.error().message.contains("configuration file and restart")) << valid.error().message;
    }
  }
}

}  // namespace
}  // namespace moldau::config
