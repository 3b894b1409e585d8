#include "client/endpoints.h"

#include <gtest/gtest.h>

namespace moldau::client {
namespace {

TEST(Endpoints, TakesTheFormsThatKafkasClientsTake) {
  const auto parsed =
      parse_endpoints("-b", " a:1, PLAINTEXT://b:2 ,[::1]:3,[::1],::1,::1:9093,fd00::1:2,http://c:4/,", 9092);
  ASSERT_TRUE(parsed) << parsed.error().message;
  const std::vector<io::Endpoint> expected = {
      {"a", 1},      {"b", 2},      {"::1", 3},          {"::1", 9092},
      {"::1", 9092}, {"::1", 9093}, {"fd00::1:2", 9092}, {"c", 4}};
  EXPECT_EQ(*parsed, expected);
}

TEST(Endpoints, RefusesMalformedAddresses) {
  for (const char* text : {"", ",", "[::1", "[::1]9092", "a:65536", "a:1 b:2", "a:1;b:2", "a:"})
    EXPECT_FALSE(parse_endpoints("-b", text, 9092)) << text;
}

}  // namespace
}  // namespace moldau::client
