#include "io/posix/posix_runtime.h"

#include <signal.h>

#include <map>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "base/assert.h"
#include "io/posix/posix_file_system.h"
#include "io/posix/posix_lane.h"
#include "io/posix/posix_logger.h"
#include "io/posix/posix_pool.h"
#include "io/posix/posix_sources.h"
#include "io/posix/posix_transport.h"
#include "io/posix/signal_watch.h"
#include "io/process/cpu.h"
#include "io/stall_watch.h"

namespace moldau::io {
namespace {

class ReactorRuntime final : public PosixRuntime {
 public:
  explicit ReactorRuntime(PosixOptions options)
      : options_(std::move(options)),
        logger_(options_.log_level, options_.log_style),
        pool_("pool", options_.pool_threads),
        transport_(logger_, options_.listen_backlog) {
    ::signal(SIGPIPE, SIG_IGN);
    allowed_cpus();  // as they are before any thread is pinned
    const int lanes = options_.lanes > 0 ? options_.lanes : useful_lanes();
    for (int i = 0; i < lanes; ++i) lanes_.push_back(std::make_unique<PosixLane>(i, clock_));
    for (const auto& lane : lanes_) pointers_.push_back(lane.get());
    control_ = options_.control_lane ? lanes_.emplace_back(std::make_unique<PosixLane>(lanes, clock_)).get()
                                     : lanes_.front().get();
    admin_ = options_.admin_lane ? add_lane() : control_;
    tier_ = options_.tier_lane ? add_lane() : control_;
    if (options_.control_lane) {
      stall_watch_.emplace(
          *control_, *admin_, [this](Task task) { control_->post_now(std::move(task)); }, logger_,
          pointers_.size());
      for (Lane* lane : pointers_) static_cast<PosixLane*>(lane)->join(pointers_, *stall_watch_);
      stall_watch_->set_hang_up([this] {
        for (size_t i = 0; i < pointers_.size(); ++i) lanes_[i]->sockets().shut_down();
      });
    }
    if (options_.on_stop_signal) signals_.emplace(*control_, options_.on_stop_signal);
  }

  ~ReactorRuntime() override {
    finish_pools();
    signals_.reset();
    stall_watch_.reset();
    for (const auto& lane : lanes_) lane->drop_tasks();
  }

  void run() override {
    std::vector<std::thread> threads;
    for (const auto& lane : lanes_)
      if (lane.get() != control_) threads.emplace_back([this, &lane] { run_lane(*lane); });
    run_lane(*control_);  // until stop()
    finish_pools();
    for (const auto& lane : lanes_) lane->finish();
    for (std::thread& thread : threads) thread.join();
    control_->run_thread();  // what the pools and the others have sent meanwhile
    if (pins()) use_every_cpu();
  }

  void stop() override { control_->finish(); }

  void run_until(const std::function<bool()>& done) override {
    ASSERT(lanes_.size() == 1, "nobody would run the others");
    lanes_[0]->run_until(done);
  }

  std::span<Lane* const> lanes() override { return pointers_; }
  Lane& control_lane() override { return *control_; }
  Lane& admin_lane() override { return *admin_; }
  Lane& tier_lane() override { return *tier_; }
  StallWatch* stall_watch() override { return stall_watch_ ? &*stall_watch_ : nullptr; }
  Clock& clock() override { return clock_; }
  Random& random() override { return random_; }
  FileSystem& files() override { return files_; }
  Transport& transport() override { return transport_; }
  BlockingPool& pool() override { return pool_; }
  BlockingPool& metadata_pool() override { return metadata_pool_; }
  BlockingPool& directory_pool(std::string_view log_directory) override {
    return pool_for(log_directory, "disk", options_.pool_threads);
  }
  BlockingPool& sync_pool(std::string_view log_directory) override {
    return pool_for(std::string(log_directory) + "/", "sync", kSyncThreads);
  }
  BlockingPool& tier_pool() override { return tier_pool_; }
  BlockingPool& store_pool() override { return store_pool_; }
  Logger& logger() override { return logger_; }
  OutputQueue& output() override { return logger_.output(); }

 private:
  BlockingPool& pool_for(std::string_view key, const char* kind, int threads) {
    const std::lock_guard lock(pools_mutex_);
    if (const auto known = directory_pools_.find(key); known != directory_pools_.end()) return known->second;
    if (finished_) return pool_;  // which drops the work
    const std::string name = kind + std::to_string(directory_pools_.size());
    return directory_pools_.try_emplace(std::string(key), name, threads).first->second;
  }
  PosixLane* add_lane() {
    return lanes_.emplace_back(std::make_unique<PosixLane>(static_cast<int>(lanes_.size()), clock_)).get();
  }
  bool pins() const { return options_.pin && pointers_.size() == allowed_cpus().size(); }
  // A separate control, admin or tier lane is not pinned, so that it runs on whichever core is free.
  void run_lane(PosixLane& lane) {
    const auto index = static_cast<size_t>(lane.index());
    if (&lane != control_)  // that one keeps the process's name
      name_thread(&lane == admin_ ? "admin" : &lane == tier_ ? "tier" : "lane-" + std::to_string(index));
    if (pins() && index < pointers_.size()) pin_to(allowed_cpus()[index]);
    if (&lane == tier_ && &lane != control_) lengthen_time_slice();
    lane.run_thread();
  }
  void finish_pools() {
    transport_.finish();
    pool_.finish();
    metadata_pool_.finish();
    tier_pool_.finish();
    store_pool_.finish();
    std::unique_lock lock(pools_mutex_);
    finished_ = true;  // the map stays as it is from here on
    lock.unlock();
    for (auto& [directory, pool] : directory_pools_) pool.finish();
  }

  const PosixOptions options_;
  PosixClock clock_;
  PosixRandom random_;
  PosixFileSystem files_;
  PosixLogger logger_;
  std::vector<std::unique_ptr<PosixLane>> lanes_;  // before the pools, which post to them
  std::vector<Lane*> pointers_;                    // the data lanes
  PosixLane* control_ = nullptr;
  PosixLane* admin_ = nullptr;
  PosixLane* tier_ = nullptr;
  std::optional<StallWatch> stall_watch_;
  PosixPool pool_;
  PosixPool metadata_pool_{"metadata", 1};
  PosixPool tier_pool_{"tier", 4, lengthen_time_slice};
  PosixPool store_pool_{"store", 4, lengthen_time_slice};
  std::mutex pools_mutex_;  // guards the next two
  std::map<std::string, PosixPool, std::less<>> directory_pools_;
  bool finished_ = false;
  PosixTransport transport_;
  std::optional<SignalWatch> signals_;
};

}  // namespace

std::unique_ptr<PosixRuntime> make_posix_runtime(PosixOptions options) {
  return std::make_unique<ReactorRuntime>(std::move(options));
}

}  // namespace moldau::io
