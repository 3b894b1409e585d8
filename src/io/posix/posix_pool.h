// PosixPool: a few threads for what waits for disks. They are made when there is work and none is free.
// All but the first end when they are idle, because the allocator keeps megabytes for a thread that has used a large buffer.
//
// The queue has no limit of its own. Callers bound it: each has a fixed number of tasks under way for a partition, a directory or
// a request, and starts the next from the callback.
#pragma once
#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "io/blocking_pool.h"

namespace moldau::io {

class PosixPool final : public BlockingPool {
 public:
  PosixPool(std::string name, int threads, void (*prepare_thread)() = nullptr)
      : name_(std::move(name)), most_threads_(threads), prepare_thread_(prepare_thread) {}
  ~PosixPool() override { finish(); }
  // In order of arrival, as threads are free. After finish() it drops both.
  void run(Lane& back, Task work, Task done) override;
  // Like run(). False if the pool has no thread and the system refuses one; it then drops both.
  bool try_run(Lane& back, Task work, Task done);
  BlockingPool& express() override;
  // Does what was given so far, then joins the threads. Not from one of them.
  void finish();

 private:
  struct Job {
    Lane* back = nullptr;
    Task work;
    Task done;
  };
  enum class State : uint8_t { kEnded, kIdle, kBusy };
  struct Worker {
    State state = State::kEnded;
    std::condition_variable wanted;
    std::thread thread;
  };
  void start_thread();
  void serve(Worker& worker, int number);
  bool await_work(Worker& worker, std::unique_lock<std::mutex>& lock);
  void reap(std::unique_lock<std::mutex>& lock);

  const std::string name_;  // of its threads
  const int most_threads_;
  void (*const prepare_thread_)();
  std::mutex mutex_;  // guards all below
  std::deque<Job> jobs_;
  bool finishing_ = false;
  std::deque<Worker> workers_;      // the first idle one gets a job, so that the others can end
  std::vector<std::thread> ended_;  // the next worker without a job joins them
  std::unique_ptr<PosixPool> express_;
};

}  // namespace moldau::io
