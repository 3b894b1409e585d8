#include "http/server/server.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "sim/sim_world.h"

namespace moldau::http {
namespace {

using namespace std::chrono_literals;

constexpr ServerOptions kDefaults;

void write_all(io::Socket& socket, std::shared_ptr<std::string> text, size_t from) {
  while (from < text->size()) {
    const Bytes rest = as_bytes(*text).subspan(from);
    const auto sent = socket.write_some(std::span(&rest, 1));
    if (!sent) return;
    from += *sent;
    if (*sent == 0) return socket.when_writable([&socket, text, from] { write_all(socket, text, from); });
  }
}

void read_all(io::Socket& socket, std::shared_ptr<std::string> into, std::function<void()> ended) {
  uint8_t chunk[3000];
  for (;;) {
    const auto count = socket.read_some(MutableBytes(chunk));
    if (!count) return ended();
    if (*count == 0) return socket.when_readable([&socket, into, ended] { read_all(socket, into, ended); });
    into->append(as_text(Bytes(chunk).first(*count)));
  }
}

class EchoPath : public Handler {
 public:
  void handle(Request request, Done done) override {
    const std::string &path = request.head.path, &query = request.head.query;
    if (path == "/later") {
      later = std::move(done);
    } else if (path == "/nothing") {
      done({204, {}, {}});
    } else {
      done({200, "text/plain", path + (query.empty() ? "" : " with ") + query});
    }
  }
  Done later;
};

class EchoBody : public Handler {
 public:
  bool serves(std::string_view path) const override { return path.starts_with("/app"); }
  std::optional<Response> check(const Request& request) override {
    return request.head.path == "/app/refused" ? std::optional(refusal(403, "refused")) : std::nullopt;
  }
  void handle(Request request, Done done) override {
    if (request.head.path == "/app/later") return later.push_back(std::move(done));
    done({200, "text/plain", request.head.method + " " + request.body, {{"X-Peer", request.peer}}});
  }
  Response refusal(int status, std::string message) const override {
    return {status, "text/plain", std::move(message)};
  }
  std::vector<Done> later;
};

std::string post_head(const std::string& path, size_t size) {
  return "POST " + path + " HTTP/1.1\r\nContent-Length: " + std::to_string(size) + "\r\n\r\n";
}

class HttpServerTest : public ::testing::Test {
 protected:
  HttpServerTest() : world_({}), client_(world_.add_node("client")), machine_(world_.add_node("server")) {
    machine_.post([this] {
      server_.emplace(*machine_.runtime().lanes()[0], kDefaults);
      server_->add(handler_, Traffic::kMonitoring);
      server_->add(application_, Traffic::kApplication);
      ASSERT_TRUE(server_->listen(machine_.runtime().transport(), {"", 80}));
    });
    world_.run_for(1s);
    connect();
  }
  void connect() {
    client_.post([this] {
      client_.runtime().transport().connect(*client_.runtime().lanes()[0], {"server", 80},
                                            [this](auto socket) {
                                              socket_ = *std::move(socket);
                                              read_all(*socket_, received_, [this] { ended_ = true; });
                                            });
    });
    world_.run_for(1s);
  }
  ~HttpServerTest() override {
    client_.post([this] {
      socket_.reset();
      others_.clear();
    });
    machine_.post([this] { server_.reset(); });
    world_.run_for(1s);
  }
  // What is answered to these bytes.
  std::string answer(const std::string& request) {
    received_->clear();
    client_.post([this, request] { write_all(*socket_, std::make_shared<std::string>(request), 0); });
    world_.run_for(1s);
    return *received_;
  }

  // Opens further connections, which send `request` and stay open.
  void connect_others(size_t count, const std::string& request) {
    client_.post([=, this] {
      for (size_t n = 0; n < count; ++n)
        client_.runtime().transport().connect(
            *client_.runtime().lanes()[0], {"server", 80}, [=, this](auto socket) {
              write_all(*others_.emplace_back(*std::move(socket)), std::make_shared<std::string>(request), 0);
            });
    });
    world_.run_for(1s);
  }

  sim::SimWorld world_;
  sim::SimNode& client_;
  sim::SimNode& machine_;
  EchoPath handler_;
  EchoBody application_;
  std::vector<std::unique_ptr<io::Socket>> others_;
  std::optional<Server> server_;
  std::unique_ptr<io::Socket> socket_;
  std::shared_ptr<std::string> received_ = std::make_shared<std::string>();
  bool ended_ = false;
};

TEST_F(HttpServerTest, AnswersOneAfterAnotherOnOneConnection) {
  EXPECT_EQ(answer("GET /a?x=1 HTTP/1.1\r\nHost: x\r\n\r\n"),
            "HTTP/1.1 200 OK\r\nContent-Length: 11\r\nContent-Type: text/plain\r\n\r\n/a with x=1");
  EXPECT_EQ(answer("HEAD /abc HTTP/1.1\r\nHost: x\r\n\r\n"),
            "HTTP/1.1 200 OK\r\nContent-Length: 4\r\nContent-Type: text/plain\r\n\r\n");
  EXPECT_EQ(answer("GET /nothing HTTP/1.1\r\nHost: x\r\n\r\n"), "HTTP/1.1 204 No Content\r\n\r\n");
  EXPECT_FALSE(ended_);
}

TEST_F(HttpServerTest, RequestsMayComeInPiecesOrTogether) {
  EXPECT_EQ(answer("GET /a HT"), "");
  const std::string one = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\nContent-Type: text/plain\r\n\r\n";
  EXPECT_EQ(answer("TP/1.1\r\nHost: x\r\n\r\nGET /b HTTP/1.1\r\n\r\n"), one + "/a" + one + "/b");
}

TEST_F(HttpServerTest, AnAnswerMayComeLater) {
  EXPECT_EQ(answer("GET /later HTTP/1.1\r\n\r\nGET /b HTTP/1.1\r\n\r\n"), "");
  machine_.post([this] { handler_.later({200, "text/plain", std::string(3 << 20, 'x')}); });
  world_.run_for(10s);
  EXPECT_GT(received_->size(), size_t{3 << 20});
  EXPECT_TRUE(received_->ends_with("\r\n\r\n/b"));
}

TEST_F(HttpServerTest, AClientThatLeavesMeanwhileIsNoTrouble) {
  // More clients than the server has room for: each one is served only if the earlier ones are released.
  for (size_t n = 0; n <= kDefaults.max_connections; ++n) {
    ASSERT_EQ(answer("GET /later HTTP/1.1\r\n\r\n"), "");
    ASSERT_TRUE(handler_.later) << "client " << n << " was not served";
    client_.post([this] { socket_.reset(); });
    world_.run_for(1s);
    machine_.post([this] {
      std::exchange(handler_.later, nullptr)({200, "text/plain", std::string(3 << 20, 'x')});
    });
    world_.run_for(1s);
    connect();
  }
  EXPECT_EQ(answer("GET /a HTTP/1.1\r\n\r\n"),
            "HTTP/1.1 200 OK\r\nContent-Length: 2\r\nContent-Type: text/plain\r\n\r\n/a");
}

TEST_F(HttpServerTest, ClosesWhenItIsToldTo) {
  EXPECT_TRUE(answer("GET /a HTTP/1.0\r\n\r\n").ends_with("Connection: close\r\n\r\n/a"));
  EXPECT_TRUE(ended_);
}

TEST_F(HttpServerTest, RefusesWhatItDoesNotDo) {
  const std::string refused = answer("DELETE /a HTTP/1.1\r\n\r\n");
  EXPECT_TRUE(refused.starts_with("HTTP/1.1 405 Method Not Allowed\r\n")) << refused;
  EXPECT_NE(refused.find("Allow: GET, HEAD\r\n"), std::string::npos);
  EXPECT_FALSE(ended_);
  EXPECT_TRUE(answer("POST /a HTTP/1.1\r\nContent-Length: 5\r\n\r\n").starts_with("HTTP/1.1 413"));
  EXPECT_TRUE(ended_);
}

TEST_F(HttpServerTest, ClosesOnRubbish) {
  EXPECT_TRUE(answer(std::string("\x00\x00\x00\x05hello\r\n\r\n", 13)).starts_with("HTTP/1.1 400"));
  EXPECT_TRUE(ended_);
}

TEST_F(HttpServerTest, ClosesOnAHeadWithoutEnd) {
  EXPECT_TRUE(answer("GET /a HTTP/1.1\r\nX: " + std::string(20'000, 'x')).starts_with("HTTP/1.1 400"));
  EXPECT_TRUE(ended_);
}

TEST_F(HttpServerTest, PassesBodiesToTheApplication) {
  EXPECT_EQ(answer(post_head("/app", 5) + "ab"), "");
  const std::string both = answer("cdeDELETE /app HTTP/1.1\r\n\r\n");
  EXPECT_TRUE(both.contains("POST abcdeHTTP/1.1 200") && both.ends_with("DELETE ") &&
              both.contains("X-Peer: "))
      << both;
  EXPECT_FALSE(ended_);
}

TEST_F(HttpServerTest, AsksForABodyThatTheClientHoldsBack) {
  const std::string headers = "\r\nExpect: 100-Continue\r\nContent-Length: 2\r\n\r\n";
  EXPECT_EQ(answer("POST /app HTTP/1.1" + headers), kContinue);
  EXPECT_TRUE(answer("ab").ends_with("POST ab"));
  EXPECT_EQ(answer("POST /app HTTP/1.0" + headers), "");
  EXPECT_TRUE(answer("cd").ends_with("POST cd"));
  connect();
  EXPECT_TRUE(answer("POST /app/refused HTTP/1.1" + headers).starts_with("HTTP/1.1 403"));
}

TEST_F(HttpServerTest, UnsentResponsesShareALimit) {
  constexpr size_t kSize = kDefaults.max_unsent_bytes / 2;
  connect_others(3, "GET /app/later HTTP/1.1\r\n\r\n");
  ASSERT_EQ(application_.later.size(), 3u);
  for (auto& respond : application_.later) {
    machine_.post([&respond] {
      std::exchange(respond, nullptr)({200, "text/plain", std::string(kSize, 'x')});
    });
    world_.run_for(1s);
  }
  size_t closed = 0;
  std::vector<std::shared_ptr<std::string>> responses;
  client_.post([&] {
    for (const auto& socket : others_)
      read_all(*socket, responses.emplace_back(std::make_shared<std::string>()), [&closed] { ++closed; });
  });
  world_.run_for(20s);
  EXPECT_EQ(closed, 1u);
  EXPECT_EQ(std::ranges::count_if(responses, [](const auto& text) { return text->size() > kSize; }), 2);
}

TEST_F(HttpServerTest, RefusesBeforeTheBodyAndNeverReadsItAsARequest) {
  const std::string body = "GET /a HTTP/1.1\r\n\r\n";
  EXPECT_TRUE(answer(post_head("/app/refused", body.size())).starts_with("HTTP/1.1 403"));
  EXPECT_FALSE(ended_);
  EXPECT_EQ(answer(body), "");
  EXPECT_TRUE(ended_);
}

TEST_F(HttpServerTest, RefusesLargeBodiesAndBrokenChunks) {
  EXPECT_TRUE(answer(post_head("/app", kDefaults.max_body_bytes + 1)).starts_with("HTTP/1.1 413"));
  world_.run_for(6s);
  EXPECT_TRUE(ended_);
  connect();
  EXPECT_TRUE(answer("POST /app HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1;a=b\r\nx\r\n0\r\n\r\n")
                  .starts_with("HTTP/1.1 200"));
  EXPECT_TRUE(answer("POST /app HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nnone\r\n\r\n")
                  .starts_with("HTTP/1.1 400"));
  connect();
  EXPECT_TRUE(
      answer("POST /app HTTP/1.1\r\nTransfer-Encoding: gzip, chunked\r\n\r\n").starts_with("HTTP/1.1 400"));
}

TEST_F(HttpServerTest, LargeBodiesShareALimitUntilTheirDeadline) {
  connect_others(kDefaults.max_buffered_bytes / kDefaults.max_body_bytes,
                 post_head("/app", kDefaults.max_body_bytes));
  EXPECT_TRUE(answer(post_head("/app", 1) + "x").starts_with("HTTP/1.1 200"));
  const std::string large = post_head("/app", 500'000) + std::string(500'000, 'x');
  EXPECT_TRUE(answer(large).starts_with("HTTP/1.1 429"));
  world_.run_for(kDefaults.body_timeout);
  connect();
  EXPECT_TRUE(answer(large).starts_with("HTTP/1.1 200"));
}

TEST_F(HttpServerTest, ASlowSenderDoesNotExtendItsDeadline) {
  for (const std::string& start : {std::string("GET /a"), post_head("/app", 1000)}) {
    ended_ = false;
    answer(start);
    for (Duration passed{}; !ended_ && passed <= kDefaults.idle_timeout; passed += 1s) answer("x");
    EXPECT_TRUE(ended_) << start;
    connect();
  }
}

TEST_F(HttpServerTest, ANewConnectionReplacesTheLongestIdleOne) {
  connect_others(kDefaults.max_connections - 1, "");
  EXPECT_TRUE(answer("GET /a HTTP/1.1\r\n\r\n").ends_with("/a"));
  connect_others(kDefaults.max_connections - 1, "");
  EXPECT_FALSE(ended_);
  connect_others(1, "");
  EXPECT_TRUE(ended_);
  connect();
  EXPECT_TRUE(answer("GET /b HTTP/1.1\r\n\r\n").ends_with("/b"));
}

TEST_F(HttpServerTest, TheApplicationLeavesConnectionsForProbes) {
  connect_others(kDefaults.max_connections, "GET /app/later HTTP/1.1\r\n\r\n");
  EXPECT_EQ(application_.later.size(), 48u);
  connect();
  EXPECT_TRUE(answer("GET /app HTTP/1.1\r\n\r\n").starts_with("HTTP/1.1 429"));
  EXPECT_TRUE(answer("GET /a HTTP/1.1\r\n\r\n").ends_with("/a"));
}

TEST_F(HttpServerTest, UsesItsOptionsAndRefusesPathsWithoutAHandler) {
  machine_.post([this] {
    server_.emplace(*machine_.runtime().lanes()[0], ServerOptions{.max_body_bytes = 1 << 19});
    server_->add(application_, Traffic::kApplication);
    ASSERT_TRUE(server_->listen(machine_.runtime().transport(), {"", 80}));
  });
  connect();
  EXPECT_TRUE(answer("GET /a HTTP/1.1\r\n\r\n").starts_with("HTTP/1.1 404"));
  connect();
  EXPECT_TRUE(answer(post_head("/app", 1 << 20)).ends_with("larger than 0.5 MiB."));
}

TEST_F(HttpServerTest, ClosesWhoIsIdle) {
  world_.run_for(kDefaults.idle_timeout + 2s);
  EXPECT_TRUE(ended_);
}

}  // namespace
}  // namespace moldau::http
