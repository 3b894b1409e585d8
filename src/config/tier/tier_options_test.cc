#include "config/tier/tier_options.h"

#include <gtest/gtest.h>

namespace moldau::config {
namespace {

Properties with_bucket(Properties given) {
  given.try_emplace("rsm.config.storage.s3.bucket.name", "logs");
  given.try_emplace("rsm.config.storage.s3.endpoint.url", "http://127.0.0.1:9000");
  return given;
}

TEST(TierOptions, ABucketAndAnEndpointOrADirectorySuffice) {
  std::vector<std::string> warnings;
  const StoreOptions store = read_tier_options(with_bucket({}), &warnings).value().store;
  EXPECT_EQ(store.bucket, "logs");
  EXPECT_TRUE(store.path_style);
  EXPECT_EQ(store.credentials.source, CredentialOptions::Source::kChain);
  EXPECT_EQ(read_tier_options({{"rsm.config.storage.root", "/a"}}, &warnings).value().store.root, "/a");
  EXPECT_TRUE(warnings.empty());
}

TEST(TierOptions, AFileForAivensPluginIsAccepted) {
  const Properties given{
      {"remote.log.storage.manager.class.name", "io.aiven.kafka.tieredstorage.RemoteStorageManager"},
      {"remote.log.storage.manager.impl.prefix", "p."},
      {"p.storage.backend.class", "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage"},
      {"p.storage.root", "/a"},
      {"p.chunk.size", "1024"},
      {"p.custom.metadata.fields.include", "REMOTE_SIZE, OBJECT_KEY"},
      {"p.fetch.chunk.cache.size", "-1"},
      {"p.fetch.chunk.cache.path", "/cache"},
      {"p.key.prefx", "a/"},
      {"rlmm.config.remote.log.metadata.topic.num.partitions", "5"}};
  std::vector<std::string> warnings;
  const TierOptions options = read_tier_options(given, &warnings).value();
  EXPECT_EQ(options.chunk_bytes, 1024);
  EXPECT_EQ(options.metadata.partitions, 5);
  EXPECT_TRUE(options.records_remote_size && options.records_object_key && !options.records_object_prefix);
  EXPECT_FALSE(options.cache_bytes);
  ASSERT_EQ(warnings.size(), 2U);
  EXPECT_TRUE(warnings[0].starts_with("p.fetch.chunk.cache.path has no effect: "));
  EXPECT_TRUE(warnings[1].ends_with("did you mean p.key.prefix?"));
}

TEST(TierOptions, ARefusalNamesTheKeyAndNoPluginValue) {
  const Properties refused{{"remote.log.storage.manager.class.name", "org.example.Other"},
                           {"remote.log.metadata.manager.class.name", "org.example.Other"},
                           {"rsm.config.encryption.enabled", "TRUE"},
                           {"rsm.config.segment.format", "iceberg"},
                           {"rsm.config.chunk.size", "canary"},
                           {"rsm.config.storage.backend.class", "canary"},
                           {"rsm.config.storage.root", "canary"},
                           {"rsm.config.storage.s3.bucket.name", "s3://canary"},
                           {"rsm.config.storage.s3.endpoint.url", ""},
                           {"rsm.config.storage.s3.storage.class", "DEEP_ARCHIVE"},
                           {"rsm.config.storage.aws.secret.access.key", "canary"},
                           {"rsm.config.storage.aws.credentials.provider.class", "canary"},
                           {"rlmm.config.remote.log.metadata.topic.replication.factor", "65537"}};
  for (const auto& [key, value] : refused) {
    const auto options = read_tier_options(with_bucket({{key, value}}));
    ASSERT_FALSE(options) << key;
    const std::string& message = options.error().message;
    EXPECT_TRUE(message.contains(key) && !message.contains("canary")) << message;
  }
}

TEST(TierOptions, LimitsFollowDynamicValues) {
  Properties given;
  EXPECT_EQ(read_tier_limits({given}), TierLimits());
  given["rsm.config.upload.rate.limit.bytes.per.second"] = "2000000";
  EXPECT_EQ(read_tier_limits({given}).copy_bytes_per_second, 2'000'000);
  Values shared;
  shared.set("remote.log.manager.copy.max.bytes.per.second", "7");
  shared.set("remote.log.reader.threads", "0");
  EXPECT_EQ(read_tier_limits({given, nullptr, &shared}), TierLimits{.copy_bytes_per_second = 7});
}

}  // namespace
}  // namespace moldau::config
