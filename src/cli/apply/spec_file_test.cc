#include "cli/apply/spec_file.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace moldau::cli {
namespace {

ClusterSpec valid_spec(const std::string& text) {
  std::vector<Error> errors;
  ClusterSpec spec = parse_spec(text, errors);
  for (const Error& error : errors) ADD_FAILURE() << error.message;
  return spec;
}

std::string first_spec_error(const std::string& text) {
  std::vector<Error> errors;
  parse_spec(text, errors);
  return errors.empty() ? "" : errors.front().message;
}

TEST(SpecFile, NamesTheLineOfEachKindOfError) {
  for (const auto& [text, message] : std::initializer_list<std::pair<const char*, const char*>>{
           {"topics:\n  a:\n    partition: 3", "line 3: the key partition: must be"},
           {"topics:\r\n  a:\r\n  a:", "line 3: a is given twice"},
           {"topics:\n\ta:", "line 2: this is not YAML"},
           {"topics:\n  a: \x01", "line 2: this is not YAML"},
           {"topics: [a]", "line 1: topics must be a map"},
           {"topics:\n  a: {partitions: 0}", "line 2: partitions must be a number"},
           {"topics:\n  a: {config: {retention.ms: }}", "line 2: retention.ms must have one value"},
           {"topics:\n---\nusers:", "line 3: the file has a second document"},
           {"brokers:\n  all:", "line 2: all must be a broker id"},
           {"acls:\n- {topic: a, allow-principal: 'User:b'}", "line 2: this must have `operation`"},
           {"acls:\n- {topic: a, allow-host: [], operation: read}", "line 2: allow-host must not be empty"},
           {"acls:\n- {topic: a, operation: read}", "line 2: give allow-principal"},
           {"quotas:\n- user: a\n  producer_byte_rate: fast", "line 3: producer_byte_rate=fast"},
           {"acls:\n- {topic: a*, operation: read}", "line 2: no topic can match a*"},
           {"acls:\n- {deny-host: localhost, operation: read}", "line 2: the host localhost"},
           {"brokers: {1: {config: {log.retension.ms: 5}}}", "line 1: the key log.retension.ms is not known"},
           {"topics: &a {b: *a}", "line 1: this alias has no anchor"}})
    EXPECT_TRUE(first_spec_error(text).starts_with(message)) << first_spec_error(text);
}

TEST(SpecFile, ExportsNoMarkOfAnOperation) {
  const auto exported = [](const std::string& broker_marks, const std::string& topic_marks) {
    std::vector<std::string> warnings;
    const ClusterSpec spec = valid_spec("brokers: {default: {config: {log.retention.ms: 5" + broker_marks +
                                        "}}}\ntopics: {a: {config: {retention.ms: 5" + topic_marks + "}}}");
    return format_spec(spec, Format::kJson, warnings).value();
  };
  EXPECT_EQ(exported(", log.cleanup.paused: false, leader.demoted.brokers: 1",
                     ", remote.skipped.offsets: '0:1-2', leader.replication.throttled.replicas: '0:1'"),
            exported("", ""));
  EXPECT_TRUE(exported("", "").contains("log.retention.ms"));
}

TEST(SpecFile, BoundsAliasesAndNesting) {
  std::string text = "a0: &a0 " + std::string(100'000, 'x');
  for (int i = 1; i < 10; ++i) text += fmt::format("\na{0}: &a{0} [*a{1}, *a{1}, *a{1}, *a{1}]", i, i - 1);
  EXPECT_TRUE(first_spec_error(text).contains("too large"));
  EXPECT_TRUE(first_spec_error(std::string(100'000, '[')).contains("too deeply"));
}

TEST(SpecFile, ReadsBackWhatItWrites) {
  const ClusterSpec spec = valid_spec(R"(
topics:
  no: &small {partitions: 2, config: {cleanup.policy: [compact, delete]}}
  007: {<<: *small, partitions: 3}
  null: {partitions: 1, config: {cleanup.policy: []}}
groups: {"a: b\n#": {config: {share.auto.offset.reset: earliest}}}
acls:
- {allow-principal: "User:*", topic: "*", group: g, consumer: true}
- {deny-principal: "User:b", deny-host: "::1", cluster: true, operation: alter-configs}
quotas: [{user: <default>, client-id: c, producer_byte_rate: 1MB}]
)");
  EXPECT_EQ(spec.resources.at({ConfigKind::kTopic, "007"}).config.at("cleanup.policy").value,
            "compact,delete");
  EXPECT_EQ(compare_specs(spec, {}, false).table.rows.size(), 12);
  for (const Format format : {Format::kTable, Format::kJson}) {
    std::vector<std::string> warnings;
    const ClusterSpec copy = valid_spec(format_spec(spec, format, warnings).value());
    EXPECT_TRUE(compare_specs(spec, copy, false).table.rows.empty());
    EXPECT_TRUE(compare_specs(copy, spec, false).table.rows.empty());
  }
}

TEST(SpecFile, ANewPasswordReplacesEveryMechanism) {
  const ClusterSpec present = valid_spec("users: {a: {iterations: 8192}}"),
                    wanted = valid_spec("users: {a: {mechanism: SCRAM-SHA-512, password-env: A}}");
  EXPECT_TRUE(compare_specs(wanted, present, false).missing.users.empty());
  EXPECT_EQ(compare_specs(wanted, present, true).missing.users.at("a").credentials,
            present.users.at("a").credentials);
}

TEST(SpecFile, RefusesWhatCouldLoseRecordsOrFailHalfway) {
  const ClusterSpec present = valid_spec("topics: {old: }");
  for (const char* text : {"topics: {__consumer_offsets: }", "topics: {a.b: , a_b: }",
                           "topics: {old: {config: {cleanup.policy: delete}}}\nbrokers: {default: {config: "
                           "{log.retention.ms: -1}}}"})
    EXPECT_EQ(compare_specs(valid_spec(text), present, false).errors.size(), 1) << text;
}

}  // namespace
}  // namespace moldau::cli
