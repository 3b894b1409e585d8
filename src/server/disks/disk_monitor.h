// DiskMonitor: checks each directory of a node once a second. It measures the free space, keeps the reserve file at its size, and
// notices a directory that has failed. Owner: the control lane.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/lifetime.h"
#include "io/reserve/reserving_runtime.h"
#include "ports/metrics.h"
#include "server/disks/disk_stalls.h"

namespace moldau::server {

inline constexpr std::string_view kDiskReserveKey = "moldau.disk.reserve.bytes";

class DiskMonitor {
 public:
  struct Events {
    std::function<void(const io::DiskReserve&)> on_checked;
    std::function<void(const std::string& directory, const Error&)> on_failed;
  };

  explicit DiskMonitor(io::ReservingRuntime& runtime) : runtime_(runtime) {}

  // `directories`: those that the node has locked.
  void start(const std::vector<std::string>& directories, const std::string& metadata_directory,
             Events events);
  // Only the stalls are still watched.
  void end_events() {
    events_ = {[](const io::DiskReserve&) {}, [](const std::string&, const Error&) {}};
  }
  void stop() {
    lifetime_.end();
    stalls_.stop();
  }
  DiskStalls& stalls() { return stalls_; }
  void set_reserve(int64_t bytes);
  void set_contents(const std::string& directory, int64_t replicas, int64_t log_bytes);
  void set_kept_bytes(const std::string& directory, int64_t bytes);
  void set_offline(const std::string& directory);

  const io::ReservingFileSystem& files() const { return runtime_.files(); }
  // The directories that work, and whose size is known.
  std::vector<const io::DiskReserve*> online() const;
  // For how long the metadata log has had no space; nullopt: it has.
  std::optional<Duration> metadata_blocked_for() const;
  void add_metrics(metrics::Registry& registry) const;

 private:
  struct Watched {
    std::shared_ptr<io::DiskReserve> reserve;
    io::BlockingPool* pool = nullptr;
    Instant next_probe;
    int64_t replicas = 0, log_bytes = 0, kept_bytes = 0;
    bool is_checking = false, is_suspect = false, is_offline = false, was_full = false;
    std::optional<Instant> metadata_blocked_since = {};
    io::Timer timer = {};

    bool is_online() const { return !is_offline && reserve->space().total_bytes > 0; }
  };

  void check(Watched& disk);
  void on_checked(Watched& disk, const io::IoStatus& status);
  void log_change(Watched& disk);

  io::ReservingRuntime& runtime_;
  DiskStalls stalls_{runtime_};
  Events events_;
  std::vector<Watched> disks_;
  io::Lifetime lifetime_;
};

}  // namespace moldau::server
