#include "io/posix/posix_pool.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <latch>

#include "io/posix/posix_runtime.h"

namespace moldau::io {
namespace {

TEST(PosixPool, SpareThreadsEndBesideASteadyLoadAndReturnForABurst) {
  constexpr int kThreads = 16;
  const auto runtime = make_posix_runtime({.lanes = 1, .pin = false});
  PosixPool pool("test", kThreads);
  const auto run_together = [&](int count, const auto& work) {
    std::latch all_running(count);
    int done = 0;
    for (int i = 0; i < count; ++i)
      pool.run(
          *runtime->lanes()[0],
          [&, i] {
            all_running.arrive_and_wait();
            work(i);
          },
          [&] { ++done; });
    runtime->run_until([&] { return done == count; });
  };
  for (int burst = 0; burst < 2; ++burst) {
    std::vector<std::weak_ptr<int>> threads(kThreads);
    run_together(kThreads, [&](int i) {
      thread_local const auto kAlive = std::make_shared<int>();
      threads[static_cast<size_t>(i)] = kAlive;
    });
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
    while (std::ranges::none_of(threads, &std::weak_ptr<int>::expired)) {
      ASSERT_LT(std::chrono::steady_clock::now(), deadline);
      run_together(1, [](int) {});
    }
  }
}

}  // namespace
}  // namespace moldau::io
