#include "config/ignored_keys.h"

#include <gtest/gtest.h>

namespace moldau::config {
namespace {

constexpr NodeRoles kBrokerOnly{BrokerId(1), true, false};
constexpr NodeRoles kControllerOnly{BrokerId(9), false, true};
constexpr NodeRoles kBothRoles{BrokerId(1), true, true};

// One line for each warning.
std::string ignored(const Properties& given, const Properties& shared = {}, const Properties& own = {},
                    const NodeRoles& node = kBothRoles) {
  std::string text;
  for (const std::string& warning : ignored_key_warnings(given, own, shared, node)) text += warning + "\n";
  return text;
}

TEST(IgnoredKeys, NamesTheDynamicValueThatWins) {
  EXPECT_EQ(ignored({{"min.insync.replicas", "2"}}, {{"min.insync.replicas", "1"}}),
            "min.insync.replicas=2 has no effect: the dynamic configuration of all brokers sets "
            "min.insync.replicas=1. Remove the key, or apply it with `moldau config alter broker default "
            "--set min.insync.replicas=2`\n");
  EXPECT_TRUE(ignored({{"max.connections", "5"}}, {{"max.connections", "5"}}, {{"max.connections", "6"}})
                  .ends_with("alter broker 1 --set max.connections=5`\n"));
}

TEST(IgnoredKeys, WarnsOfAControllersKeyThatIsSetForOneBroker) {
  for (const std::string key : {"enable.under.replicated.topic.creation", "unclean.leader.election.enable"}) {
    const std::string warning = ignored({}, {}, {{key, "true"}});
    EXPECT_TRUE(warning.starts_with(key + "=true is set for broker 1 alone")) << warning;
    EXPECT_NE(warning.find("`moldau config alter broker default --set " + key + "=true`"), warning.npos);
    EXPECT_EQ(ignored({}, {{key, "true"}}), "");
  }
  EXPECT_EQ(ignored({}, {}, {{"max.connections", "6"}}), "");
}

TEST(IgnoredKeys, CoversEveryDynamicNumber) {
  int checked = 0;
  for (const Key& key : broker_keys()) {
    if (key.update == UpdateMode::kReadOnly || key.effect != Effect::kForce || key.low > 2 || key.high < 3 ||
        (key.type != Type::kInt && key.type != Type::kLong))
      continue;
    const std::string name(key.name);
    EXPECT_TRUE(ignored({{name, "2"}}, {{name, "3"}}).ends_with(" --set " + name + "=2`\n")) << name;
    ++checked;
  }
  EXPECT_GT(checked, 20);
}

TEST(IgnoredKeys, IsQuietIfTheValueIsInForce) {
  EXPECT_EQ(ignored({{"min.insync.replicas", "2"}}), "");
  EXPECT_EQ(
      ignored({{"unclean.leader.election.enable", "TRUE"}}, {{"unclean.leader.election.enable", " true"}}),
      "");
  EXPECT_EQ(ignored({{"max.connections", "5"}}, {{"max.connections", "6"}}, {{"max.connections", "5"}}), "");
  EXPECT_EQ(ignored({{"min.insync.replicas", "2"}}, {{"min.insync.replicas", "invalid"}}), "");
  EXPECT_EQ(ignored({{"num.partitions", "2"}}, {{"num.partitions", "3"}}), "") << "read-only";
  EXPECT_EQ(ignored({{"listener.name.a.max.connections", "5"}}, {{"max.connections", "6"}}), "");
}

TEST(IgnoredKeys, ConvertsTheUnitsOfAFamily) {
  const Properties hour{{"log.retention.ms", "3600000"}};
  EXPECT_EQ(ignored({{"log.retention.hours", "1"}}, hour), "");
  EXPECT_EQ(ignored({{"log.retention.hours", "2"}, {"log.retention.minutes", "60"}}, hour), "");
  EXPECT_TRUE(ignored({{"log.retention.hours", "2"}}, hour).ends_with("--set log.retention.ms=7200000`\n"));
  EXPECT_TRUE(ignored({{"log.retention.hours", "-1"}}, hour).ends_with("--set log.retention.ms=-1`\n"));
}

TEST(IgnoredKeys, ShowsNoFreeText) {
  const std::string name = "listener.name.a.ssl.key.password";
  const std::string warning = ignored({{name, "hunter2"}}, {}, {{name, "hunter3"}});
  EXPECT_TRUE(warning.ends_with("alter broker 1 --delete " + name + "`\n")) << warning;
  EXPECT_FALSE(warning.contains("hunter"));
}

TEST(IgnoredKeys, NamesTheRoleThatReadsASafetyKey) {
  const Properties creation{{"enable.under.replicated.topic.creation", "true"}};
  EXPECT_EQ(ignored(creation, {}, {}, kBrokerOnly),
            "enable.under.replicated.topic.creation=true has no effect on this node: only controllers read "
            "it. Move it to their files, or run `moldau config alter broker default --set "
            "enable.under.replicated.topic.creation=true`\n");
  EXPECT_NE(ignored(creation, {}, creation, kBrokerOnly), "");
  EXPECT_EQ(ignored(creation, creation, {}, kBrokerOnly), "");
  EXPECT_EQ(ignored(creation, {}, {}, kControllerOnly), "");
  EXPECT_EQ(ignored(creation), "");
  EXPECT_TRUE(ignored({{"delete.topic.enable", "false"}}, {}, {}, kBrokerOnly).ends_with("to their files\n"));
  EXPECT_TRUE(
      ignored({{"log.flush.interval.messages", "1"}}, {}, {}, kControllerOnly).contains("only brokers"));
}

TEST(IgnoredKeys, IsQuietAboutASharedFile) {
  const Properties shared_file{{"auto.leader.rebalance.enable", "false"},
                               {"log.retention.hours", "24"},
                               {"min.insync.replicas", "2"},
                               {"offsets.topic.replication.factor", "1"},
                               {"unclean.leader.election.enable", "false"}};
  EXPECT_EQ(ignored(shared_file, {}, {}, kBrokerOnly), "");
  EXPECT_EQ(ignored(shared_file, {}, {}, kControllerOnly), "");
}

}  // namespace
}  // namespace moldau::config
