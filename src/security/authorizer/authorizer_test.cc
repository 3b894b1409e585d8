#include "security/authorizer/authorizer.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <ranges>
#include <vector>

#include "security/authorizer/decision_cache.h"

namespace moldau::authorizer {
namespace {

constexpr int8_t kLiteral = 3, kDeny = 2, kAllow = 3;
constexpr Sender kAlice{"User", "alice", "10.0.0.1"};

StandardAcl on_topic(std::string name, AclOperation operation, int8_t permission, std::string host = "*") {
  return {static_cast<int8_t>(ResourceType::kTopic),
          std::move(name),
          kLiteral,
          "User:alice",
          std::move(host),
          static_cast<int8_t>(operation),
          permission};
}

Authorizer with_acls(const std::vector<StandardAcl>& list, Options options = {}) {
  Authorizer::Acls acls;
  for (const StandardAcl& acl : list) acls.set({1, acls.size()}, acl);
  Authorizer authorizer(std::move(options));
  authorizer.load(acls);
  return authorizer;
}

// The file is written by tests/compat/java/AuthorizerCases.java. A slow black-box case passes a much longer one.
TEST(Authorizer, AgreesWithKafka) {
  const char* other = std::getenv("MOLDAU_AUTHORIZER_CASES");
  std::ifstream file(other ? other : MOLDAU_TESTDATA "/kafka_decisions.tsv");
  Authorizer authorizer({});
  DecisionCache cache(authorizer);
  Authorizer::Acls acls;
  int requests = 0;
  for (std::string line; std::getline(file, line);) {
    std::vector<std::string> fields;
    for (const auto field : std::views::split(line, '\t')) fields.emplace_back(field.begin(), field.end());
    const auto small = [&](size_t i) { return static_cast<int8_t>(std::stoi(fields.at(i))); };
    if (fields[0] == "ask") {
      const std::string_view principal = fields[1];
      const size_t colon = principal.find(':');
      const Sender sender{principal.substr(0, colon), principal.substr(colon + 1), fields[2]};
      const auto type = static_cast<ResourceType>(small(3));
      ASSERT_EQ(cache.decide(sender, type, fields[4]).allowed, std::stoi(fields[5]))
          << requests << ": " << line;
      ASSERT_EQ(cache.allows_on_any(sender, static_cast<AclOperation>(small(6)), type), small(7) == 1)
          << requests << ": " << line;
      const auto operation = static_cast<AclOperation>(small(6));
      ASSERT_EQ(is_allowed(authorizer.explain(sender.requester(), operation, type, fields[4]).reason),
                (std::stoi(fields[5]) & bit(operation)) != 0)
          << requests << ": " << line;
      ++requests;
      continue;
    }
    if (fields[0] == "new") {
      authorizer = Authorizer({{fields[2]}, small(1) == 1});
      acls = {};
    } else if (fields[0] == "add") {
      acls.set({1, std::stoul(fields[1])},
               {small(2), fields[3], small(4), fields[5], fields[6], small(7), small(8)});
    } else {
      acls.erase(Uuid{1, std::stoul(fields[1])});
    }
    authorizer.load(acls);
    cache.replace(authorizer);
  }
  EXPECT_EQ(requests, other ? 100'000 : 1000);
}

TEST(Authorizer, AnExplanationHasOnlyTheAclsThatDecide) {
  using enum AclOperation;
  const std::vector acls{on_topic("t", kRead, kAllow), on_topic("t", kRead, kDeny),
                         on_topic("t", kWrite, kAllow, "10.0.0.2")};
  const Authorizer authorizer = with_acls(acls, {{}, true});
  const auto expect = [&](AclOperation operation, std::string_view topic, Reason reason,
                          const std::vector<StandardAcl>& deciding) {
    const Explanation found = authorizer.explain(kAlice.requester(), operation, ResourceType::kTopic, topic);
    EXPECT_EQ(found.reason, reason);
    ASSERT_EQ(found.acls.size(), deciding.size());
    for (size_t i = 0; i < deciding.size(); ++i) EXPECT_EQ(*found.acls[i], deciding[i]);
  };
  expect(kRead, "t", Reason::kDenyAcl, {acls[1]});
  expect(kDescribe, "t", Reason::kAllowAcl, {acls[0]});
  expect(kWrite, "t", Reason::kNoAllowAcl, {});
  expect(kWrite, "other", Reason::kAllowedWithoutAcls, {});
}

TEST(Authorizer, OnlySuperUsersAreAllowedBeforeLoading) {
  DecisionCache cache(Authorizer({{"User:root"}, true}));
  EXPECT_EQ(cache.decide(kAlice, ResourceType::kTopic, "t").allowed, 0);
  EXPECT_FALSE(cache.allows_on_any(kAlice, AclOperation::kWrite, ResourceType::kTopic));
  EXPECT_EQ(cache.decide({"User", "root", "10.0.0.1"}, ResourceType::kTopic, "t").allowed, kAllOperations);
}

TEST(Authorizer, AWildcardAclAppliesToNamesThatBeginWithAnAsterisk) {
  const Authorizer authorizer = with_acls({on_topic("*", AclOperation::kAll, kDeny)}, {{}, true});
  EXPECT_EQ(authorizer.decide(kAlice.requester(), ResourceType::kTopic, "*a").allowed, 0);
}

TEST(Authorizer, ACopyKeepsItsAcls) {
  Authorizer authorizer = with_acls({on_topic("t", AclOperation::kRead, kDeny)}, {{}, true});
  const Authorizer copy = authorizer;
  authorizer.load({});
  EXPECT_EQ(authorizer.decide(kAlice.requester(), ResourceType::kTopic, "t").allowed, kAllOperations);
  EXPECT_EQ(copy.decide(kAlice.requester(), ResourceType::kTopic, "t").denied_by_acl,
            bit(AclOperation::kRead));
}

TEST(DecisionCache, KeepsThePartsOfItsKeyApart) {
  DecisionCache cache(with_acls({on_topic("1t", AclOperation::kCreate, kAllow, "10.0.0.1")}));
  EXPECT_EQ(cache.decide(kAlice, ResourceType::kTopic, "1t").allowed, bit(AclOperation::kCreate));
  EXPECT_EQ(cache.decide({"User", "alice", "10.0.0.11"}, ResourceType::kTopic, "t").allowed, 0);
  EXPECT_EQ(cache.decide({"Usera", "lice", "10.0.0.1"}, ResourceType::kTopic, "1t").allowed, 0);
  EXPECT_EQ(cache.decide(kAlice, ResourceType::kGroup, "1t").allowed, 0);
}

TEST(DecisionCache, SnapshotsShareOneAuthorizerAndOutliveIt) {
  DecisionCache cache(with_acls({on_topic("t", AclOperation::kCreate, kAllow)}));
  const auto snapshot = cache.snapshot();
  EXPECT_EQ(snapshot, cache.snapshot());
  cache.replace(with_acls({}));
  EXPECT_EQ(snapshot->decide(kAlice.requester(), ResourceType::kTopic, "t").allowed,
            bit(AclOperation::kCreate));
  EXPECT_EQ(cache.snapshot()->decide(kAlice.requester(), ResourceType::kTopic, "t").allowed, 0);
}

TEST(DecisionCache, StaysBounded) {
  DecisionCache cache(with_acls({on_topic("*", AclOperation::kCreate, kAllow)}));
  for (size_t i = 0; i < 5000; ++i) {
    ASSERT_EQ(cache.decide(kAlice, ResourceType::kTopic, std::string(i, 'x')).allowed,
              bit(AclOperation::kCreate));
    ASSERT_LE(cache.bytes(), DecisionCache::kMaxBytes);
  }
}

TEST(HostPattern, MalformedTextMatchesNoClient) {
  for (const char* text :
       {"", "/", "/0", "1.2.3/0", "1.2.3.4.5/0", "1.2.3.256/0", "1.2.3.4/", "1.2.3.4/-1", ":/0", ":::/0",
        "1::2::3/0", "1:/0", "::12345/0", "1:2:3:4:5:6:7/0", "1:2:3:4::5:6:7:8/0", "::/129", "[/0"}) {
    EXPECT_FALSE(HostPattern(text).matches(Address::parse("1.2.3.4"))) << text;
    EXPECT_FALSE(HostPattern(text).matches(Address::parse("::1"))) << text;
  }
  EXPECT_FALSE(HostPattern("host").matches(Address::parse("host")));
  EXPECT_TRUE(HostPattern("fe80::/10").matches(Address::parse("fe80::1%eth0")));
}

}  // namespace
}  // namespace moldau::authorizer
