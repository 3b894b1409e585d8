#include "log/journal/driver/journal.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace moldau {
namespace {

// Writing this much costs about as much as a sync. So the file is created once the fallbacks have cost as much as it does.
constexpr int64_t kBytesWorthOneSync = 256 << 10;

bool copy_into_commit(const Journal::Write& write, JournalCommitBuilder& builder) {
  const MutableBytes batches = builder.space_for(write.length);
  const auto read = write.segment->read_at(write.place.position, batches);
  // After a failed write-back, the page cache may have lost them.
  if (!read || *read != batches.size() || !last_of_valid_batches(batches)) return false;
  builder.add(write.place, write.length);
  return true;
}

}  // namespace

Journal::Journal(Parts parts)
    : p_(std::move(parts)),
      create_at_fallbacks_(static_cast<uint64_t>(p_.file_bytes / kBytesWorthOneSync)),
      staged_(p_.lanes) {
  p_.file_bytes = std::clamp(p_.file_bytes, kMinJournalBytes, kMaxJournalBytes);
  p_.file_bytes -= p_.file_bytes % (2 * kJournalBlockBytes);
}

int64_t Journal::max_write_bytes() const {
  return std::min(kBytesWorthOneSync / 2, p_.file_bytes / 8);
}

// ---- on a lane

void Journal::add(io::Lane& lane, Write write) {
  std::vector<Queued>& staged = staged_.at(static_cast<size_t>(lane.index())).writes;
  if (staged.empty()) lane.post([self = shared_from_this(), &lane] { self->hand_over(lane); });
  staged.push_back({&lane, std::move(write)});
}

void Journal::hand_over(io::Lane& lane) {
  std::vector<Queued>& staged = staged_[static_cast<size_t>(lane.index())].writes;
  std::unique_lock lock(mutex_);
  std::ranges::move(staged, std::back_inserter(queue_));
  const bool running = std::exchange(committing_, true);
  const bool complete = expected_ > 0 && queue_.size() >= expected_;
  lock.unlock();
  staged.clear();
  if (complete) arrived_.notify_one();
  if (!running)
    p_.pool.run(
        lane, [self = shared_from_this()] { self->commit_queued(); }, [] {});
}

void Journal::note_fallback(io::Lane& lane) {
  State absent = State::kAbsent;
  if (++counts_.fallbacks >= create_at_fallbacks_ && allowed_ &&
      state_.compare_exchange_strong(absent, State::kCreating))
    p_.pool.run(
        lane, [self = shared_from_this()] { self->create_file(); }, [] {});
}

void Journal::when_full(const JournalPin& pin, io::Lane& lane, io::Task task) {
  const std::lock_guard lock(mutex_);
  if (*pin < filling_) return lane.post(std::move(task));
  when_full_.emplace_back(&lane, std::move(task));
}

// ---- in the pool

void Journal::create_file() {
  auto created = JournalFile::create(p_.files, p_.root, {p_.random, p_.file_bytes});
  if (created) {
    file_ = std::move(*created);
  } else {
    create_at_fallbacks_ = 2 * counts_.fallbacks;
    p_.logger.limited(io::Level::kWarn, "log",
                      p_.root + ": cannot create the journal, so each partition syncs its own files: " +
                          created.error().message);
  }
  State creating = State::kCreating;
  if (!state_.compare_exchange_strong(creating, file_ ? State::kReady : State::kAbsent))
    (void)p_.files.remove(p_.root + "/" + std::string(kJournalFile));  // stopped meanwhile
}

// A producer that waits for each acknowledgement writes again at once. If it just misses a commit, it waits for two syncs.
void Journal::expect_writers_back(size_t count, Duration commit_time) {
  constexpr Duration kSlowCommit = std::chrono::milliseconds(1), kMaxLinger = std::chrono::milliseconds(2);
  if (commit_time < kSlowCommit) return;
  const std::lock_guard lock(mutex_);
  expected_ = queue_.size() + count;
  linger_ = std::min(commit_time / 2, kMaxLinger);
}

bool Journal::take_queue(std::vector<Queued>& into) {
  into.clear();
  std::unique_lock lock(mutex_);
  if (expected_ > 1) arrived_.wait_for(lock, linger_, [this] { return queue_.size() >= expected_; });
  expected_ = 0;
  committing_ = !queue_.empty();
  into.swap(queue_);
  return committing_;
}

void Journal::commit_queued() {
  for (std::vector<Queued> writes; take_queue(writes);)
    for (std::span<Queued> rest(writes); !rest.empty();) rest = rest.subspan(commit_some(rest));
}

// Returns how many of the writes it has committed or refused.
size_t Journal::commit_some(std::span<Queued> writes) {
  if (!make_space(writes.front().write.length)) {
    reply(writes, nullptr);
    return writes.size();
  }
  JournalCommitBuilder builder = file_->begin_commit();
  size_t count = 0;
  for (; count < writes.size() && builder.fits(writes[count].write.length); ++count)
    writes[count].copied = copy_into_commit(writes[count].write, builder);
  const auto& clock = writes.front().lane->clock();
  const Instant began = clock.now();
  const auto written = file_->commit(builder);
  if (written) {
    expect_writers_back(count, clock.now() - began);
    ++counts_.commits;
    counts_.entries += static_cast<uint64_t>(std::ranges::count_if(writes.first(count), &Queued::copied));
    counts_.bytes += static_cast<uint64_t>(*written);
  } else {
    fail(written.error());
  }
  reply(writes.first(count), written ? file_->pin() : nullptr);
  return count;
}

bool Journal::make_space(int64_t length) {
  const bool can_switch = file_->can_switch();  // first: after stop(), logs drop their pins without a flush
  if (state_ != State::kReady) return false;
  if (file_->begin_commit().fits(length)) return true;
  if (!can_switch) return false;
  if (const auto switched = file_->switch_halves(); !switched) {
    fail(switched.error());
    return false;
  }
  const std::lock_guard lock(mutex_);
  filling_ = *file_->pin();
  for (auto& [lane, task] : std::exchange(when_full_, {})) lane->post(std::move(task));
  return true;
}

// Nothing relies on the failed commit. If the disk is broken, the segments' own syncs take the directory offline.
void Journal::fail(const io::IoError& error) {
  stop();
  p_.logger.error(
      "log", p_.root + ": the journal is off until the next start, so each partition syncs its own files: " +
                 error.message);
}

void Journal::reply(std::span<Queued> writes, const JournalPin& pin) {
  while (!writes.empty()) {
    io::Lane* lane = writes.front().lane;
    const auto others =
        std::partition(writes.begin(), writes.end(), [&](const Queued& each) { return each.lane == lane; });
    std::vector<Queued> own(std::make_move_iterator(writes.begin()), std::make_move_iterator(others));
    writes = writes.subspan(own.size());
    lane->post([own = std::move(own), pin]() mutable {
      const JournalPin refused;
      for (Queued& each : own) each.write.done(each.copied ? pin : refused);
    });
  }
}

}  // namespace moldau
