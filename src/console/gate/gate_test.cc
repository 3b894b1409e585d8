#include <gtest/gtest.h>

#include "base/json/json.h"
#include "console/gate/guards.h"
#include "console/gate/responses.h"
#include "console/gate/sessions.h"

namespace moldau::console {
namespace {

http::RequestHead head_with(const std::string& headers) {
  return http::parse_request_head("GET / HTTP/1.1\r\n" + headers + "\r\n\r\n", 1000).value().value();
}

TEST(Guards, AllowOnlyKnownHosts) {
  const GuardOptions options{.hosts = {"", "Kafka.example"}};
  for (const std::string host :
       {"localhost", "LOCALHOST.:1", "192.0.2.1:9404", "[::1]", "[2001:DB8::1]:1", "kafka.example:1"})
    EXPECT_TRUE(check_host(head_with("Host: " + host), options)) << host;
  for (const std::string host :
       {"", ":1", ".", "other.example", "localhost.example", "127.0.0.1.example", "1.2.3", "1.2.3.256",
        "[abc]", "a::b", "localhost:1@other.example", "a.kafka.example", "localhost\r\nHost: localhost"})
    EXPECT_FALSE(check_host(head_with("Host: " + host), options)) << host;
  EXPECT_FALSE(check_host(head_with("A: b"), options));
}

TEST(Guards, RefuseOtherOrigins) {
  for (const std::string header : {"A: b", "Origin: http://a:1", "Origin: https://A:1",
                                   "Sec-Fetch-Site: none", "Sec-Fetch-Site: same-origin"})
    EXPECT_TRUE(check_origin(head_with("Host: a:1\r\n" + header), {})) << header;
  for (const std::string header : {"Origin: null", "Origin:", "Origin: http://a:12", "Origin: http://a",
                                   "Sec-Fetch-Site: same-site", "Sec-Fetch-Site: cross-site"})
    EXPECT_FALSE(check_origin(head_with("Host: a:1\r\n" + header), {})) << header;
  EXPECT_FALSE(check_origin(head_with("Host: a\r\nOrigin: http://a"), {.is_https = true}));
}

TEST(Guards, APasswordCrossesNoNetworkUnencrypted) {
  for (const char* peer : {"127.0.0.1", "127.1.2.3", "::1", "::ffff:127.0.0.1"})
    for (const std::string host : {"localhost:1", "127.0.0.1", "[::1]:1"})
      EXPECT_FALSE(login_restriction(head_with("Host: " + host), peer, {})) << peer << host;
  for (const char* peer : {"", "192.0.2.1", "::ffff:192.0.2.1", "::11", "2001:db8::1"})
    EXPECT_TRUE(login_restriction(head_with("Host: localhost"), peer, {})) << peer;
  for (const std::string host : {"127.example", "192.0.2.1"})
    EXPECT_TRUE(login_restriction(head_with("Host: " + host), "127.0.0.1", {})) << host;
  EXPECT_FALSE(login_restriction(head_with("Host: a"), "192.0.2.1", {.is_https = true}));
  EXPECT_FALSE(login_restriction(head_with("Host: a"), "192.0.2.1", {.allow_remote = true}));
}

TEST(Guards, ReadTypesEncodingsAndTokens) {
  EXPECT_TRUE(has_json_type(head_with("Content-Type: Application/JSON ; charset=utf-8")));
  for (const std::string type :
       {"", "text/plain; application/json", "application/json;,text/plain", "application/jsonx"})
    EXPECT_FALSE(has_json_type(head_with("Content-Type: " + type))) << type;
  EXPECT_TRUE(accepts_gzip(head_with("Accept-Encoding: br, GZIP;q=0.5")));
  EXPECT_FALSE(accepts_gzip(head_with("Accept-Encoding: gzip;q=0.0, br")));
  EXPECT_EQ(bearer_token(head_with("Authorization: bearer  Ab")), "Ab");
  EXPECT_EQ(bearer_token(head_with("Authorization: Basic Ab")), "");
}

TEST(Responses, ErrorsHaveAStatusAndStayJson) {
  const http::Response response = api_error({ErrorCode::kUnknownTopicOrPartition, "\"\xff"});
  EXPECT_EQ(response.status, 404);
  EXPECT_EQ(json::parse(response.body).value(),
            (json::Object{{"error", "\"\xEF\xBF\xBD"}, {"code", "UNKNOWN_TOPIC_OR_PARTITION"}}));
  EXPECT_EQ(http_status(ErrorCode::kInvalidConfig), 400);
  EXPECT_EQ(http_status(ErrorCode::kRequestTimedOut), 503);
}

TEST(Sessions, EndWhenIdleOrOld) {
  Sessions sessions;
  const Instant start;
  ASSERT_TRUE(sessions.add("idle", {"a", "p", "m"}, start));
  ASSERT_TRUE(sessions.add("busy", {"a", "p", "m"}, start));
  EXPECT_FALSE(sessions.use("idle", start + Sessions::kMaxIdle));
  for (Instant now = start; now < start + Sessions::kMaxAge; now += Sessions::kMaxIdle / 2) {
    sessions.expire(now);
    ASSERT_TRUE(sessions.use("busy", now));
  }
  EXPECT_TRUE(sessions.take_ended().empty());
  EXPECT_EQ(sessions.next_expiry(), start + Sessions::kMaxAge);
  sessions.expire(start + Sessions::kMaxAge);
  EXPECT_TRUE(sessions.empty());
  EXPECT_EQ(sessions.take_ended().size(), 1u);
}

TEST(Sessions, ALoginNeverEndsTheOnlySessionOfAnotherUser) {
  Sessions sessions;
  Instant now;
  const auto add = [&](const std::string& token, const std::string& user) {
    return sessions.add(token, {user, "p", "m"}, now += from_ms(1)).has_value();
  };
  ASSERT_TRUE(add("first", "first"));
  for (size_t n = 0; n <= Sessions::kMaxOfOneUser; ++n) ASSERT_TRUE(add("many" + std::to_string(n), "many"));
  EXPECT_FALSE(sessions.use("many0", now));
  EXPECT_TRUE(sessions.use("many1", now));
  for (size_t n = 2; n < Sessions::kMaxSessions; ++n) ASSERT_TRUE(add(std::to_string(n), std::to_string(n)));
  EXPECT_TRUE(sessions.take_ended().empty());
  EXPECT_FALSE(add("late", "late"));
  EXPECT_TRUE(add("again", "many"));
  EXPECT_TRUE(sessions.use("first", now));
}

}  // namespace
}  // namespace moldau::console
