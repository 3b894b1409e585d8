#include "http/client/client.h"

#include <gtest/gtest.h>

#include <array>
#include <utility>

#include "sim/sim_world.h"

namespace moldau::http {
namespace {

using namespace std::chrono_literals;
using enum ClientError::Kind;

const std::string kOk = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

// The test is the server, and acts on the newest connection.
class HttpClientTest : public ::testing::Test {
 protected:
  HttpClientTest() {
    run([this] {
      io::Runtime& runtime = node_.runtime();
      const auto accept = [this](io::Lane&, auto socket) { accepted_.push_back(std::move(socket)); };
      listener_ = runtime.transport().listen({"", 80}, runtime.lanes().first(1), accept).value();
      client_.emplace(*runtime.lanes()[0], runtime.transport(), ClientOptions{.max_idle_connections = 1});
    });
  }
  ~HttpClientTest() override {
    run([this] { pending_.reset(), client_.reset(), accepted_.clear(), listener_.reset(); });
  }

  void run(io::Task task) {
    node_.post(std::move(task));
    world_.run_for(1s);
  }
  void start(ClientRequest request, uint16_t port = 80) {
    request.to = {"node", port};
    request.target = "/";
    result_.reset();
    run([&] {
      pending_ = client_->send(request, [this](ClientResult result) { result_ = std::move(result); });
    });
  }
  // Returns what the server receives.
  std::string send(ClientRequest request = {}, uint16_t port = 80) {
    start(std::move(request), port);
    return receive();
  }
  std::string receive() {
    std::array<uint8_t, 1000> space{};
    std::string text;
    run([&] {
      io::IoResult<size_t> count;
      while (accepted_.back() && (count = accepted_.back()->read_some(MutableBytes(space))).value_or(0) > 0)
        text += as_text(Bytes(space).first(*count));
      if (!count) text += "closed";
    });
    return text;
  }
  void respond(std::string_view text) {
    run([&] {
      while (!text.empty())
        text.remove_prefix(accepted_.back()->write_some(std::array{as_bytes(text)}).value());
    });
  }
  void disconnect() {
    run([this] { accepted_.back().reset(); });
  }
  std::string body() const { return result_.value().value().body; }
  bool failed(ClientError::Kind kind) const { return result_ && !*result_ && result_->error().kind == kind; }

  sim::SimWorld world_{{}};
  sim::SimNode& node_ = world_.add_node("node");
  std::unique_ptr<io::Listener> listener_;
  std::vector<std::unique_ptr<io::Socket>> accepted_;
  std::optional<Client> client_;
  std::shared_ptr<void> pending_;
  std::optional<ClientResult> result_;
};

TEST_F(HttpClientTest, ReusesAConnectionToTheSameServerUntilItExpires) {
  send({.method = "HEAD"});
  respond(kOk.substr(0, kOk.size() - 2));
  send({}, 81);
  EXPECT_TRUE(failed(kConnect));
  send();
  respond(kOk);
  EXPECT_EQ(body(), "ok");
  EXPECT_EQ(accepted_.size(), 1u);
  world_.run_for(ClientOptions().idle_timeout);
  EXPECT_EQ(receive(), "closed");
}

TEST_F(HttpClientTest, DoesNotReuseAConnectionWithSurplusBytes) {
  send();
  respond(kOk + kOk);
  send();
  respond(kOk);
  respond(kOk);
  send();
  EXPECT_FALSE(result_);
  EXPECT_EQ(accepted_.size(), 3u);
}

TEST_F(HttpClientTest, RepeatsAGetOnceAndAPostNever) {
  for (const std::string method : {"GET", "POST"}) {
    send();
    respond(kOk);
    const std::string request = send({.method = method});
    disconnect();
    EXPECT_EQ(receive(), method == "GET" ? request : "");
    disconnect();
    EXPECT_TRUE(failed(kNoResponse));
  }
}

TEST_F(HttpClientTest, StreamsBodiesAtTheCallersPace) {
  std::string parts;
  io::Task resume;
  const auto source = [](const auto& deliver) { deliver("bc"); };
  const auto sink = [&](const Response&, const std::string& part, io::Task next) {
    parts += part;
    resume = std::move(next);
  };
  const ClientRequest put{.method = "PUT", .body = "a", .streamed_bytes = 4, .source = source, .sink = sink};
  EXPECT_TRUE(send(put).ends_with("Content-Length: 5\r\n\r\nabcbc"));
  respond("HTTP/1.1 200 OK\r\n\r\nx");
  respond("y");
  disconnect();
  EXPECT_EQ(parts, "x");
  while (resume) run(std::exchange(resume, nullptr));
  EXPECT_EQ(parts, "xy");
  EXPECT_EQ(body(), "");
  send(put);
  respond("HTTP/1.1 503 No\r\nContent-Length: 2\r\n\r\nno");
  EXPECT_EQ(body(), "no");
}

TEST_F(HttpClientTest, ReportsWhyAResponseIsUnusable) {
  for (const auto& [text, kind] : {std::pair{kOk, kTooLarge},
                                   {"HTTP/1.1 2", kIncomplete},
                                   {"SSH-2.0", kNotHttp},
                                   {"\x15\x03\x01..", kSpeaksTls}}) {
    send({.max_response_bytes = kOk.size() - 1});
    respond(text);
    disconnect();
    EXPECT_TRUE(failed(kind)) << text;
  }
}

TEST_F(HttpClientTest, ADeadlineOrACancellationClosesTheConnection) {
  send({.timeout = 4500ms});
  for (const char* part : {"H", "T", "T"}) respond(part);
  EXPECT_TRUE(failed(kTimeout));
  EXPECT_EQ(receive(), "closed");
  send();
  run([this] { pending_.reset(); });
  EXPECT_EQ(receive(), "closed");
  EXPECT_FALSE(result_);
}

TEST_F(HttpClientTest, AResetDoesNotEndABodyOfUnknownLength) {
  start({});  // closing a socket with unread bytes resets the connection
  respond("HTTP/1.1 200 OK\r\n\r\nhalf");
  disconnect();
  EXPECT_TRUE(failed(kIncomplete));
}

TEST_F(HttpClientTest, ReadsARefusalThatInterruptsTheBody) {
  const ClientRequest put{.method = "PUT", .body = std::string(16 << 20, 'x')};
  start(put);
  respond("HTTP/1.1 403 No\r\nContent-Length: 2\r\n\r\nno");
  disconnect();
  EXPECT_EQ(body(), "no");
  start(put);
  respond(kOk);
  disconnect();
  EXPECT_TRUE(failed(kSend));
}

TEST_F(HttpClientTest, OnlyASilentServerCountsAsAStall) {
  io::Task resume;
  const auto sink = [&](const Response&, const std::string&, io::Task next) { resume = std::move(next); };
  send({.sink = sink, .timeout = 1h, .stall_timeout = 3s});
  for (const char* part : {"HTTP/1.1", " 200", " OK", "\r\n\r\n", "x"}) respond(part);
  world_.run_for(1min);
  run(std::move(resume));
  EXPECT_FALSE(result_);
  world_.run_for(3s);
  EXPECT_TRUE(failed(kTimeout));
}

TEST_F(HttpClientTest, ATrickleCountsAsAStallBelowTheMinimum) {
  send({.timeout = 1h, .stall_timeout = 5s, .min_progress_bytes = 10});
  respond("HTTP/1.1 200 OK\r\n\r\n");
  for (int i = 0; i < 10; ++i) respond("12345");
  for (int i = 0; i < 3; ++i) respond("x");
  EXPECT_FALSE(result_);
  world_.run_for(2s);
  EXPECT_TRUE(failed(kTimeout));
}

}  // namespace
}  // namespace moldau::http
