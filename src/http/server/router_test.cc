#include "http/server/router.h"

#include <gtest/gtest.h>

#include "base/json/json.h"

namespace moldau::http {
namespace {

struct Route {
  std::string_view method, path;
  json::Value (*handler)() = nullptr;
};
constexpr Route kTestRoutes[] = {
    {"GET", "/t"}, {"GET", "/t/{topic}"}, {"PUT", "/t/{topic}"}, {"GET", "/t/{topic}/c"}};
constexpr Router<Route> kRouter{"/api/v1", kTestRoutes};

TEST(Router, MatchesWholeSegments) {
  EXPECT_EQ(kRouter.find("HEAD", "/api/v1/t"), &kTestRoutes[0]);
  EXPECT_EQ(kRouter.find("GET", "/api/v1/t/a%2Fc"), &kTestRoutes[1]);
  EXPECT_EQ(kRouter.find("GET", "/api/v1/t/a/c"), &kTestRoutes[3]);
  for (const char* path :
       {"", "/t", "/api/v1", "/api/v1x/t", "/api/v1/t/", "/api/v1/t//c", "/api/v1/t/a/c/d"})
    EXPECT_EQ(kRouter.allowed_methods(path), "") << path;
  EXPECT_EQ(kRouter.allowed_methods("/api/v1/t/a"), "GET, HEAD, PUT");
}

TEST(Router, DecodesParameters) {
  EXPECT_EQ(kRouter.parameters(kTestRoutes[3], "/api/v1/t/a+%2F/c", "id=a+b%2B%26=&&x").value(),
            (Parameters{{"topic", "a+/"}, {"id", "a b+&="}, {"x", ""}}));
  for (const char* query : {"a=%", "a=1&a=2", "topic=b"})
    EXPECT_FALSE(kRouter.parameters(kTestRoutes[1], "/api/v1/t/a", query)) << query;
}

TEST(Router, NeedsNoPrefixAndAllowsAnyResult) {
  const Route routes[] = {{"GET", "/", [] { return json::Value(json::Array{1, 2}); }}};
  const Route* route = Router<Route>{"", routes}.find("GET", "/");
  EXPECT_TRUE(route && route->handler().is_array());
}

}  // namespace
}  // namespace moldau::http
