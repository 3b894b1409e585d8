#include "io/posix/posix_pool.h"

#include <system_error>

#include "base/assert.h"
#include "io/process/cpu.h"

namespace moldau::io {

void PosixPool::run(Lane& back, Task work, Task done) {
  const bool accepted = try_run(back, std::move(work), std::move(done));
  ASSERT(accepted, "no thread for what waits for disks");
}

bool PosixPool::try_run(Lane& back, Task work, Task done) {
  std::unique_lock lock(mutex_);
  if (finishing_) return true;
  if (free_ <= static_cast<int>(jobs_.size()) && static_cast<int>(threads_.size()) < most_threads_) {
    try {
      threads_.emplace_back([this, number = static_cast<int>(threads_.size())] { serve(number); });
    } catch (const std::system_error&) {  // the machine has no more; one will do
      if (threads_.empty()) return false;
    }
  }
  jobs_.push_back({&back, std::move(work), std::move(done)});
  lock.unlock();  // all lanes share the lock, and waking a thread is a system call
  wanted_.notify_one();
  return true;
}

BlockingPool& PosixPool::express() {
  const std::lock_guard lock(mutex_);
  if (finishing_) return *this;
  if (!express_) express_ = std::make_unique<PosixPool>(name_ + "x", most_threads_, prepare_thread_);
  return *express_;
}

void PosixPool::serve(int number) {
  name_thread(name_ + "-" + std::to_string(number));
  use_every_cpu();  // made by a lane's thread, it would stay on that lane's core
  if (prepare_thread_) prepare_thread_();
  std::unique_lock lock(mutex_);
  for (;;) {
    if (jobs_.empty()) {
      if (finishing_) return;
      ++free_;
      wanted_.wait(lock);
      --free_;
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

void PosixPool::finish() {
  std::vector<std::thread> threads;
  {
    const std::lock_guard lock(mutex_);
    finishing_ = true;
    threads.swap(threads_);
    wanted_.notify_all();
  }
  for (std::thread& thread : threads) thread.join();
  if (express_) express_->finish();
}

}  // namespace moldau::io
