#include "log/sync/sync_queue.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace moldau {

void SyncQueue::add(io::Lane& lane, io::GroupedWork& work, std::optional<io::Sharing> sharing,
                    io::Task done) {
  {
    const std::lock_guard lock(mutex_);
    waiting_.push_back({&lane, &work, sharing, std::move(done)});
    if (sharing) waiting_syncs_ += work.syncs();
  }
  lane.post([self = shared_from_this(), &lane] { self->start(lane); });
}

metrics::Histogram SyncQueue::times() const {
  const std::lock_guard lock(mutex_);
  return times_;
}

std::vector<SyncQueue::Job> SyncQueue::take_next() {
  const std::lock_guard lock(mutex_);
  std::vector<Job> jobs;
  if (waiting_.empty() || running_ == p_.threads) return jobs;
  ++running_;
  auto end = waiting_.begin() + 1;
  if (waiting_.front().sharing && waiting_syncs_ >= p_.files.min_shared_syncs())
    end = std::ranges::stable_partition(waiting_, [](const Job& job) {
            return job.sharing.has_value();
          }).begin();
  std::move(waiting_.begin(), end, std::back_inserter(jobs));
  waiting_.erase(waiting_.begin(), end);
  for (const Job& job : jobs) waiting_syncs_ -= job.sharing ? job.work->syncs() : 0;
  return jobs;
}

void SyncQueue::start(io::Lane& lane) {
  for (std::vector<Job> jobs = take_next(); !jobs.empty(); jobs = take_next()) {
    std::vector<io::GroupedWork*> works;
    io::Sharing sharing = io::Sharing::kIfCheaper;
    for (const Job& job : jobs) {
      works.push_back(job.work);
      sharing = std::max(sharing, job.sharing.value_or(sharing));
    }
    auto run = [self = shared_from_this(), &clock = lane.clock(), works = std::move(works), sharing] {
      const Instant began = clock.now();
      io::watch_sync(self->p_.lost_time,
                     [&] { io::run_together(self->p_.files, self->p_.root, works, sharing); });
      const std::lock_guard lock(self->mutex_);
      self->times_.add((clock.now() - began) / std::chrono::microseconds(1));
    };
    p_.pool.run(lane, std::move(run), [self = shared_from_this(), &lane, ended = std::move(jobs)]() mutable {
      {
        const std::lock_guard lock(self->mutex_);
        --self->running_;
      }
      for (Job& job : ended) job.lane->run(std::move(job.done));
      self->start(lane);
    });
  }
}

}  // namespace moldau
