// LogOwner: owns a Log on its lane, and decides when flushes, background tasks and truncations may run. A partition and the
// metadata log each have one.
//
//            acquire()             last task ends               run_detached()
//   kOpen ──────────────► kDraining ────────────► kExclusive ◄──────────────────► kDetached
//    │ ▲                                               │
//    │ └─────────────────── release() ─────────────────┘
//    └── retire(), and no task is left ──► kRetired
//
// Invariants
//   O1  a task runs only in kOpen or kDraining, so none runs from the grant of acquire() until release()
//   O2  one flush runs at a time. It covers all records that were appended before its callers called flush()
//   O3  no flush starts outside kOpen. A flush that is requested meanwhile starts at release()
//   O4  a truncation fails the callers whose flush hasn't started, because other records may take the offsets that they wait for
//   O5  in kDetached the pool holds the log; it is attached again before the operation's callback runs
//   O6  no callback runs after the owner is destroyed, and nothing in the pool refers to the owner
#pragma once
#include <functional>
#include <limits>
#include <list>
#include <memory>
#include <utility>
#include <vector>

#include "base/assert.h"
#include "io/blocking_pool.h"
#include "io/lifetime.h"
#include "log/log.h"
#include "log/owner/damage_watch.h"
#include "log/owner/log_sync.h"

namespace moldau {

class LogOwner {
 public:
  enum class State : uint8_t { kOpen, kDraining, kExclusive, kDetached, kRetired };
  using Done = std::move_only_function<void(Status)>;

  struct Parts {
    io::Lane& lane;
    io::BlockingPool& pool;  // of the log's disk
    io::Logger& logger;
    FileCache& files;  // outlives the owner
    // Runs after every flush or sync that has used the disk, before the callbacks of its callers.
    std::function<void(const Status&)> on_flushed;
  };
  LogOwner(Parts parts, std::unique_ptr<Log> log);

  State state() const { return state_; }
  bool retiring() const { return retiring_; }  // from retire() on
  // Whether new tasks, or acquire(), may start.
  bool available() const { return state_ == State::kOpen && !retiring_; }
  bool attached() const { return log_ != nullptr; }  // false in kDetached and after take()
  Log& log() const {
    ASSERT(log_, "O5");
    return *log_;
  }
  io::BlockingPool& pool() const { return *pool_; }
  void set_pool(io::BlockingPool& pool) { pool_ = &pool; }  // after a move

  // `listener` runs in a task of its own, while available(), after Log::damage() has changed, and once for a log that was opened
  // with damage. The owner itself checks suspected segments and stores the ranges.
  void on_damage(std::function<void()> listener) { damage_watch_.set_listener(std::move(listener)); }

  // ---- flushing

  // Makes all appended records durable. `done` may be empty, and runs at once if nothing is left to do. NOT_LEADER_OR_FOLLOWER: O4,
  // or the owner has retired. A flush that fails without fencing the log is repeated after a second.
  void flush(Done done = {});
  // Like flush(), but only the records become durable, and the recovery point stays. It waits for no flush.
  void sync(Done done = {}) { sync_.sync(std::move(done)); }
  // Without it, the log flushes by itself, and each sync is a flush.
  void set_directory(std::shared_ptr<DirectorySyncs> directory) { sync_.set_directory(std::move(directory)); }
  bool syncs_appends() const { return log().options().flush_messages != std::numeric_limits<int64_t>::max(); }
  void update_options(const LogOptions& options);
  void flush_again();  // after a flush or a sync has failed
  // Flushes after at most this long. The shortest of several delays counts.
  void flush_within(int64_t ms);
  // Makes the log start offset and the cleaned offset durable, but no records. `done` may be empty.
  void write_manifest(Done done = {});

  // ---- tasks

  // Runs `work` in the pool, then `done` on the lane. `work` owns what it uses. In kDraining, only a running task may start another
  // one, as its next step.
  void run(io::Task work, io::Task done);
  // The same for work that returns a value.
  template <class Work, class Callback>
  void call(Work work, Callback done) {
    begin_task();
    pool_->call(lane_, std::move(work), finishing(std::move(done)));
  }
  // The same for a work from Log::prepare_…, which `done` receives after its run().
  template <class Work, class Callback>
  void run_work(std::unique_ptr<Work> work, Callback done) {
    Work* raw = work.get();
    run([raw] { raw->run(); },
        [work = std::move(work), done = std::move(done)]() mutable { done(std::move(work)); });
  }
  // For a task that makes its own calls to the pool.
  void begin_task();
  void end_task();
  // Runs Log::pending_open() in the pool, unless it is running already. Flushes if that has rolled a segment. `done` may be empty.
  void open_files(Done done);

  // ---- exclusive access

  enum class Purpose : uint8_t {
    kTruncation,
    kMove,    // to another directory: the records keep their offsets
    kRepair,  // of damage: the same holds
  };
  // Needs available(). `granted` runs once no task is left, perhaps at once, and also if retire() was called meanwhile. The caller
  // must call release(); before the grant, that cancels the request.
  void acquire(Purpose purpose, io::Task granted);
  // From acquire() until release().
  bool held_for(Purpose purpose) const {
    return state_ != State::kOpen && state_ != State::kRetired && purpose_ == purpose;
  }
  using Operation = std::move_only_function<Status(Log&, WallMs now_ms)>;
  enum class RetryOn : uint8_t { kAnyShortage, kDescriptors };
  // In kExclusive: runs a blocking function of the log in the pool. A truncation that a shortage has interrupted is repeated until it
  // succeeds or the owner retires.
  void run_detached(Operation operation, RetryOn retry, Done done);
  // `first` runs in kOpen, before the tasks of when_open().
  void release(io::Task first = {});
  // Runs the task when nobody has or waits for exclusive access: usually at once. Tasks keep their order.
  void when_open(io::Task task);

  // ---- the end

  // Cancels timed flushes. `ready` runs in a task of its own, in kRetired; it may destroy the owner. A second call replaces
  // the callback.
  void retire(io::Task ready);
  std::unique_ptr<Log> take();  // in kRetired; the log is detached
  // Drops all stored callbacks without running them, for a node that is torn down.
  void drop_callbacks();

 private:
  struct Detached;

  template <class Callback>
  auto finishing(Callback done) {
    return lifetime_.guard([this, done = std::move(done)]<class... Value>(Value&&... value) mutable {
      done(std::forward<Value>(value)...);
      end_task();
    });
  }
  void start_flush();
  void complete_flush(std::unique_ptr<FlushWork> work);
  void attempt(const std::shared_ptr<Detached>& job);
  void on_attempt(const std::shared_ptr<Detached>& job);
  void attach(Detached& job);
  void advance();

  io::Lane& lane_;
  io::BlockingPool* pool_;
  io::Logger& logger_;
  FileCache& files_;
  std::function<void(const Status&)> on_flushed_;
  std::unique_ptr<Log> log_;

  State state_ = State::kOpen;
  Purpose purpose_ = Purpose::kTruncation;
  bool retiring_ = false;
  int tasks_ = 0;
  std::vector<Done> flush_callers_;     // of the next flush; not empty: one is due
  std::vector<Done> flushing_callers_;  // of the one that runs
  std::vector<Done> open_callers_;      // not empty: the log's pending open is running
  io::Timer flush_timer_;
  int64_t flush_timer_ms_ = 0;  // the delay that it was set with
  io::Timer retry_timer_;       // of a detached operation
  io::Task granted_;
  Done detached_done_;
  std::list<io::Task> when_open_;
  io::Task retired_;
  DamageWatch damage_watch_{*this, lane_, logger_};
  LogSync sync_{*this, lane_, on_flushed_};
  io::Lifetime lifetime_;
};

}  // namespace moldau
