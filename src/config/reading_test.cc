// How a node's configuration is read: files, odd values, providers, and the rules between keys.
#include <gtest/gtest.h>

#include "config/broker_rules.h"
#include "config/odd_values.h"
#include "config/providers.h"
#include "config/secrets.h"
#include "config/value.h"

namespace moldau::config {
namespace {

bool mentions(const std::string& message, std::string_view part) {
  return message.find(part) != message.npos;
}

Properties properties_from(std::string_view text) {
  return read_properties_file(text).value().properties;
}

TEST(PropertiesFile, EveryEncodingGivesTheSameValues) {
  const Properties clean = {{"log.dirs", "d"}, {"broker.rack", "zürich"}};
  std::string utf16 = "\xff\xfe";
  for (const char c : std::string("log.dirs=d\r\nbroker.rack=z\xfcrich\r\n")) utf16 += {c, '\0'};
  EXPECT_EQ(properties_from(utf16), clean);
  for (const char* file : {"\xef\xbb\xbflog.dirs=d\nbroker.rack=zürich",
                           "log.dirs=d\r\rbroker.rack=z\xfcrich\r", "log.dirs=d\nbroker.rack=z\\u00FCrich"})
    EXPECT_EQ(properties_from(file), clean) << file;
  EXPECT_EQ(properties_from("k=\\ud83d\\ude00").at("k"), "😀");
}

TEST(PropertiesFile, ReportsRepeatedKeysAndBadBackslashesByLine) {
  const auto file = read_properties_file("a=1\n# c\na=2\nb=1\nb=1\nc=C:\\data\nd=x,\\ \n");
  ASSERT_TRUE(file);
  EXPECT_EQ(file->properties.at("a"), "2");
  ASSERT_EQ(file->warnings.size(), 3u);
  EXPECT_TRUE(mentions(file->warnings[0], "lines 1 and 3"));
  EXPECT_TRUE(mentions(file->warnings[1], "line 6: a backslash"));
  EXPECT_TRUE(mentions(file->warnings[2], "line 7: a backslash"));
  EXPECT_TRUE(mentions(read_properties_file("\nlog.dirs=C:\\users\\me").error().message, "line 2: \\u"));
}

TEST(PropertiesFile, WarningsShowNoLineOfAPastedKey) {
  const std::string line(64, 'Q');
  const auto file = read_properties_file("ssl.keystore.key=-----BEGIN PRIVATE KEY-----\n" + line + " \\ \n");
  ASSERT_EQ(file->warnings.size(), 2u);
  EXPECT_TRUE(mentions(file->warnings[0], "line 1: the PEM text of ssl.keystore.key has no END line"));
  EXPECT_FALSE(mentions(file->warnings[1], line));
}

TEST(Secrets, AreToldFromMistypedKeys) {
  EXPECT_TRUE(may_be_stray_secret("hunter2", ""));
  EXPECT_TRUE(may_be_stray_secret("q83vEg", "="));
  EXPECT_TRUE(may_be_stray_secret(std::string(64, 'Q'), "more"));
  EXPECT_FALSE(may_be_stray_secret("listners", ""));
  EXPECT_FALSE(may_be_stray_secret("no.such.key", ""));
  EXPECT_FALSE(may_be_stray_secret("port", "9092"));
}

TEST(Secrets, AreHiddenInMessages) {
  EXPECT_EQ(hide_secrets("/a ssl.key.password=b c"), "/a ssl.key.password=[hidden] c");
  EXPECT_EQ(hide_secrets(R"(password="a\" b" c)"), "password=[hidden] c");
  EXPECT_EQ(hide_secrets(R"(PlainLoginModule required user_a="b"; c)"),
            "PlainLoginModule required [hidden]; c");
  EXPECT_EQ(hide_secrets("-----BEGIN PRIVATE KEY----- a b -----END PRIVATE KEY----- c"),
            "-----BEGIN PRIVATE KEY-----[hidden] c");
  EXPECT_EQ(hide_secrets("-----BEGIN EC PRIVATE KEY----- a"), "-----BEGIN EC PRIVATE KEY-----[hidden]");
}

TEST(OddValues, EachGetsOneWarning) {
  const std::pair<const char*, const char*> cases[] = {
      {"\"d\"", "quotes"},     {"a,'b'", "quotes"},  {"d # big", "comment"},   {"d;", "semicolon"},
      {"$HOME/d", "variable"}, {"${D}", "variable"}, {"~/d", "begins with ~"}, {"/a;/b", "several paths"}};
  for (const auto& [value, finding] : cases) {
    const auto warnings = odd_value_warnings({{"log.dirs", value}});
    ASSERT_EQ(warnings.size(), 1u) << value;
    EXPECT_TRUE(mentions(warnings[0], finding)) << warnings[0];
  }
  EXPECT_TRUE(odd_value_warnings({{"log.dirs", "/a, /my disk#1,${env:D}"}, {"ssl.key.password", "\"a # b;"}})
                  .empty());
}

class Providers : public ::testing::Test {
 protected:
  Result<ResolvedProperties> resolve(const std::string& lines) {
    const std::string package = "org.apache.kafka.common.config.provider.";
    const std::string declared = "config.providers=env,file,dir\nconfig.providers.env.class=" + package +
                                 "EnvVarConfigProvider\nconfig.providers.file.class=" + package +
                                 "FileConfigProvider\nconfig.providers.dir.class=" + package +
                                 "DirectoryConfigProvider\n";
    const std::string_view environment[] = {"RACK=zone-a", "RACKS=${env:RACK}"};
    const auto real_path = [this](const std::string& path) -> std::optional<std::string> {
      if (path == "/s/link") return "/s2/p";
      return files_.contains(path) ? std::optional(path) : std::nullopt;
    };
    const auto read_file = [this](const std::string& path) -> Result<std::string> { return files_.at(path); };
    return resolve_providers(properties_from(declared + lines), {environment, real_path, read_file});
  }

  Properties files_ = {
      {"/s", ""}, {"/s/p", "\xef\xbb\xbfk=from-file\r\n"}, {"/s/f", "whole"}, {"/s2/p", "k=other"}};
};

TEST_F(Providers, ReplacePlaceholdersOnce) {
  const auto resolved = resolve(
      "config.providers.file.param.allowed.paths=/s\nconfig.providers.env.param.allowlist.pattern=RACK.*\n"
      "broker.rack=${env:RACK}/${file:/s/p:k}/${dir:/s:f}/${env:RACKS}/${x}");
  ASSERT_TRUE(resolved) << resolved.error().message;
  EXPECT_EQ(resolved->properties.at("broker.rack"), "zone-a/from-file/whole/${env:RACK}/${x}");
  EXPECT_TRUE(resolved->warnings.empty());
}

TEST_F(Providers, UnresolvedPlaceholdersStayAndAreReported) {
  const std::pair<std::string, const char*> cases[] = {
      {"${env:UNSET}", "not set"},          {"${env:RACKS}", "allowlist.pattern"},
      {"${vault:a:b}", "must list vault"},  {"${file:/s/p:absent}", "does not have this key"},
      {"${file:/s2/p:k}", "allowed.paths"}, {"${file:/s/link:k}", "allowed.paths"},
      {"${dir:/s:../s2/p}", "no file"}};
  for (const auto& [placeholder, reason] : cases) {
    const auto resolved = resolve(
        "config.providers.file.param.allowed.paths=/s\nconfig.providers.env.param.allowlist.pattern=RACK\n"
        "broker.rack=" +
        placeholder);
    ASSERT_TRUE(resolved) << placeholder;
    EXPECT_EQ(resolved->properties.at("broker.rack"), placeholder);
    ASSERT_EQ(resolved->warnings.size(), 1u);
    EXPECT_TRUE(mentions(resolved->warnings[0], reason)) << resolved->warnings[0];
  }
}

TEST_F(Providers, RefuseWhatKafkaRefuses) {
  for (const char* line :
       {"config.providers.env.class=com.example.Vault", "k=${file:/absent:k}", "k=${env:path:RACK}",
        "config.providers.env.param.allowlist.pattern=(", "config.providers.dir.param.allowed.paths=relative",
        "config.providers.dir.param.allowed.paths=/absent"})
    EXPECT_FALSE(resolve(line)) << line;
}

TEST(HideProvidedValues, HidesWholeValuesAndTheirParts) {
  const ProvidedValue provided[] = {{"listeners", "${env:L}", "inner://host:1,b://c:2\n"},
                                    {"node.id", "${env:N}", "7"}};
  EXPECT_EQ(hide_provided_values("x=inner://host:1,b://c:2 is at least 7", provided),
            "x=${env:L} is at least 7");
  EXPECT_EQ(hide_provided_values("listeners lacks INNER, node.id=7 or 17", provided),
            "listeners lacks [hidden], node.id=${env:N} or 17");
}

// Kafka 4.4.0 refuses or accepts each of these.
TEST(BrokerRules, RefuseWhatKafkaRefuses) {
  for (const char* line : {"log.retention.ms=0",
                           "log.retention.minutes=0",
                           "log.retention.hours=0",
                           "log.roll.ms=0",
                           "log.roll.jitter.ms=-1",
                           "log.flush.interval.ms=-1",
                           "log.flush.scheduler.interval.ms=-1",
                           "log.cleaner.threads=0",
                           "log.cleaner.dedupe.buffer.size=1048576",
                           "log.cleaner.min.compaction.lag.ms=10\nlog.cleaner.max.compaction.lag.ms=5",
                           "replica.lag.time.max.ms=1",
                           "replica.socket.timeout.ms=1",
                           "queued.max.request.bytes=1",
                           "connections.max.idle.ms=0",
                           "max.connections.per.ip=0",
                           "max.connections.per.ip.overrides=a",
                           "max.connections.per.ip.overrides=a/b:1",
                           "group.consumer.session.timeout.ms=1",
                           "group.share.max.share.sessions=1",
                           "group.streams.max.warmup.replicas=1",
                           "share.coordinator.state.topic.compression.codec=-1"}) {
    const Properties given = properties_from(line);
    const auto broken = broken_broker_rules(given);
    ASSERT_FALSE(broken.empty()) << line;
    EXPECT_TRUE(mentions(broken.front(), given.begin()->first)) << broken.front();
  }
  for (const char* line :
       {"", "log.retention.ms=-2", "log.retention.ms=5\nlog.retention.hours=0", "connections.max.idle.ms=-1",
        "log.cleaner.dedupe.buffer.size=1048577", "queued.max.request.bytes=0"})
    EXPECT_TRUE(broken_broker_rules(properties_from(line)).empty()) << line;
}

TEST(Numbers, AreSpelledAsInJava) {
  EXPECT_FALSE(parse_integer("+-1"));
  EXPECT_FALSE(parse_number("nan") || parse_number("inf"));
  EXPECT_TRUE(parse_number("Infinity"));
  EXPECT_EQ(parse_number("0.5d"), 0.5);
}

}  // namespace
}  // namespace moldau::config
