#include "server/disks/disk_monitor.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/metrics/size_text.h"
#include "log/log.h"
#include "log/state/checkpoint_files.h"
#include "server/disks/start_probe.h"

namespace moldau::server {
namespace {

constexpr Duration kDiskCheckInterval = std::chrono::seconds(1);
constexpr Duration kDiskProbeInterval = std::chrono::seconds(60);

struct DiskGauges {
  std::string directory;
  int64_t total = 0, free = 0, reserve = 0, kept = 0;
};

void write_disk_gauges(metrics::PrometheusText& out, const std::vector<DiskGauges>& disks) {
  const auto write = [&](std::string_view name, std::string_view help, int64_t DiskGauges::*field) {
    out.family(name, "gauge", help);
    for (const DiskGauges& disk : disks) out.sample().label("directory", disk.directory).value(disk.*field);
  };
  write("moldau_disk_total_bytes", "size of the directory's file system", &DiskGauges::total);
  write("moldau_disk_free_bytes", "free space of the directory's file system", &DiskGauges::free);
  write("moldau_disk_reserve_bytes", "free space below which producers are refused", &DiskGauges::reserve);
  write("moldau_disk_deleted_topics_bytes", "logs of deleted topics, which go before a producer is refused",
        &DiskGauges::kept);
}

io::IoStatus check_directory(io::FileSystem& files, io::DiskReserve& reserve, int64_t replicas, int64_t bytes,
                             bool probes) {
  // An unmounted disk leaves an empty directory that works.
  TRY(files.status(reserve.directory() + "/" + std::string(kMetaPropertiesFile)));
  TRY(reserve.measure());
  if (probes) TRY(reserve.probe());
  int64_t wanted = io::reserve_file_bytes(reserve.reserve_bytes(), replicas, bytes);
  // It shrinks only with a probe, because a start does not know its logs yet.
  if (const auto file = files.status(reserve.directory() + "/" + std::string(io::kReserveFile));
      file && wanted > 0 && !probes)
    wanted = std::max(wanted, file->size);
  return reserve.resize_file(wanted);
}

}  // namespace

void DiskMonitor::start(const std::vector<std::string>& directories, const std::string& metadata_directory,
                        Events events) {
  events_ = std::move(events);
  for (const auto& reserve : files().reserves()) {
    const std::string& path = reserve->directory();
    const bool has_logs = std::ranges::find(directories, path) != directories.end();
    if (has_logs || path == metadata_directory)
      disks_.push_back({reserve, &probe_pool(runtime_, path), runtime_.clock().now() + kDiskProbeInterval});
  }
  // The first probes of a stall must have failed before its verdict.
  stalls_.add_listener(lifetime_.guard([this, had_stall = false]() mutable {
    if (std::exchange(had_stall, stalls_.longest() > Duration(0)) || !had_stall) return;
    for (Watched& disk : disks_)
      if (!disk.is_checking) check(disk);
  }));
  stalls_.start();
  for (Watched& disk : disks_) check(disk);
}

void DiskMonitor::set_reserve(int64_t bytes) {
  for (const auto& reserve : files().reserves()) reserve->configure(bytes);
}

void DiskMonitor::set_contents(const std::string& directory, int64_t replicas, int64_t log_bytes) {
  for (Watched& disk : disks_) {
    if (disk.reserve->directory() != directory) continue;
    disk.replicas = replicas;
    disk.log_bytes = log_bytes;
  }
}

void DiskMonitor::set_kept_bytes(const std::string& directory, int64_t bytes) {
  for (Watched& disk : disks_)
    if (disk.reserve->directory() == directory) disk.kept_bytes = bytes;
}

void DiskMonitor::set_offline(const std::string& directory) {
  stalls_.ignore(directory);
  for (Watched& disk : disks_) disk.is_offline |= disk.reserve->directory() == directory;
}

std::vector<const io::DiskReserve*> DiskMonitor::online() const {
  std::vector<const io::DiskReserve*> out;
  for (const Watched& disk : disks_)
    if (disk.is_online()) out.push_back(disk.reserve.get());
  return out;
}

std::optional<Duration> DiskMonitor::metadata_blocked_for() const {
  for (const Watched& disk : disks_)
    if (disk.metadata_blocked_since) return runtime_.clock().now() - *disk.metadata_blocked_since;
  return std::nullopt;
}

void DiskMonitor::check(Watched& disk) {
  if (disk.is_offline) return;
  const Instant now = runtime_.clock().now();
  // A probe tells a hung disk from a large flush, and shows which other directories are on it.
  const bool probes = disk.is_suspect || stalls_.longest() > Duration(0) || now >= disk.next_probe;
  if (probes) disk.next_probe = now + kDiskProbeInterval;
  disk.timer.cancel();
  disk.is_checking = true;
  stalls_.set_checking(*disk.reserve, true);
  disk.pool->call(
      runtime_.control_lane(),
      [&files = runtime_.files(), reserve = disk.reserve, replicas = disk.replicas, bytes = disk.log_bytes,
       probes]() -> io::IoStatus { return check_directory(files, *reserve, replicas, bytes, probes); },
      lifetime_.guard([this, &disk](const io::IoStatus& status) { on_checked(disk, status); }));
}

void DiskMonitor::on_checked(Watched& disk, const io::IoStatus& status) {
  disk.is_checking = false;
  stalls_.set_checking(*disk.reserve, false);
  if (disk.is_offline) return;
  const std::string& directory = disk.reserve->directory();
  const bool failed = !status && shortage_of(status.error()) == Shortage::kNone;
  // No record depends on a check, so a single error proves too little.
  if (std::exchange(disk.is_suspect, failed) && failed) {
    disk.is_offline = true;
    return events_.on_failed(
        directory, {ErrorCode::kKafkaStorageError, directory + " has failed: " + status.error().message});
  }
  disk.timer =
      runtime_.control_lane().after(kDiskCheckInterval, lifetime_.guard([this, &disk] { check(disk); }));
  if (!disk.reserve->blocks_metadata())
    disk.metadata_blocked_since.reset();
  else if (!disk.metadata_blocked_since)
    disk.metadata_blocked_since = runtime_.clock().now();
  log_change(disk);
  events_.on_checked(*disk.reserve);
}

void DiskMonitor::log_change(Watched& disk) {
  const io::DiskReserve& reserve = *disk.reserve;
  const bool full = reserve.is_full();
  if (std::exchange(disk.was_full, full) == full) return;
  const std::string free = size_text(reserve.space().usable_bytes);
  if (!full)
    return runtime_.logger().info(
        "log", fmt::format("the disk of {} has space again: {} is free", reserve.directory(), free));
  runtime_.logger().warn(
      "log",
      fmt::format("the disk of {} is full: {} is free, less than the reserve of {} ({}). Its partitions "
                  "refuse producers until space is freed, for example with `moldau topic trim`",
                  reserve.directory(), free, size_text(reserve.reserve_bytes()), kDiskReserveKey));
}

void DiskMonitor::add_metrics(metrics::Registry& registry) const {
  registry.add([this](const metrics::Scrape&) {
    std::vector<DiskGauges> disks;
    disks.reserve(disks_.size());
    for (const Watched& disk : disks_)
      if (disk.is_online())
        disks.push_back({disk.reserve->directory(), disk.reserve->space().total_bytes,
                         disk.reserve->space().usable_bytes, disk.reserve->reserve_bytes(), disk.kept_bytes});
    return [disks = std::move(disks)](metrics::PrometheusText& out) { write_disk_gauges(out, disks); };
  });
}

}  // namespace moldau::server
