// The protocol of posix_lane.h. A lost wake-up shows as a test that does not end.
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <array>
#include <random>

#include "io/posix/posix_socket.h"
#include "io/posix/testdata/posix_world.h"
#include "io/testdata/runtime_contract.h"

namespace moldau::io {
namespace {

using namespace std::chrono_literals;

class LaneBorrowing : public ::testing::Test {
 protected:
  static constexpr size_t kLanes = 3;

  ~LaneBorrowing() override { world_.stop(); }

  Lane& lane(size_t index) { return *world_.runtime().lanes()[index]; }

  // Posts from lane 0 to lane 1 at a light rate, until lane 0's thread runs a task of lane 1. That task calls `borrowed`.
  void when_borrowed(Task borrowed) {
    borrowed_ = std::move(borrowed);
    lane(0).post([this] { post_to_lane_1(); });
  }
  void post_to_lane_1() {
    lane(1).post([this, sender = std::this_thread::get_id()] {
      EXPECT_TRUE(lane(1).inside());
      EXPECT_FALSE(lane(0).inside());
      if (sender == std::this_thread::get_id()) return borrowed_();
      lane(0).post([this] { timers_[0] = lane(0).after(500us, [this] { post_to_lane_1(); }); });
    });
  }

  PosixWorld world_{{.lanes = kLanes, .control_lane = true, .log_level = Level::kError}};
  Task borrowed_;
  std::array<Timer, kLanes> timers_;
  std::atomic<int> done_ = 0;
};

TEST_F(LaneBorrowing, TimersAndSocketWaitsOfABorrowedLaneFire) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
  const Descriptor peer(ends[0]);
  std::unique_ptr<Socket> socket;
  when_borrowed([&] {
    socket = std::make_unique<PosixSocket>(*PosixLane::current(), Descriptor(ends[1]), Tcp::endpoint());
    socket->when_readable([&] { reach(done_); });
    timers_[1] = lane(1).after(1ms, [&] { reach(done_); });
  });
  world_.wait(done_, 1);
  EXPECT_EQ(::send(peer.get(), "x", 1, 0), 1);
  world_.wait(done_, 2);
  world_.on(1, [&] { socket.reset(); });
}

TEST_F(LaneBorrowing, ABlockedTaskDoesNotHoldUpTheBorrowersLane) {
  std::atomic<int> released = 0;
  bool blocked = false;
  when_borrowed([&] {
    blocked = true;
    reach(done_);
    world_.wait(released, 1);
    blocked = false;
  });
  world_.wait(done_, 1);
  lane(1).post([&] {
    EXPECT_FALSE(blocked);
    reach(done_);
  });
  world_.on(0, [&] { timers_[0] = lane(0).after(1ms, [&] { reach(done_); }); });
  world_.wait(done_, 2);
  reach(released);
  world_.wait(done_, 3);
  world_.on(1, [] {});
}

TEST_F(LaneBorrowing, ALaneThatStaysBusyGetsItsOwnThread) {
  bool busy = true;
  std::function<void()> spin = [&] {
    if (busy) return lane(1).post(spin);
    reach(done_);
  };
  when_borrowed([&] {
    spin();
    lane(0).post([&] { lane(1).post([&] { busy = false; }); });
  });
  world_.wait(done_, 1);
  world_.on(1, [] {});
}

TEST_F(LaneBorrowing, AnIdleLaneStopsWaking) {
  when_borrowed([&] { reach(done_); });
  world_.wait(done_, 1);
  const auto sleeps_after_a_pause = [&] {
    rusage usage{};
    const int target = done_ + 1;
    world_.on(1, [&] {
      timers_[1] = lane(1).after(120ms, [&] {
        ::getrusage(RUSAGE_THREAD, &usage);
        reach(done_);
      });
    });
    world_.wait(done_, target);
    return usage.ru_nvcsw;
  };
  const int64_t before = sleeps_after_a_pause();
  EXPECT_LE(sleeps_after_a_pause() - before, 4);  // 2 are needed; a lendable lane would add 6
}

// Chains of tasks hop between lanes, timers and the pool, with pauses that keep the threads mostly idle. Each round ends with
// all lanes asleep, so a later post cannot hide a lost wake-up for ever.
TEST_F(LaneBorrowing, LanesStayExclusiveAndInOrderUnderRandomTraffic) {
  struct State {
    std::atomic<bool> running = false;
    std::minstd_rand random{1};  // NOLINT(bugprone-random-generator-seed): runs must repeat
    std::array<int, kLanes> sent{}, received{};
    std::array<Timer, 4> timers;  // by chain
  };
  std::array<State, kLanes> states;
  for (size_t i = 0; i < kLanes; ++i) states[i].random.seed(i + 1);
  std::atomic<int> borrowed = 0;
  std::function<void(size_t, size_t, int)> hop = [&](size_t at, size_t chain, int left) {
    if (left == 0) return reach(done_);
    State& state = states[at];
    EXPECT_TRUE(lane(at).inside());
    EXPECT_FALSE(state.running.exchange(true, std::memory_order_relaxed));
    const auto again = [&hop, at, chain, left] { hop(at, chain, left - 1); };
    const size_t choice = state.random() % 16;
    if (choice == 0) std::this_thread::yield();  // another thread wakes while this one has the lane
    if (choice < 4) {
      state.timers[chain] = lane(at).after(state.random() % 300 * 1us, again);
    } else if (choice == 4) {
      world_.runtime().pool().run(
          lane(at), [] {}, again);
    } else {
      const size_t to = state.random() % kLanes;
      lane(to).post([&, at, to, chain, left, number = state.sent[to]++, sender = std::this_thread::get_id()] {
        EXPECT_EQ(states[to].received[at]++, number);
        if (to != at && sender == std::this_thread::get_id())
          borrowed.fetch_add(1, std::memory_order_relaxed);
        hop(to, chain, left - 1);
      });
    }
    state.running.store(false, std::memory_order_relaxed);
  };
  int started = 0;
  for (size_t round = 0; round < 400 || borrowed < 1000; ++round) {
    for (size_t chain = 0; chain <= round % 4; ++chain, ++started)
      lane(chain % kLanes).post([&, chain] { hop(chain % kLanes, chain, 20); });
    world_.wait(done_, started);
  }
  for (size_t i = 0; i < kLanes; ++i) world_.on(i, [] {});
}

TEST_F(LaneBorrowing, StopDuringALoanRunsTheQueuedTasks) {
  when_borrowed([&] {
    world_.runtime().stop();
    lane(1).post([&] { reach(done_); });
  });
  world_.wait(done_, 1);
}

}  // namespace
}  // namespace moldau::io
