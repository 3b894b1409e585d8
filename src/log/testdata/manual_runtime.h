// For tests of a log's owner.
#pragma once
#include <deque>
#include <memory>
#include <vector>

#include "io/blocking_pool.h"

namespace moldau::test {

// A lane and a pool that run nothing until the test says so.
class ManualRuntime final : public io::Lane, public io::BlockingPool, public io::Clock {
 public:
  int index() const override { return 0; }
  bool inside() const override { return true; }
  const io::Clock& clock() const override { return *this; }
  Instant now() const override { return time; }
  WallMs wall_ms() const override { return 5000; }
  void post(io::Task task) override { posted.push_back(std::move(task)); }
  io::Timer at(Instant, io::Task task) override {
    auto timer = std::make_unique<ManualTimer>();
    timer->task = std::make_shared<io::Task>(std::move(task));
    timers_.push_back(timer->task);
    return io::Timer(std::move(timer));
  }
  void run(io::Lane&, io::Task work, io::Task done) override {
    jobs.emplace_back([work = std::move(work), done = std::move(done)]() mutable { work(), done(); });
  }

  static void run_one(std::deque<io::Task>& tasks, size_t index) {
    io::Task task = std::move(tasks[index]);
    tasks.erase(tasks.begin() + static_cast<ptrdiff_t>(index));
    task();
  }
  void finish() {
    while (!jobs.empty() || !posted.empty()) run_one(jobs.empty() ? posted : jobs, 0);
  }
  void fire_timers() {
    for (const auto& timer : std::exchange(timers_, {}))
      if (const auto task = timer.lock()) (*task)();
  }

  Instant time{};
  std::deque<io::Task> posted;
  std::deque<io::Task> jobs;

 private:
  struct ManualTimer final : io::Timer::State {
    std::shared_ptr<io::Task> task;
  };
  std::vector<std::weak_ptr<io::Task>> timers_;
};

}  // namespace moldau::test
