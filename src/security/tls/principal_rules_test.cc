#include "security/tls/principal_rules.h"

#include <gtest/gtest.h>

namespace moldau::tls {
namespace {

std::string mapped(std::string_view rules, std::string_view subject) {
  const auto parsed = PrincipalRules::parse(rules);
  return parsed ? parsed->apply(subject).value_or("(no rule)") : "error: " + parsed.error().message;
}

TEST(PrincipalRules, TheFirstRuleThatMatchesTheWholeSubjectApplies) {
  constexpr std::string_view kRules =
      "RULE:^CN=(.*?),OU=Services.*$/$1/L , RULE:^CN=(.*?),OU=(.*?)$/$1@$2/U,\n RULE:CN=x/y/, DEFAULT";
  EXPECT_EQ(mapped(kRules, "CN=Orders,OU=Services,O=Acme"), "orders");
  EXPECT_EQ(mapped(kRules, "CN=Jörg,OU=ops"), "JÖRG@OPS");
  EXPECT_EQ(mapped(kRules, "CN=xx"), "CN=xx");
  EXPECT_EQ(mapped("RULE:CN=x/y/", "CN=xx"), "(no rule)");
  EXPECT_EQ(mapped("RULE:^$/service/,DEFAULT", ""), "service");
  EXPECT_EQ(mapped("", "CN=x"), "(no rule)");
}

TEST(PrincipalRules, EscapesKeepTheirMeaning) {
  EXPECT_EQ(mapped(R"(RULE:^CN=(\w+)\.(\d{1,3})\/x$/$2\/$1\$/)", "CN=a.12/x"), "12/a$");
  EXPECT_EQ(mapped(R"(RULE:^CN=a\.b$/yes/)", "CN=axb"), "(no rule)");
  EXPECT_EQ(mapped(R"(RULE:^CN=((\\,|[^,])*),.*$/$1/)", R"(CN=Doe\, J,O=x)"), R"(Doe\, J)");
}

TEST(PrincipalRules, ReplacesAsJavaDoes) {
  EXPECT_EQ(mapped("RULE:^CN=(.*)$/$1@$4/", "CN=a"), "a@$4");
  EXPECT_EQ(mapped("RULE:^CN=(.*)$/$12/", "CN=a"), "a2");
  EXPECT_EQ(mapped("RULE:^CN=(?<user>.*)$/${user}!/", "CN=a"), "a!");
  EXPECT_EQ(mapped("RULE:.*/x/", "CN=a"), "xx");  // the empty match at the end counts
  EXPECT_EQ(mapped("RULE:^CN=(a)?(b)$/$1$2/", "CN=b"), "b");
}

TEST(PrincipalRules, RefusesWhatItCannotRead) {
  for (const char* rules :
       {"RULE:a/b", "RULE:(/b/", "RULE:(?=a)a/b/", "RULE:a/$x/", "RULE:a/${x}/", "default", "RUL:a/b/"})
    EXPECT_TRUE(mapped(rules, "a").starts_with("error: ssl.principal.mapping.rules")) << rules;
}

TEST(PrincipalRules, ABacktrackingPatternTakesLinearTime) {
  EXPECT_EQ(mapped("RULE:^CN=(a+)+$/$1/", "CN=" + std::string(20000, 'a') + "b"), "(no rule)");
}

}  // namespace
}  // namespace moldau::tls
