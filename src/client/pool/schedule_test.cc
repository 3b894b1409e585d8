#include "client/pool/schedule.h"

#include <gtest/gtest.h>

namespace moldau::client {
namespace {

using std::chrono::seconds;

ClientKey key_of(const std::string& user, const std::string& password = "secret") {
  return {.listener = "SASL", .identity = Identity{user, password, "PLAIN"}};
}

class ScheduleTest : public testing::Test {
 protected:
  bool add(std::optional<ClientKey> key) {
    return schedule_.add({++last_id_, std::move(key), now_ + seconds(20)});
  }
  size_t add_all(const std::optional<ClientKey>& key) {
    size_t added = 0;
    while (add(key)) ++added;
    return added;
  }
  std::vector<Schedule::Start> start_all() {
    std::vector<Schedule::Start> started;
    while (const auto start = schedule_.start_next(now_)) started.push_back(*start);
    return started;
  }
  Schedule::Start start(const std::optional<ClientKey>& key) {
    EXPECT_TRUE(add(key));
    return schedule_.start_next(now_).value();
  }
  // A whole call, which takes a second.
  Schedule::Start run(const ClientKey& key) {
    const Schedule::Start started = start(key);
    schedule_.on_finished(started.slot, key, now_ += seconds(1));
    return started;
  }

  Schedule schedule_;
  Instant now_ = Instant() + seconds(1000);
  uint64_t last_id_ = 0;
};

TEST_F(ScheduleTest, OnlyTheSameKeyReusesAClient) {
  EXPECT_FALSE(run(key_of("alice")).reuses_client);
  EXPECT_TRUE(run(key_of("alice")).reuses_client);
  EXPECT_FALSE(run(key_of("alice", "other")).reuses_client);
  EXPECT_FALSE(run(key_of("bob")).reuses_client);
  EXPECT_FALSE(run({.listener = "SASL"}).reuses_client);
  EXPECT_FALSE(start(std::nullopt).reuses_client);
}

TEST_F(ScheduleTest, TheClientOfALoginServesTheUser) {
  schedule_.on_finished(start(std::nullopt).slot, key_of("alice"), now_);
  EXPECT_TRUE(run(key_of("alice")).reuses_client);
}

TEST_F(ScheduleTest, AnonymousCallsMayUseEverything) {
  EXPECT_EQ(add_all(ClientKey{}), Schedule::kAll.waiting);
  EXPECT_EQ(start_all().size(), Schedule::kAll.running);
}

TEST_F(ScheduleTest, NeitherAUserNorLoginsStarveTheOthers) {
  EXPECT_EQ(add_all(key_of("alice")), Schedule::kOfUser.waiting);
  const auto of_alice = start_all();
  ASSERT_EQ(of_alice.size(), Schedule::kOfUser.running);
  EXPECT_EQ(add_all(std::nullopt), Schedule::kOfLogins.waiting);
  EXPECT_EQ(start_all().size(), Schedule::kOfLogins.running);
  ASSERT_TRUE(add(key_of("bob")));
  EXPECT_TRUE(start_all().empty());
  schedule_.on_finished(of_alice[0].slot, key_of("alice"), now_);
  EXPECT_EQ(schedule_.start_next(now_).value().call, last_id_);
}

TEST_F(ScheduleTest, AWaitingCallExpiresAtItsDeadline) {
  ASSERT_TRUE(add(key_of("alice")));
  EXPECT_EQ(schedule_.next_expiry(), now_ + seconds(20));
  EXPECT_TRUE(schedule_.take_overdue_calls(now_ + seconds(19)).empty());
  EXPECT_EQ(schedule_.take_overdue_calls(now_ + seconds(20)), std::vector<uint64_t>{last_id_});
  EXPECT_TRUE(start_all().empty());
}

TEST_F(ScheduleTest, AnIdleClientExpiresAndLeavesNoTimer) {
  const size_t slot = run(key_of("alice")).slot;
  EXPECT_EQ(schedule_.next_expiry(), now_ + Schedule::kMaxIdle);
  EXPECT_TRUE(schedule_.take_expired_clients(now_ + seconds(59)).empty());
  EXPECT_EQ(schedule_.take_expired_clients(now_ + seconds(60)), std::vector<size_t>{slot});
  EXPECT_EQ(schedule_.next_expiry(), std::nullopt);
}

TEST_F(ScheduleTest, ABusyClientIsReplacedAfterFiveMinutes) {
  const Instant made = now_;
  run(key_of("alice"));
  while (now_ < made + Schedule::kMaxAge) ASSERT_TRUE(run(key_of("alice")).reuses_client);
  EXPECT_FALSE(run(key_of("alice")).reuses_client);
}

TEST_F(ScheduleTest, AForgottenClientClosesAfterItsCall) {
  run(key_of("bob"));
  const size_t slot = start(key_of("alice")).slot;
  schedule_.forget(*key_of("alice").identity);
  EXPECT_TRUE(schedule_.take_expired_clients(now_).empty());
  schedule_.on_finished(slot, key_of("alice"), now_);
  EXPECT_EQ(schedule_.take_expired_clients(now_), std::vector<size_t>{slot});
}

TEST_F(ScheduleTest, TheLeastRecentlyUsedClientIsReplaced) {
  schedule_.limit_descriptors(12, 3);
  run(key_of("alice"));
  const size_t of_bob = run(key_of("bob")).slot;
  run(key_of("alice"));
  EXPECT_EQ(run(key_of("carol")).slot, of_bob);
  EXPECT_TRUE(run(key_of("alice")).reuses_client);
}

TEST_F(ScheduleTest, AClosingClientStillCountsAgainstTheDescriptors) {
  schedule_.limit_descriptors(0, 3);
  const size_t slot = start(key_of("alice")).slot;
  schedule_.on_finished(slot, std::nullopt, now_);
  EXPECT_EQ(schedule_.take_expired_clients(now_), std::vector<size_t>{slot});
  ASSERT_TRUE(add(key_of("alice")));
  EXPECT_TRUE(start_all().empty());
  schedule_.on_closed(slot);
  EXPECT_EQ(start_all().size(), 1U);
}

}  // namespace
}  // namespace moldau::client
