#include "console/console.h"

#include <gtest/gtest.h>

#include "client/cluster.h"
#include "sim/sim_world.h"

namespace moldau::console {
namespace {

using namespace std::chrono_literals;

// Keeps each call until the test completes it.
class FakeClients : public Clients {
 public:
  struct Run {
    std::optional<Identity> identity;
    Work work;
    Done done;
  };
  void run(Target, std::optional<Identity> identity, Work work, Done done) override {
    runs.push_back({std::move(identity), std::move(work), std::move(done)});
  }
  void log_in(Target, std::string, std::string, LoggedIn done) override { logins.push_back(std::move(done)); }
  void forget(const Identity& identity) override { forgotten.push_back(identity.user); }
  void close() override { is_closed = true; }

  std::vector<Run> runs;
  std::vector<LoggedIn> logins;
  std::vector<std::string> forgotten;
  bool is_closed = false;
};

constexpr Route kFakeRoutes[] = {{"GET", "/session"},
                                 {"POST", "/session"},
                                 {"DELETE", "/session"},
                                 {"GET", "/open"},
                                 {"POST", "/change", nullptr, true}};

class ConsoleTest : public ::testing::Test {
 protected:
  ConsoleTest() : world_({}), node_(world_.add_node("node")) {
    on_lane([this] {
      console_.emplace(node_.runtime(), ConsoleOptions{BrokerId(1), "v", {}}, kFakeRoutes, clients_,
                       [this] { return view_; });
    });
  }
  ~ConsoleTest() override {
    on_lane([this] { console_.reset(); });
  }

  void on_lane(io::Task task) {
    node_.post(std::move(task));
    world_.run_for(1s);
  }
  // As the HTTP server does. Returns the status, or 0 if the response is outstanding.
  int send(const std::string& method_and_target, const std::string& body = "") {
    const std::string text =
        method_and_target +
        " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nAuthorization: Bearer " + token_ +
        "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n";
    response_ = {.status = 0};
    on_lane([&] {
      http::Request request{http::parse_request_head(text, 1000).value().value(), peer_, {}};
      if (auto refused = console_->check(request)) {
        response_ = std::move(*refused);
        return;
      }
      request.body = body;
      console_->handle(std::move(request),
                       [this](http::Response response) { response_ = std::move(response); });
    });
    return response_.status;
  }
  int send_login() { return send("POST /api/v1/session", R"({"username":"alice","password":"p"})"); }
  void log_in() {
    view_->target.needs_login = true;
    ASSERT_EQ(send_login(), 0);
    on_lane([this] { clients_.logins.back()(Identity{"alice", "p", "PLAIN"}); });
    token_ = json::parse(response_.body).value().at("token").as_string().c_str();
  }

  sim::SimWorld world_;
  sim::SimNode& node_;
  FakeClients clients_;
  Result<ClusterView> view_ = ClusterView{};
  std::optional<Console> console_;
  std::string peer_ = "127.0.0.1", token_;
  http::Response response_;
};

TEST_F(ConsoleTest, ServesOnlyThePageWhileTheNodeStarts) {
  view_ = fail(ErrorCode::kBrokerNotAvailable, "The node waits.");
  EXPECT_EQ(send("GET /"), 200);
  EXPECT_TRUE(response_.body.contains("<html"));
  EXPECT_EQ(send("GET /api/v1/open"), 503);
  EXPECT_TRUE(response_.body.contains("The node waits."));
}

TEST_F(ConsoleTest, ARemoteClientMayOnlyLook) {
  peer_ = "192.0.2.1";
  EXPECT_EQ(send("POST /api/v1/change", "{}"), 403);
  EXPECT_TRUE(clients_.runs.empty());
  EXPECT_EQ(send("GET /api/v1/open"), 0);
  on_lane([this] { clients_.runs.at(0).done("{}"); });
  EXPECT_EQ(response_.status, 200);
  view_->target.needs_login = true;
  EXPECT_EQ(send_login(), 403);
}

TEST_F(ConsoleTest, ARefusedPasswordEndsTheSession) {
  log_in();
  EXPECT_EQ(token_.size(), 64u);
  EXPECT_EQ(send("POST /api/v1/change", "{}"), 0);
  EXPECT_EQ(clients_.runs.at(0).identity, (Identity{"alice", "p", "PLAIN"}));
  on_lane([this] { clients_.runs.at(0).done(fail(ErrorCode::kSaslAuthenticationFailed)); });
  EXPECT_EQ(response_.status, 401);
  EXPECT_EQ(send("GET /api/v1/open"), 401);
  EXPECT_EQ(clients_.forgotten.size(), 1u);
}

TEST_F(ConsoleTest, AnIdleSessionIsErasedWithoutAnotherRequest) {
  log_in();
  world_.run_for(20min);
  send("GET /api/v1/session");
  world_.run_for(20min);
  EXPECT_TRUE(clients_.forgotten.empty());
  world_.run_for(11min);
  EXPECT_EQ(clients_.forgotten.size(), 1u);
  EXPECT_EQ(send("GET /api/v1/open"), 401);
}

TEST_F(ConsoleTest, LoginsDoNotStarveLoggedInUsers) {
  log_in();
  for (size_t n = 0; n < Console::kMaxLogins; ++n) EXPECT_EQ(send_login(), 0);
  EXPECT_EQ(send_login(), 429);
  EXPECT_EQ(send("GET /api/v1/open"), 0);
  on_lane([this] { clients_.logins.back()(fail(ErrorCode::kSaslAuthenticationFailed)); });
  EXPECT_EQ(send_login(), 0);
  on_lane([this] { console_->close(); });
  EXPECT_TRUE(clients_.is_closed);
}

}  // namespace
}  // namespace moldau::console
