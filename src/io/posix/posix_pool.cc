#include "io/posix/posix_pool.h"

#include <algorithm>
#include <system_error>
#include <utility>

#include "base/assert.h"
#include "io/process/cpu.h"
#include "io/process/free_memory.h"

namespace moldau::io {

void PosixPool::run(Lane& back, Task work, Task done) {
  const bool accepted = try_run(back, std::move(work), std::move(done));
  ASSERT(accepted, "no thread for what waits for disks");
}

bool PosixPool::try_run(Lane& back, Task work, Task done) {
  std::unique_lock lock(mutex_);
  if (finishing_) return true;
  const auto found = std::ranges::find(workers_, State::kIdle, &Worker::state);
  Worker* idle = found == workers_.end() ? nullptr : &*found;
  if (idle)
    idle->state = State::kBusy;
  else
    start_thread();
  if (workers_.front().state == State::kEnded) return false;
  jobs_.push_back({&back, std::move(work), std::move(done)});
  lock.unlock();  // all lanes share the lock, and waking a thread is a system call
  if (idle) idle->wanted.notify_one();
  return true;
}

void PosixPool::start_thread() {
  const auto number =
      static_cast<int>(std::ranges::find(workers_, State::kEnded, &Worker::state) - workers_.begin());
  if (number == most_threads_) return;
  Worker& worker =
      number < std::ssize(workers_) ? workers_[static_cast<size_t>(number)] : workers_.emplace_back();
  try {
    worker.thread = std::thread([this, &worker, number] { serve(worker, number); });
    worker.state = State::kBusy;
  } catch (const std::system_error&) {  // the machine has no more; one will do
  }
}

BlockingPool& PosixPool::express() {
  const std::lock_guard lock(mutex_);
  if (finishing_) return *this;
  if (!express_) express_ = std::make_unique<PosixPool>(name_ + "x", most_threads_, prepare_thread_);
  return *express_;
}

void PosixPool::serve(Worker& worker, int number) {
  name_thread(name_ + "-" + std::to_string(number));
  use_every_cpu();  // made by a lane's thread, it would stay on that lane's core
  if (prepare_thread_) prepare_thread_();
  std::unique_lock lock(mutex_);
  for (;;) {
    if (jobs_.empty()) {
      if (finishing_) return;
      if (!ended_.empty())
        reap(lock);
      else if (!await_work(worker, lock))
        return;
      continue;
    }
    Job job = std::move(jobs_.front());
    jobs_.pop_front();
    lock.unlock();
    job.work();
    job.work = nullptr;
    job.back->post(std::move(job.done));
    lock.lock();
  }
}

// False: the thread must end.
bool PosixPool::await_work(Worker& worker, std::unique_lock<std::mutex>& lock) {
  constexpr std::chrono::seconds kMaxIdle(2);
  const auto is_wanted = [&] { return worker.state == State::kBusy || finishing_; };
  worker.state = State::kIdle;
  if (&worker == &workers_.front()) {
    worker.wanted.wait(lock, is_wanted);
  } else if (!worker.wanted.wait_for(lock, kMaxIdle, is_wanted)) {
    worker.state = State::kEnded;
    ended_.push_back(std::move(worker.thread));
    workers_.front().state = State::kBusy;
    workers_.front().wanted.notify_one();
    return false;
  }
  return true;
}

void PosixPool::reap(std::unique_lock<std::mutex>& lock) {
  std::vector<std::thread> threads = std::exchange(ended_, {});
  lock.unlock();
  for (std::thread& thread : threads) thread.join();
  release_free_memory();
  lock.lock();
}

void PosixPool::finish() {
  std::vector<std::thread> threads;
  {
    const std::lock_guard lock(mutex_);
    finishing_ = true;
    threads.swap(ended_);
    for (Worker& worker : workers_) {
      if (worker.thread.joinable()) threads.push_back(std::move(worker.thread));
      worker.wanted.notify_one();
    }
  }
  for (std::thread& thread : threads) thread.join();
  if (express_) express_->finish();
}

}  // namespace moldau::io
