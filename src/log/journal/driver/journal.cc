#include "log/journal/driver/journal.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace moldau {
namespace {

constexpr int64_t kFreeSpacePerJournalByte = 8;  // on a small disk, the records need the space more
constexpr Duration kBetweenCreations = std::chrono::seconds(10);

bool copy_into_commit(const Journal::Write& write, JournalCommitBuilder& builder) {
  const MutableBytes batches = builder.space_for(write.length);
  const auto read = write.segment->read_at(write.place.position, batches);
  // After a failed write-back, the page cache may have lost them.
  if (!read || *read != batches.size() || !last_of_valid_batches(batches)) return false;
  builder.add(write.place, write.length);
  return true;
}

// Posts one task to each lane, which calls `visit` for that lane's items in their order.
template <class Item>
void post_by_lane(std::span<Item> items, const auto& visit) {
  while (!items.empty()) {
    io::Lane* lane = items.front().lane;
    std::vector<Item> own;
    size_t others = 0;
    for (Item& item : items) {
      if (item.lane == lane)
        own.push_back(std::move(item));
      else if (Item& place = items[others++]; &place != &item)
        place = std::move(item);
    }
    items = items.first(others);
    lane->post([own = std::move(own), visit]() mutable {
      for (Item& item : own) visit(item);
    });
  }
}

}  // namespace

Journal::Journal(Parts parts) : p_(std::move(parts)), staged_(p_.lanes) {
  if (p_.file_bytes == 0) stop();
}

Journal::Usage Journal::usage() const {
  const std::lock_guard lock(mutex_);
  Usage usage = usage_;
  if (!previous_pin_.expired()) usage.needed_bytes += usage.file_bytes / 2;
  return usage;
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

void Journal::when_created(io::Lane& lane, std::move_only_function<void(bool)> done) {
  std::unique_lock lock(mutex_);
  State absent = State::kAbsent;
  const Instant now = lane.clock().now();
  if (allowed_ && now >= next_creation_ && state_.compare_exchange_strong(absent, State::kCreating)) {
    next_creation_ = now + kBetweenCreations;
    p_.pool.run(
        lane, [self = shared_from_this()] { self->on_created(self->create_file()); }, [] {});
  }
  if (state_ == State::kCreating) return (void)when_created_.emplace_back(&lane, std::move(done));
  lock.unlock();
  done(ready());
}

void Journal::when_full(const JournalPin& pin, io::Lane& lane, io::Task task) {
  const std::lock_guard lock(mutex_);
  if (*pin < filling_) return lane.post(std::move(task));
  when_full_.push_back({&lane, std::move(task)});
}

// ---- in the pool

io::IoStatus Journal::create_file() {
  TRY_ASSIGN(const io::DiskSpace space, p_.files.space(p_.root));
  int64_t bytes = std::min(std::clamp(p_.file_bytes, kMinJournalBytes, kMaxJournalBytes),
                           space.usable_bytes / kFreeSpacePerJournalByte);
  bytes -= bytes % (2 * kJournalBlockBytes);
  if (bytes < kMinJournalBytes)
    return std::unexpected(io::IoError{io::IoError::Kind::kNoSpace, "the disk is full"});
  TRY_ASSIGN(file_, JournalFile::create(p_.files, p_.root, {p_.random, bytes}));
  max_write_bytes_ = bytes / 8;
  const std::lock_guard lock(mutex_);
  usage_.file_bytes = bytes;
  return {};
}

void Journal::on_created(const io::IoStatus& created) {
  if (!created)
    p_.logger.limited(io::Level::kWarn, "log",
                      p_.root + ": cannot create the journal, so each partition syncs its own segment: " +
                          created.error().message);
  std::unique_lock lock(mutex_);
  State creating = State::kCreating;
  const bool is_stopped = !state_.compare_exchange_strong(creating, created ? State::kReady : State::kAbsent);
  for (auto& [lane, done] : std::exchange(when_created_, {}))
    lane->post([callback = std::move(done), is_ready = ready()]() mutable { callback(is_ready); });
  lock.unlock();
  if (is_stopped) (void)p_.files.remove(p_.root + "/" + std::string(kJournalFile));
}

// A producer that waits for each acknowledgement writes again at once. If it just misses a commit, it waits for two syncs.
void Journal::note_commit(size_t count, Duration commit_time) {
  constexpr Duration kSlowCommit = std::chrono::milliseconds(1), kMaxLinger = std::chrono::milliseconds(2);
  const std::lock_guard lock(mutex_);
  usage_.needed_bytes = file_->used_bytes();
  usage_.commit_times.add(commit_time / std::chrono::microseconds(1));
  if (commit_time < kSlowCommit) return;
  if (skipped_lingers_ > 0) return (void)--skipped_lingers_;
  expected_ = queue_.size() + count;
  linger_ = std::min(commit_time / 2, kMaxLinger);
}

bool Journal::take_queue(std::vector<Queued>& into) {
  into.clear();
  std::unique_lock lock(mutex_);
  if (expected_ > 1) {
    const bool came = arrived_.wait_for(lock, linger_, [this] { return queue_.size() >= expected_; });
    constexpr int kMaxDoublings = 4;  // writers that wait for other replicas too do not come in time
    vain_lingers_ = came ? 0 : std::min(vain_lingers_ + 1, kMaxDoublings);
    skipped_lingers_ = (1 << vain_lingers_) - 1;
  }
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
  int64_t all_bytes = 0;
  for (const Queued& each : writes) all_bytes += kJournalEntryOverhead + each.write.length;
  if (!make_space(kJournalEntryOverhead + writes.front().write.length, all_bytes)) {
    for (const Queued& each : writes) each.write.chain->is_broken = true;
    reply(writes, nullptr);
    return writes.size();
  }
  JournalCommitBuilder builder = file_->begin_commit(all_bytes);
  size_t count = 0;
  for (; count < writes.size() && builder.fits(writes[count].write.length); ++count) {
    Queued& each = writes[count];
    each.copied = !each.write.chain->is_broken && copy_into_commit(each.write, builder);
    each.write.chain->is_broken = !each.copied;
  }
  const auto& clock = writes.front().lane->clock();
  const Instant began = clock.now();
  const auto written = io::watch_sync(p_.lost_time, [&] { return file_->commit(builder); });
  if (written) {
    note_commit(count, clock.now() - began);
    ++counts_.commits;
    counts_.entries += static_cast<uint64_t>(std::ranges::count_if(writes.first(count), &Queued::copied));
    counts_.bytes += static_cast<uint64_t>(*written);
  } else {
    fail(written.error());
  }
  reply(writes.first(count), written ? file_->pin() : nullptr);
  return count;
}

// It leaves the rest of a half empty if the writes would otherwise need two commits.
bool Journal::make_space(int64_t first_bytes, int64_t all_bytes) {
  const bool can_switch =
      file_->previous_pin().expired();  // first: after stop(), logs drop their pins without a sync
  if (state_ != State::kReady) return false;
  if (can_switch) file_->release_previous_half();
  if (!can_switch || file_->fits(all_bytes) || file_->used_bytes() == 0) return file_->fits(first_bytes);
  if (const auto switched = file_->switch_halves(); !switched) {
    fail(switched.error());
    return false;
  }
  const std::lock_guard lock(mutex_);
  filling_ = *file_->pin();
  previous_pin_ = file_->previous_pin();
  // One task for each lane, so that its logs become due in the same turn.
  auto waiting = std::exchange(when_full_, {});
  post_by_lane(std::span(waiting), [](auto& each) { each.task(); });
  return true;
}

// Nothing relies on the failed commit. If the disk is broken, the segments' own syncs take the directory offline.
void Journal::fail(const io::IoError& error) {
  stop();
  p_.logger.error("log",
                  p_.root +
                      ": the journal is off until the next start, so each partition syncs its own segment: " +
                      error.message);
}

void Journal::reply(std::span<Queued> writes, const JournalPin& pin) {
  post_by_lane(writes,
               [pin, refused = JournalPin()](Queued& each) { each.write.done(each.copied ? pin : refused); });
}

}  // namespace moldau
