#include "client/pool/posix/call_wire.h"

#include <gtest/gtest.h>

#include <deque>

#include "client/cluster.h"

namespace moldau::client {
namespace {

using Kind = io::IoError::Kind;

// Each request gets the next of `errors`, or a response if there is none. A timeout takes the whole limit.
struct ScriptedWire final : Wire {
  std::vector<io::IoResult<Buffer>> exchange(std::vector<Outgoing> batch, Duration limit) override {
    std::vector<io::IoResult<Buffer>> results(batch.size());
    for (auto& result : results) {
      ++requests;
      if (errors.empty()) continue;
      if (errors.front().kind == Kind::kFailed) time += limit;
      result = std::unexpected(errors.front());
      errors.pop_front();
    }
    return results;
  }
  void cancel_when(std::function<bool()> /*cancelled*/) override {}
  io::IoResult<http::Response> get(const io::Endpoint&, const std::string&, Duration) override { return {}; }
  std::vector<std::string> addresses_of(const std::string&) override { return {}; }
  void pause(Duration how_long) override { time += how_long; }
  Instant now() const override { return time; }

  std::deque<io::IoError> errors;
  int requests = 0;
  Instant time;
};

class CallWireTest : public testing::Test {
 protected:
  bool send(Duration limit = std::chrono::seconds(8)) {
    std::vector<Outgoing> batch;
    batch.push_back({{"host", 1}, Buffer::copy_of(as_bytes("request"))});
    return wire_.exchange(std::move(batch), limit).front().has_value();
  }

  ScriptedWire below_;
  bool cancelled_ = false;
  CallWire wire_{below_, Instant() + std::chrono::seconds(20), [this] { return cancelled_; }};
};

TEST_F(CallWireTest, OnlyTheFirstRequestToABrokerIsRepeated) {
  below_.errors = {{Kind::kClosed, "closed"}};
  EXPECT_TRUE(send());
  below_.errors = {{Kind::kClosed, "closed"}};
  EXPECT_FALSE(send());
  EXPECT_EQ(below_.requests, 3);
}

TEST_F(CallWireTest, TheDeadlineShortensAnExchange) {
  below_.errors = {{Kind::kFailed, "silent"}};
  EXPECT_FALSE(send(std::chrono::seconds(60)));
  EXPECT_EQ(below_.time, Instant() + std::chrono::seconds(20));
  EXPECT_EQ(wire_.findings().silent, std::set<std::string>{"host:1"});
  EXPECT_FALSE(send());
  EXPECT_EQ(below_.requests, 1);
}

TEST_F(CallWireTest, OnlyALongerLimitWaitsForASilentBrokerAgain) {
  below_.errors = {{Kind::kFailed, "silent"}};
  EXPECT_FALSE(send(std::chrono::seconds(2)));
  EXPECT_FALSE(send(std::chrono::seconds(2)));
  EXPECT_EQ(below_.requests, 1);
  EXPECT_TRUE(send(std::chrono::seconds(6)));
  EXPECT_TRUE(send(std::chrono::seconds(2)));
}

TEST_F(CallWireTest, RetriesOfACancelledCallEndWithoutWaiting) {
  Cluster cluster(wire_, {});
  cancelled_ = true;
  int retries = 0;
  for (Retry retry(cluster); retry.again(ErrorCode::kNetworkException);) ASSERT_LT(++retries, 100);
  EXPECT_EQ(below_.time, Instant());
}

TEST_F(CallWireTest, ARefusedPasswordEndsTheCallButATlsFailureDoesNot) {
  below_.errors = {{Kind::kTls, "cannot connect"}, {Kind::kSasl, "SASL authentication with PLAIN failed"}};
  EXPECT_FALSE(send());
  EXPECT_EQ(wire_.findings().tls_failure, "cannot connect");
  EXPECT_FALSE(wire_.findings().sasl_failure);
  EXPECT_FALSE(send());
  EXPECT_TRUE(wire_.findings().sasl_failure);
  EXPECT_FALSE(send());
  EXPECT_EQ(below_.requests, 2);
}

}  // namespace
}  // namespace moldau::client
