// What the recorded scenario of tests/wire/cases_security_metadata.py cannot show: time, limits and other releases.
#include <gtest/gtest.h>

#include <limits>

#include "controller/admin/acl_planner.h"
#include "controller/admin/quota_planner.h"
#include "controller/admin/scram_planner.h"
#include "controller/admin/token_planner.h"
#include "metadata/replay/image_replay.h"
#include "metadata/security/acl_search.h"
#include "security/authorizer/authorizer.h"

namespace moldau {
namespace {

using protocol::CreateAclsRequest;

class SecurityPlannersTest : public testing::Test {
 protected:
  SecurityPlannersTest() {
    options_.tokens = {.secret_key = "key", .max_lifetime_ms = 1000, .expiry_time_ms = 100};
    set_metadata_version(kLatestKafkaMetadataVersion);
  }

  ControllerView view() const { return {replay_.image(), index_, sessions_, options_}; }
  const SecurityImage& security() const { return replay_.image().security(); }

  void apply(const RecordBuffer& records) {
    for (size_t i = 0; i < records.size(); ++i)
      ASSERT_TRUE(replay_.replay(records[i], {replay_.image().end().offset, LeaderEpoch(1)}));
  }
  template <class Record>
  void write(const Record& record) {
    RecordBuffer records;
    records.add(record, 0);
    apply(records);
  }
  void set_metadata_version(int16_t level) {
    write(protocol::FeatureLevelRecord{kMetadataVersionFeature, level});
  }

  static CreateAclsRequest::AclCreation acl(std::string_view topic, std::string_view host = "*") {
    return {2, topic, 3, "User:a", host, 3, 3};
  }
  Result<Plan<protocol::CreateAclsResponse>> plan_acl(std::string_view host = "*") {
    return plan_create_acls(view(), {.creations = {acl("t", host)}}, acls_, random_);
  }
  Result<Plan<protocol::AlterUserScramCredentialsResponse>> plan_user() {
    return plan_scram_credentials(
        view(), {.upsertions = {{"a", kScramSha256, 4096, as_bytes("salt"), as_bytes("salted")}}});
  }
  std::string create_token(WallMs now) {
    const auto plan = plan_create_token(view(), {}, {"User:a", now}, random_);
    apply(plan->records);
    return std::string(as_text(plan->response.hmac));
  }
  // The new expiry time, or the negative error code.
  template <class Planned>
  int64_t expiry_after(const Planned& plan) {
    apply(plan->records);
    return plan->response.error_code != 0 ? -plan->response.error_code : plan->response.expiry_timestamp_ms;
  }
  int64_t renew(const std::string& hmac, int64_t period_ms, WallMs now) {
    return expiry_after(plan_renew_token(view(), {as_bytes(hmac), period_ms}, {"User:a", now}, tokens_));
  }
  int64_t expire(const std::string& hmac, int64_t period_ms, WallMs now) {
    return expiry_after(plan_expire_token(view(), {as_bytes(hmac), period_ms}, {"User:a", now}, tokens_));
  }
  static int64_t negative(ErrorCode code) { return -static_cast<int64_t>(code); }

  ImageReplay replay_;
  ClusterIndex index_;
  BrokerSessions sessions_{std::chrono::seconds(9)};
  ControllerOptions options_;
  RandomStream random_{{1, 2, 3, 4}};
  AclIndex acls_;
  TokenIndex tokens_;
};

TEST_F(SecurityPlannersTest, EachKindOfRecordNeedsItsMetadataVersion) {
  const auto codes_at = [&](int16_t level) {
    set_metadata_version(level);
    return std::vector<int>{plan_acl()->response.results.at(0).error_code,
                            plan_user()->response.results.at(0).error_code,
                            plan_create_token(view(), {}, {"User:a", 0}, random_)->response.error_code,
                            plan_acl("10.0.0.0/8")->response.results.at(0).error_code};
  };
  EXPECT_EQ(codes_at(10), (std::vector{0, 35, 35, 35}));
  EXPECT_EQ(codes_at(13), (std::vector{0, 0, 35, 35}));
  EXPECT_EQ(codes_at(31), (std::vector{0, 0, 0, 35}));
  EXPECT_EQ(codes_at(32), (std::vector{0, 0, 0, 0}));
}

TEST_F(SecurityPlannersTest, AnAclIsWrittenAgainOnlyAfterItsRemoval) {
  apply(plan_acl()->records);
  EXPECT_TRUE(plan_acl()->records.empty());
  apply(
      plan_delete_acls(view(), {.filters = {{2, "t", 3, std::nullopt, std::nullopt, 1, 1}}}, acls_)->records);
  EXPECT_EQ(plan_acl()->records.size(), 1U);
}

TEST_F(SecurityPlannersTest, AclRequestsAreBounded) {
  std::vector<std::string> names;
  names.reserve(kMaxRecordsPerPlan + 1);
  CreateAclsRequest create;
  for (size_t i = 0; i <= kMaxRecordsPerPlan; ++i)
    create.creations.push_back(acl(names.emplace_back(std::to_string(i))));
  EXPECT_EQ(plan_create_acls(view(), create, acls_, random_).error().code, ErrorCode::kPolicyViolation);
  apply(plan_create_acls(view(), {.creations = {acl("0")}}, acls_, random_)->records);
  apply(plan_create_acls(view(), create, acls_, random_)->records);
  ASSERT_EQ(security().acls.size(), names.size());

  protocol::DeleteAclsRequest remove{.filters = {{1, std::nullopt, 1, std::nullopt, std::nullopt, 1, 1}}};
  EXPECT_EQ(plan_delete_acls(view(), remove, acls_).error().code, ErrorCode::kInvalidRequest);
  remove.filters.clear();
  for (size_t i = 1; i < names.size(); ++i)
    remove.filters.push_back({2, names[i], 3, std::nullopt, std::nullopt, 1, 1});
  apply(plan_delete_acls(view(), remove, acls_)->records);
  EXPECT_EQ(security().acls.size(), 1U);
}

TEST_F(SecurityPlannersTest, AFilterWithANameFindsItsAclsWithoutVisitingAll) {
  for (int i = 0; i < 40; ++i) {
    const std::string name = i == 0 ? "*" : std::to_string(i);
    const CreateAclsRequest create{
        .creations = {acl(name), {2, name, 4, "User:b", "*", 3, 3}, {3, name, 3, "User:a", "*", 3, 3}}};
    apply(plan_create_acls(view(), create, acls_, random_)->records);
  }
  authorizer::Authorizer index({});
  index.load(security().acls);
  const auto lookup = [&](int8_t type, std::string_view name, std::vector<Uuid>& ids) {
    index.find_acls(static_cast<authorizer::ResourceType>(type), name, ids);
  };
  for (int8_t type = kAclAny; type <= 3; ++type) {
    for (int8_t pattern = kAclAny; pattern <= kAclPatternPrefixed; ++pattern) {
      const protocol::DeleteAclsRequest remove{
          .filters = {{type, "12", pattern, std::nullopt, std::nullopt, 1, 1}}};
      const AclFilter filter = AclFilter::of(remove.filters[0]);
      std::vector<Uuid> expected, found;
      security().acls.for_each([&](const Uuid& id, const StandardAcl& entry) {
        if (filter.matches(entry)) expected.push_back(id);
      });
      int visited = 0;
      for_each_candidate_acl(security(), std::span(&filter, 1), lookup,
                             [&](const Uuid& id, const StandardAcl& entry) {
                               ++visited;
                               if (filter.matches(entry)) found.push_back(id);
                             });
      EXPECT_EQ(found, expected);
      EXPECT_LE(visited, 9);  // those of *, 1 and 12
      EXPECT_EQ(plan_delete_acls(view(), remove, acls_)->records.size(), expected.size());
    }
  }
}

TEST_F(SecurityPlannersTest, AQuotaIsFinite) {
  const auto error = [&](double value) {
    protocol::AlterClientQuotasRequest request;
    auto& entry = request.entries.emplace_back();
    entry.entity.push_back({"user", "a"});
    entry.ops.push_back({"request_percentage", value, false});
    return static_cast<ErrorCode>(plan_client_quotas(view(), request)->response.entries.at(0).error_code);
  };
  EXPECT_EQ(error(1e300), ErrorCode::kNone);
  EXPECT_EQ(error(std::numeric_limits<double>::infinity()), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error(std::numeric_limits<double>::quiet_NaN()), ErrorCode::kInvalidRequest);
}

TEST_F(SecurityPlannersTest, ATokenLivesUntilItsExpiryAndAtMostItsMaximumLifetime) {
  const std::string hmac = create_token(0);
  EXPECT_EQ(renew(hmac, -1, 100), 200);
  EXPECT_EQ(renew(hmac, 5000, 150), 250);
  EXPECT_EQ(expire(hmac, std::numeric_limits<int64_t>::max(), 200), 1000);
  EXPECT_EQ(renew(hmac, -1, 950), 1000);
  EXPECT_EQ(renew(hmac, -1, 1001), negative(ErrorCode::kDelegationTokenExpired));
  EXPECT_EQ(expire(hmac, 5, 1001), negative(ErrorCode::kDelegationTokenExpired));
  EXPECT_EQ(expire(hmac, -1, 1001), 1001);
  EXPECT_EQ(renew(hmac, -1, 0), negative(ErrorCode::kDelegationTokenNotFound));
}

TEST_F(SecurityPlannersTest, AnotherSecretKeyInvalidatesTokens) {
  const std::string hmac = create_token(0);
  options_.tokens.secret_key = "another";
  EXPECT_EQ(renew(hmac, -1, 0), negative(ErrorCode::kDelegationTokenNotFound));
  options_.tokens.secret_key.clear();
  EXPECT_EQ(renew(hmac, -1, 0), negative(ErrorCode::kDelegationTokenAuthDisabled));
}

TEST_F(SecurityPlannersTest, ExpiredTokensAreRemovedInPasses) {
  for (int i = 0; i < 1001; ++i) create_token(0);
  create_token(1);
  const OwnPlan first = plan_token_removal(replay_.image(), 101);
  EXPECT_TRUE(first.more);
  apply(first.records);
  const OwnPlan second = plan_token_removal(replay_.image(), 101);
  EXPECT_FALSE(second.more);
  apply(second.records);
  EXPECT_EQ(security().tokens.size(), 1U);
}

}  // namespace
}  // namespace moldau
