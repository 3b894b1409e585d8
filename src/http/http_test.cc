// The server's side is tested with its connections, in http/server/server_test.cc.
#include "http/http.h"

#include <gtest/gtest.h>

#include "http/url.h"

namespace moldau::http {
namespace {

TEST(HttpRequest, JoinsRepeatedHeadersAndReadsTheBodySize) {
  const auto head = [](const std::string& headers) {
    return parse_request_head("POST / HTTP/1.1\r\n" + headers + "\r\n", 1000).value().value();
  };
  EXPECT_EQ(head("HOST: a\r\nhost: b\r\n").header("host"), "a, b");
  EXPECT_EQ(head("").header("host"), std::nullopt);
  EXPECT_EQ(head("").body_size, 0u);
  EXPECT_EQ(head("Content-Length: 7\r\n").body_size, 7u);
  EXPECT_EQ(head("Transfer-Encoding: chunked\r\n").body_size, std::nullopt);
}

TEST(HttpRequest, DecodesPercentEscapesOnce) {
  EXPECT_EQ(percent_decode("a%2Fb%2520+%ff").value(), "a/b%20+\xff");
  for (const char* text : {"%", "%2", "%2g", "%-1", "a%%20"}) EXPECT_FALSE(percent_decode(text)) << text;
}

TEST(UrlTest, ReadsHostsPortsAndFiles) {
  const auto url = parse_url("https://[::1]:8443/keys?secret=1");
  EXPECT_EQ(url->host, "::1");
  EXPECT_EQ(url->port, 8443);
  EXPECT_EQ(url->path, "/keys?secret=1");
  EXPECT_EQ(url->text(), "https://[::1]:8443/keys");
  EXPECT_EQ(parse_url("http://localhost")->port, 80);
  EXPECT_EQ(parse_url("file:///a%20b")->path, "/a b");
  for (const char* text : {"", "ftp://localhost/", "http://", "http://u:p@localhost/", "http://localhost:0/",
                           "http://localhost/\r\nX: y", "file://other/x"})
    EXPECT_FALSE(parse_url(text)) << text;
}

TEST(UrlTest, ARedirectKeepsTheScheme) {
  const Url from = parse_url("https://localhost:1/a/b?c=/d").value();
  const auto target = [&](std::string_view location) {
    const auto url = resolve_redirect(from, location);
    return url ? url->authority + url->path : "refused";
  };
  EXPECT_EQ(target("HTTPS://localhost:2/x"), "localhost:2/x");
  EXPECT_EQ(target("//localhost:2"), "localhost:2/");
  EXPECT_EQ(target("/x?y=a:b"), "localhost:1/x?y=a:b");
  EXPECT_EQ(target("x"), "localhost:1/a/x");
  EXPECT_EQ(target("?x"), "localhost:1/a/b?x");
  for (const char* location : {"", "http://localhost:1/a", "file:/keys", "/a b", "//u@localhost/"})
    EXPECT_EQ(target(location), "refused") << location;
}

TEST(UrlTest, AcceptsMoreThanTheRfcAndKeepsItAsWritten) {
  EXPECT_EQ(parse_url("http://127.0.0.1.example/{é}/../%2f%?a[]=|+#x#").value().path, "/{é}/../%2f%?a[]=|+");
  EXPECT_EQ(parse_url("http://[::1%lo]:1").value().host, "::1%lo");
  EXPECT_EQ(parse_url("file:a+100%?%41").value().path, "a+100%?A");
  EXPECT_FALSE(parse_url("http://localhost:75536"));
  EXPECT_EQ(form_encode("a1 *~+é"), "a1+*%7E%2B%C3%A9");
}

TEST(HttpClient, AsksTheServerToClose) {
  EXPECT_EQ(format_request_head("GET", "a:1", "/p?q=1", {}, 0, false).value(),
            "GET /p?q=1 HTTP/1.1\r\nHost: a:1\r\nUser-Agent: moldau\r\nConnection: close\r\n\r\n");
}

TEST(HttpClient, RefusesHeadersThatCannotBeSent) {
  for (const std::string& value : {std::string("a\r\nB: c"), std::string(70'000, 'x')})
    EXPECT_FALSE(format_request_head("GET", "a", "/", {{"A", value}}, 0, false));
}

// A short text arrives byte by byte.
Result<Response> parse_response(std::string_view text) {
  ResponseParser parser("GET");
  for (size_t at = 0, step = 1 + text.size() / 100; at < text.size(); at += step)
    TRY(parser.put(text.substr(at, step)));
  TRY(parser.put_end());
  return parser.response();
}

TEST(HttpClient, ReadsEachWayToEndABody) {
  for (const char* text :
       {"HTTP/1.1 503 No\r\ncontent-length: 3\r\n\r\nabc", "HTTP/1.0 503 No\r\n\r\nabc",
        "HTTP/1.1 503 No\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n1\r\nc\r\n0\r\n\r\n"}) {
    const Response response = parse_response(text).value();
    EXPECT_EQ(response.status, 503) << text;
    EXPECT_EQ(response.body, "abc") << text;
  }
  EXPECT_EQ(parse_response(format_response_head({204, {}, {}}, false)).value().status, 204);
  EXPECT_TRUE(parse_response("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"));
}

TEST(HttpClient, ReadsLongHeadersUpToALimit) {
  const auto field = [](size_t size) { return "Policy: " + std::string(size, 'x') + "\r\n\r\n"; };
  EXPECT_EQ(parse_response("HTTP/1.1 200 OK\r\n" + field(60'000)).value().headers.at(0).name, "policy");
  EXPECT_FALSE(parse_response("HTTP/1.1 200 OK\r\n" + field(70'000)));
  EXPECT_FALSE(parse_response("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n" + field(70'000)));
}

TEST(HttpClient, SkipsInterimResponses) {
  const std::string hints = "HTTP/1.1 103 Early Hints\r\n\r\n";
  EXPECT_EQ(parse_response(hints + hints + "HTTP/1.1 200 OK\r\n\r\nabc").value().body, "abc");
  EXPECT_EQ(parse_response(hints).error().code, ErrorCode::kNetworkException);
}

TEST(HttpClient, RefusesIncompleteAndForeignResponses) {
  const std::string whole = "HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nabc";
  for (size_t size = 5; size < whole.size(); ++size)
    EXPECT_EQ(parse_response(whole.substr(0, size)).error().code, ErrorCode::kNetworkException) << size;
  EXPECT_EQ(parse_response("HTTP/1.1 200 OK\r\nContent-Length: 999999999999999\r\n\r\n").error().code,
            ErrorCode::kNetworkException);
  for (const char* text : {"", "SSH-2.0\r\n", "HTTP/1.1 two hundred\r\n\r\n"})
    EXPECT_EQ(parse_response(text).error().code, ErrorCode::kCorruptMessage) << text;
}

}  // namespace
}  // namespace moldau::http
