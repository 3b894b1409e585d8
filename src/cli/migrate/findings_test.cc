#include "cli/migrate/findings.h"

#include <gtest/gtest.h>

#include "metadata/features.h"

namespace moldau::cli {
namespace {

using Texts = std::vector<std::string>;

MigrationFacts ready_cluster() {
  MigrationFacts facts;
  facts.bootstrap_server = "a:9092";
  facts.features = {{"metadata.version", kLatestKafkaMetadataVersion}};
  return facts;
}

Texts checks_of(const std::vector<Finding>& findings) {
  Texts checks;
  checks.reserve(findings.size());
  for (const Finding& finding : findings) checks.push_back(finding.check);
  return checks;
}

Finding only_blocker(const MigrationFacts& facts) {
  const Findings found = judge_migration(facts);
  EXPECT_EQ(found.blockers.size(), 1U);
  return found.blockers.empty() ? Finding() : found.blockers.front();
}

TEST(MigrationFindingsTest, FeaturesBlockExactlyWhenTheBrokerRefusesThem) {
  for (const std::string name :
       {"metadata.version", "group.version", "transaction.version", "share.version", "streams.version",
        "kraft.version", "eligible.leader.replicas.version", "future.version"}) {
    for (int16_t level = 1; level <= kLatestKafkaMetadataVersion + 1; ++level) {
      MigrationFacts facts = ready_cluster();
      facts.features[name] = level;
      FeatureLevels levels;
      for (const auto& [feature, at] : facts.features) levels.set(feature, at);
      EXPECT_EQ(judge_migration(facts).blockers.empty(), check_supported(levels).has_value())
          << name << "=" << level;
    }
  }
}

TEST(MigrationFindingsTest, OneCommandLowersAllFeaturesToTheirHighestSupportedLevels) {
  MigrationFacts facts = ready_cluster();
  facts.features.insert({{"future.version", 1}, {"off.version", 0}, {"eligible.leader.replicas.version", 9}});
  EXPECT_EQ(only_blocker(facts).commands,
            Texts{"moldau features downgrade --bootstrap-server a:9092 --feature "
                  "eligible.leader.replicas.version=1 --feature future.version=0"});
}

TEST(MigrationFindingsTest, MetadataVersionMovesToTheNearestSupportedLevel) {
  MigrationFacts facts = ready_cluster();
  facts.features.clear();
  EXPECT_EQ(only_blocker(facts).commands,
            Texts{"moldau features upgrade --bootstrap-server a:9092 --release-version 3.3-IV3"});
  facts.features["metadata.version"] = kLatestKafkaMetadataVersion + 1;
  EXPECT_TRUE(only_blocker(facts).commands.at(0).starts_with("moldau features downgrade"));
}

TEST(MigrationFindingsTest, CommandsConnectAsTheCheckDid) {
  MigrationFacts facts = ready_cluster();
  facts.command_config = "my admin.properties";
  facts.features["future.version"] = 1;
  EXPECT_TRUE(only_blocker(facts).commands.at(0).contains(" --command-config 'my admin.properties' "));
}

TEST(MigrationFindingsTest, ZooKeeperModeHidesItsConsequences) {
  EXPECT_EQ(only_blocker({.uses_zookeeper = true}).check, "zookeeper");
}

TEST(MigrationFindingsTest, AFailedLookupBlocks) {
  MigrationFacts facts = ready_cluster();
  facts.unread = {"the groups: CLUSTER_AUTHORIZATION_FAILED"};
  EXPECT_EQ(only_blocker(facts).message, "Could not read the groups: CLUSTER_AUTHORIZATION_FAILED");
}

TEST(MigrationFindingsTest, TieredTopicsBlockOnlyWithAnotherPlugin) {
  MigrationFacts facts = ready_cluster();
  facts.tiered_topics = {"archive"};
  facts.brokers = {{.id = 1, .tiers = true}};
  EXPECT_TRUE(judge_migration(facts).blockers.empty());
  EXPECT_EQ(judge_migration(facts).warnings.at(0).check, "tiered_topics");
  facts.brokers[0].config.errors = {"remote.log.storage.manager.class.name=Other: unsupported"};
  EXPECT_EQ(judge_migration(facts).blockers.at(0).check, "tiered_topics");
}

TEST(MigrationFindingsTest, AMessageNamesTenItemsAndTheCommandsCoverAll) {
  MigrationFacts facts = ready_cluster();
  facts.brokers = {{.id = 1, .tiers = false}};
  for (int i = 0; i < 25; ++i) facts.tiered_topics.push_back("t" + std::to_string(i));
  const Finding finding = only_blocker(facts);
  EXPECT_TRUE(finding.message.contains("t9 and 15 more")) << finding.message;
  EXPECT_EQ(finding.commands.size(), 25U);
}

TEST(MigrationFindingsTest, AConfigurationErrorAppearsOnceWithAllItsSources) {
  MigrationFacts facts = ready_cluster();
  facts.node = NodeFacts{.file = "server.properties", .config = {{"bad"}, {}}};
  facts.brokers = {{.id = 1, .config = {{"bad"}, {}}}, {.id = 2}, {.id = 3, .config = {{"bad"}, {}}}};
  EXPECT_EQ(only_blocker(facts).message, "server.properties, broker 1, broker 3: bad");
}

TEST(MigrationFindingsTest, ADynamicValueBlocksIfMoldauReadsTheKeyOnlyAtStartup) {
  MigrationFacts facts = ready_cluster();
  facts.brokers = {{.id = 2, .dynamic_keys = {"log.retention.ms", "listeners"}}};
  EXPECT_EQ(only_blocker(facts).commands,
            Texts{"moldau config alter --bootstrap-server a:9092 broker 2 --delete listeners"});
}

TEST(MigrationFindingsTest, WarningsDoNotBlock) {
  MigrationFacts facts = ready_cluster();
  facts.brokers = {{.id = 1, .config = {{}, {"no effect"}}}};
  facts.node = NodeFacts{.file = "server.properties", .metadata_log_dir = "/elsewhere"};
  facts.telemetry_subscriptions = {"all"};
  const Findings found = judge_migration(facts);
  EXPECT_TRUE(found.blockers.empty());
  EXPECT_EQ(checks_of(found.warnings), (Texts{"configuration", "metadata_log", "client_telemetry"}));
}

}  // namespace
}  // namespace moldau::cli
