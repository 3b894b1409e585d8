#include "cli/security/acl_selection.h"

#include <gtest/gtest.h>

namespace moldau::cli {
namespace {

using Texts = std::vector<std::string>;

Texts added_by(const AclSelection& selection) {
  const auto acls = acls_to_add(selection);
  if (!acls) return {acls.error().message};
  Texts texts;
  for (const StandardAcl& acl : *acls) texts.push_back(acl_text(acl));
  return texts;
}

TEST(AclSelection, RolesGiveTheOperationsOfKafkasTool) {
  const std::string allow = R"(ALLOW "User:a" from "*" to )";
  EXPECT_EQ(added_by({.topics = {"t"}, .groups = {"g"}, .allow_principals = {"User:a"}, .consumer = true}),
            (Texts{allow + R"(READ on TOPIC LITERAL "t")", allow + R"(DESCRIBE on TOPIC LITERAL "t")",
                   allow + R"(READ on GROUP LITERAL "g")"}));
  EXPECT_EQ(added_by({.topics = {"t"},
                      .transactional_ids = {"x"},
                      .pattern_type = "Prefixed",
                      .allow_principals = {"User:a"},
                      .producer = true,
                      .idempotent = true}),
            (Texts{allow + R"(WRITE on TOPIC PREFIXED "t")", allow + R"(CREATE on TOPIC PREFIXED "t")",
                   allow + R"(DESCRIBE on TOPIC PREFIXED "t")",
                   allow + R"(IDEMPOTENT_WRITE on CLUSTER LITERAL "kafka-cluster")",
                   allow + R"(WRITE on TRANSACTIONAL_ID PREFIXED "x")",
                   allow + R"(DESCRIBE on TRANSACTIONAL_ID PREFIXED "x")"}));
}

TEST(AclSelection, HostsBelongToTheirOwnPermission) {
  EXPECT_EQ(
      added_by({.cluster = true,
                .allow_principals = {"User:a"},
                .deny_principals = {"User:b"},
                .deny_hosts = {"10.0.0.1"},
                .operations = {"describe-configs", "DescribeConfigs"}}),
      (Texts{R"(ALLOW "User:a" from "*" to DESCRIBE_CONFIGS on CLUSTER LITERAL "kafka-cluster")",
             R"(DENY "User:b" from "10.0.0.1" to DESCRIBE_CONFIGS on CLUSTER LITERAL "kafka-cluster")"}));
}

TEST(AclSelection, OptionsThatWouldHaveNoEffectAreRefused) {
  const std::pair<AclSelection, std::string> cases[] = {
      {{.allow_principals = {"User:a"}}, "give a resource"},
      {{.topics = {"t"}}, "give --allow-principal"},
      {{.topics = {"t"}, .allow_principals = {"alice"}}, "write User:alice"},
      {{.topics = {"t"}, .allow_principals = {"User:a"}, .deny_hosts = {"h"}}, "needs --deny-principal"},
      {{.topics = {"t"}, .pattern_type = "match", .allow_principals = {"User:a"}}, "literal or prefixed"},
      {{.groups = {"g"}, .allow_principals = {"User:a"}, .operations = {"write"}},
       "GROUP has the operations"},
      {{.groups = {"g"}, .allow_principals = {"User:a"}, .operations = {"any"}}, "GROUP has the operations"},
      {{.topics = {"t"}, .allow_principals = {"User:a"}, .consumer = true}, "needs --group"},
      {{.topics = {"t"}, .groups = {"g"}, .allow_principals = {"User:a"}, .producer = true}, "no permission"},
  };
  for (const auto& [selection, expected] : cases)
    EXPECT_TRUE(added_by(selection).at(0).contains(expected)) << expected;
}

TEST(AclSelection, ARemovalWithAPrincipalIsExactAndOneWithoutIsBroad) {
  const StandardAcl read{2, "t", kAclPatternLiteral, "User:a", "*", 3, 3};
  const auto removes = [&](const AclSelection& selection) {
    return filters_to_remove(selection)->at(0).matches(read);
  };
  EXPECT_TRUE(removes({.topics = {"t"}}));
  EXPECT_FALSE(removes({.topics = {"t"}, .operations = {"write"}}));
  EXPECT_FALSE(removes({.topics = {"t"}, .allow_principals = {"User:a"}}));
  EXPECT_TRUE(removes({.topics = {"t"}, .allow_principals = {"User:a"}, .operations = {"any"}}));
  EXPECT_FALSE(removes({.topics = {"t"}, .deny_principals = {"User:a"}, .operations = {"read"}}));
}

}  // namespace
}  // namespace moldau::cli
