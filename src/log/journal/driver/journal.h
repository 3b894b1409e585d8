// Journal: makes appends to many logs of one log directory durable with one sync (docs/internals/journal.md).
//
// Shared by the lanes. Each hands over its writes once per turn. One task in the pool commits all that have arrived, and posts
// one task per commit back to each lane. A write that the journal cannot take is refused, and its log syncs the segment instead.
#pragma once
#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "base/metrics/histogram.h"
#include "io/blocking_pool.h"
#include "io/logger.h"
#include "io/lost_time_watch.h"
#include "log/journal/driver/journal_file.h"

namespace moldau {

// Consecutive writes of one log. Once the journal has refused one, it refuses the later ones too.
struct JournalChain {
  bool is_broken = false;  // belongs to the journal
  int under_way = 0;       // belongs to the log's lane
};

class Journal : public std::enable_shared_from_this<Journal> {
 public:
  struct Parts {
    io::FileSystem& files;
    io::BlockingPool& pool;  // its own, so that no commit queues behind flushes
    io::Logger& logger;
    size_t lanes = 1;
    std::string root;
    int64_t file_bytes = 0;  // at most; 0: it stays off
    uint64_t random = 0;
    io::LostTimeWatch* lost_time = nullptr;
  };
  struct Write {
    JournalPlace place;
    int64_t length = 0;
    std::shared_ptr<const io::File> segment;  // the batches are read from here
    std::shared_ptr<JournalChain> chain;
    std::move_only_function<void(const JournalPin&)> done;  // on the lane; without a pin, it was refused
  };
  struct Counts {
    std::atomic<uint64_t> commits{0}, entries{0}, bytes{0}, fallbacks{0};
  };

  struct Usage {
    int64_t file_bytes = 0;
    int64_t needed_bytes = 0;  // of the halves that cannot be written again
    metrics::Histogram commit_times;
  };

  explicit Journal(Parts parts);  // touches no file

  void set_allowed(bool allowed) { allowed_ = allowed; }
  // For good. The entries stay as they are, whatever happens to their pins.
  void stop() { state_ = State::kStopped; }
  bool ready() const { return allowed_ && state_ == State::kReady; }
  bool takes(int64_t bytes) const { return ready() && bytes <= max_write_bytes_; }
  JournalToken new_token() { return make_journal_token(p_.random + ++tokens_); }
  const Counts& counts() const { return counts_; }
  Usage usage() const;
  void note_fallback() { ++counts_.fallbacks; }  // a log syncs its own segment for a small write

  // ---- on `lane`

  // Creates the file if there is none. `done` runs on the lane, perhaps at once, with whether the journal is ready.
  void when_created(io::Lane& lane, std::move_only_function<void(bool)> done);
  void add(io::Lane& lane, Write write);  // after takes() was true
  // Posts `task` when the pin's half is full, and the journal needs the pin back.
  void when_full(const JournalPin& pin, io::Lane& lane, io::Task task);

 private:
  enum class State : uint8_t { kAbsent, kCreating, kReady, kStopped };
  struct Queued {
    io::Lane* lane = nullptr;
    Write write;
    bool copied = false;
  };
  struct Listener {
    io::Lane* lane = nullptr;
    io::Task task;
  };
  struct alignas(64) Staged {
    std::vector<Queued> writes;
  };

  void hand_over(io::Lane& lane);
  // In the pool.
  io::IoStatus create_file();
  void on_created(const io::IoStatus& created);
  void note_commit(size_t count, Duration commit_time);
  bool take_queue(std::vector<Queued>& into);
  void commit_queued();
  size_t commit_some(std::span<Queued> writes);
  bool make_space(int64_t first_bytes, int64_t all_bytes);
  void fail(const io::IoError& error);
  static void reply(std::span<Queued> writes, const JournalPin& pin);

  Parts p_;
  std::atomic<State> state_{State::kAbsent};
  std::atomic<bool> allowed_{false};
  std::atomic<uint64_t> tokens_{0};
  std::atomic<int64_t> max_write_bytes_{0};
  Counts counts_;
  std::vector<Staged> staged_;         // each belongs to its lane
  std::unique_ptr<JournalFile> file_;  // belongs to the task in the pool

  mutable std::mutex mutex_;  // for the rest
  std::vector<std::pair<io::Lane*, std::move_only_function<void(bool)>>> when_created_;
  Instant next_creation_ = Instant::min();
  Usage usage_;  // without the previous half
  JournalPin::weak_type previous_pin_;
  std::vector<Queued> queue_;
  bool committing_ = false;
  size_t expected_ = 0;  // the next commit waits for so many writes, at most for `linger_`
  Duration linger_{};
  int vain_lingers_ = 0;  // in a row
  int skipped_lingers_ = 0;
  std::condition_variable arrived_;
  int64_t filling_ = 0;  // the value of the current pin
  std::vector<Listener> when_full_;
};

}  // namespace moldau
