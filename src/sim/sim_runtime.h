// SimRuntime: what one incarnation of a simulated node gets from the world. It ends by die(): from then on
// nothing that the incarnation had posted, scheduled or given to its pool runs, and what it still tries does
// nothing.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/runtime.h"
#include "io/stall_watch.h"
#include "sim/prng.h"
#include "sim/sim_file_system.h"
#include "sim/sim_scheduler.h"
#include "sim/sim_trace.h"

namespace moldau::sim {

class SimNetwork;
class SimRuntime;
class SimTransport;

// A node's clocks, which differ from the world's. Monotonic: its own zero and rate. Wall: an offset that may
// jump.
struct NodeClock {
  Duration zero{};
  int64_t drift_ppm = 0;
  WallMs wall_zero_ms = 0;

  Instant local(Instant world) const;
  Instant world(Instant local) const;  // the first instant at which local() isn't earlier than that
};

// How long things take on a node, in virtual time. All are typical values of a distribution with a long tail.
struct NodeSpeed {
  Duration task = std::chrono::microseconds(5);
  Duration blocking = std::chrono::microseconds(400);  // work in the pool
  int hanging_percent = 0;                             // of the works that begin now: they take until
  Instant hanging_until{};
};

// Calls on the files below `directory` do not return before `until`. Such a call takes effect at once, and the lane or the pool's
// thread that made it then stands still.
struct DiskStall {
  std::string directory;
  Instant until{};
  bool pools_only = false;  // the page cache still takes the lanes' appends
};

// What the runtime keeps apart. A real node has all.
struct Isolation {
  bool control_lane = false;
  bool pools = false;
  bool admin_lane = false;  // needs control_lane; for tests that use the admin port
  bool tier_lane = false;   // needs control_lane
};
inline constexpr Isolation kIsolated{true, true};

// A pool has as many threads as it needs, until a stalled disk holds kThreads of them: then all its work waits.
class SimPool final : public io::BlockingPool {
 public:
  explicit SimPool(SimRuntime& runtime) : runtime_(runtime) {}
  void run(io::Lane& back, io::Task work, io::Task done) override;
  void hold_thread(Instant until) { holding_until_ = until; }  // during a task's work

 private:
  static constexpr int kThreads = 2;
  void run_at(Instant due, io::Lane& back, io::Task work, io::Task done);

  SimRuntime& runtime_;
  Instant holding_until_{};
  int held_threads_ = 0;
  Instant held_until_{};
};

class SimLane final : public io::Lane {
 public:
  SimLane(SimRuntime& runtime, int index) : runtime_(runtime), index_(index) {}
  int index() const override { return index_; }
  bool inside() const override;
  void post(io::Task task) override;
  io::Timer at(Instant when, io::Task task) override;
  const io::Clock& clock() const override;

  SimRuntime& runtime() { return runtime_; }
  void pause_until(Instant when) { busy_until_ = std::max(busy_until_, when); }
  bool is_stalled() const { return stalled_on_.has_value(); }
  void stall(const std::string& path, Instant until);  // during a task
  std::deque<io::Task> take_mailbox() { return std::exchange(mailbox_, {}); }

 private:
  friend class SimTimer;
  void schedule();
  void run_next();

  SimRuntime& runtime_;
  const int index_;
  std::deque<io::Task> mailbox_;
  bool scheduled_ = false;
  Instant busy_until_{};
  std::optional<std::string> stalled_on_;
};

struct SimRuntimeParts {  // the world's, and the node's that outlive an incarnation
  SimScheduler& scheduler;
  SimTrace& trace;
  SimNetwork& network;
  Prng& schedule;  // the stream of the scheduler's choices
  SimFileSystem& disk;
  NodeClock& clock;
  NodeSpeed& speed;
  std::function<void(io::Level, std::string_view component, std::string_view line)> on_log;
};

class SimRuntime final : public io::Runtime, io::Clock, io::Random, io::Logger {
 public:
  // `incarnation` is unique in the world; `host` is the node's index on the network.
  SimRuntime(SimRuntimeParts parts, uint64_t seed, uint64_t incarnation, int host, std::string name,
             int lanes, Isolation isolation);
  ~SimRuntime() override;

  std::span<io::Lane* const> lanes() override { return lane_pointers_; }
  io::Lane& control_lane() override { return *lanes_[isolation_.control_lane ? lane_pointers_.size() : 0]; }
  io::Lane& admin_lane() override {
    return isolation_.admin_lane ? *lanes_[lane_pointers_.size() + 1] : control_lane();
  }
  io::Lane& tier_lane() override {
    return isolation_.control_lane && isolation_.tier_lane ? *lanes_.back() : control_lane();
  }
  io::StallWatch* stall_watch() override { return stall_watch_.get(); }
  io::Clock& clock() override { return *this; }
  io::Random& random() override { return *this; }
  io::FileSystem& files() override { return parts_.disk; }
  io::Transport& transport() override;
  io::BlockingPool& pool() override { return pool_; }
  io::BlockingPool& metadata_pool() override { return isolation_.pools ? metadata_pool_ : pool_; }
  io::BlockingPool& directory_pool(std::string_view log_directory) override;
  io::Logger& logger() override { return *this; }

  bool alive() const { return alive_; }
  void die() { alive_ = false; }
  // Destroys what is queued. After die().
  void drop_tasks();
  void pause_until(Instant when);
  void stall_disk(DiskStall stall) { stall_ = std::move(stall); }
  void on_disk_call(const std::string& path);

  uint64_t incarnation() const { return incarnation_; }
  int host() const { return host_; }
  const std::string& name() const { return name_; }
  SimScheduler& scheduler() { return parts_.scheduler; }
  SimNetwork& network() { return parts_.network; }
  void note(int lane, std::string_view kind, std::string_view label = {}, int64_t number = 0,
            uint32_t digest = 0);

 private:
  friend class SimLane;
  friend class SimPool;
  Instant now() const override { return parts_.clock.local(parts_.scheduler.now()); }
  WallMs wall_ms() const override;
  uint64_t next() override { return random_.next(); }
  void write(io::Level level, std::string_view component, std::string_view line) override;

  SimRuntimeParts parts_;
  const uint64_t incarnation_;
  const int host_;
  const std::string name_;
  Prng random_;
  bool alive_ = true;
  const Isolation isolation_;
  DiskStall stall_;
  SimLane* running_ = nullptr;
  SimPool* running_pool_ = nullptr;
  SimPool pool_{*this}, metadata_pool_{*this};
  std::map<std::string, SimPool> directory_pools_;
  std::vector<std::unique_ptr<SimLane>> lanes_;
  std::vector<io::Lane*> lane_pointers_;
  std::unique_ptr<SimTransport> transport_;
  std::unique_ptr<io::StallWatch> stall_watch_;
};

}  // namespace moldau::sim
