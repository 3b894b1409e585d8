#include "client/iam/iam_token.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_split.h>
#include <gtest/gtest.h>

#include <fstream>
#include <set>

namespace moldau::client {
namespace {

// The parameters of the URL may be in any order, and the user agent is not signed.
std::set<std::string> signed_parts(const std::string& token) {
  std::string url;
  EXPECT_TRUE(absl::WebSafeBase64Unescape(token, &url));
  std::set<std::string> parts = absl::StrSplit(url, absl::ByAnyChar("?&"));
  EXPECT_EQ(std::erase_if(parts, [](const std::string& part) { return part.starts_with("User-Agent="); }),
            1U);
  return parts;
}

TEST(IamToken, EqualsThatOfAmazonsSigner) {
  constexpr WallMs kLeapDay = 1'835'406'245'000;
  std::ifstream file(MOLDAU_TESTDATA "/tokens.txt");
  for (const char* session : {"", "to/ken+="}) {
    std::string expected;
    ASSERT_TRUE(std::getline(file, expected));
    const std::string token = iam_token("eu-west-1", {"id", "se/cret+", session}, kLeapDay);
    EXPECT_EQ(signed_parts(token), signed_parts(expected));
    EXPECT_FALSE(token.contains('='));
  }
}

TEST(IamToken, TakesTheRegionFromABrokersName) {
  EXPECT_EQ(region_of_broker("b-1.kafka.abc123.c2.kafka.eu-west-1.amazonaws.com"), "eu-west-1");
  EXPECT_EQ(region_of_broker("boot-x.c1.kafka-serverless.us-east-2.amazonaws.com"), "us-east-2");
  EXPECT_EQ(region_of_broker("b-1.x.y.c2.kafka.cn-north-1.amazonaws.com.cn"), "cn-north-1");
  EXPECT_EQ(region_of_broker("b-1.kafka.internal.example.com"), std::nullopt);
}

}  // namespace
}  // namespace moldau::client
