#include "admin/process_metrics.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <string>

#include "io/stall_watch.h"

namespace moldau::metrics {
namespace {

constexpr int64_t kKibibyte = 1024;
constexpr double kTicksPerSecond = 100;  // USER_HZ, whatever the kernel's own rate

// Files of /proc have no size: read until they end.
std::string contents(io::FileSystem& files, const std::string& path) {
  std::string out;
  const auto file = files.open(path, io::OpenMode::kRead);
  std::array<uint8_t, 4096> part;
  while (file) {
    const auto count = (*file)->read_at(static_cast<int64_t>(out.size()), part);
    if (!count || *count == 0) break;
    out += as_text(Bytes(part).first(*count));
  }
  return out;
}

// The number that follows `name`, or the n-th one of a text.
std::optional<int64_t> number_at(std::string_view text, size_t at) {
  at = text.find_first_not_of(" \t", at);
  int64_t value = 0;
  if (at == text.npos ||
      std::from_chars(text.data() + at, text.data() + text.size(), value).ec != std::errc())
    return std::nullopt;
  return value;
}
std::optional<int64_t> number_after(std::string_view text, std::string_view name) {
  const size_t at = text.find(name);
  return at == text.npos ? std::nullopt : number_at(text, at + name.size());
}
std::optional<int64_t> nth_number(std::string_view text, size_t n) {
  size_t at = text.find_first_not_of(' ');
  for (; n > 0 && at != text.npos; --n) at = text.find_first_not_of(' ', text.find(' ', at));
  return at == text.npos ? std::nullopt : number_at(text, at);
}

// Leaves out what the system does not report. Returns the CPU time.
std::optional<double> write_process(PrometheusText& out, io::FileSystem& files) {
  const auto gauge = [&out](std::string_view name, std::string_view help, std::optional<int64_t> value,
                            int64_t unit = 1) {
    if (value) out.gauge(name, help, *value * unit);
  };
  std::optional<double> cpu_seconds;
  const std::string stat = contents(files, "/proc/self/stat");
  if (const size_t behind_name = stat.rfind(')'); behind_name != stat.npos) {
    // From the state on: 11 and 12 are the times in user and kernel mode, 17 the threads.
    const std::string_view rest = std::string_view(stat).substr(behind_name + 2);
    const auto user = nth_number(rest, 11), kernel = nth_number(rest, 12);
    if (user && kernel) cpu_seconds = static_cast<double>(*user + *kernel) / kTicksPerSecond;
    gauge("process_threads", "threads", nth_number(rest, 17));
  }
  if (cpu_seconds) out.counter("process_cpu_seconds_total", "CPU time used", *cpu_seconds);
  const std::string memory = contents(files, "/proc/self/status");
  gauge("process_resident_memory_bytes", "memory in use", number_after(memory, "\nVmRSS:"), kKibibyte);
  gauge("process_virtual_memory_bytes", "address space in use", number_after(memory, "\nVmSize:"), kKibibyte);
  if (const auto entries = files.list("/proc/self/fd"))
    out.gauge("process_open_fds", "open descriptors", entries->size());
  gauge("process_max_fds", "limit of open descriptors",
        number_after(contents(files, "/proc/self/limits"), "Max open files"));
  const std::string io = contents(files, "/proc/self/io");
  gauge("kafka_server_kafkaserver_linux_disk_read_bytes", "bytes read from disks",
        number_after(io, "read_bytes:"));
  gauge("kafka_server_kafkaserver_linux_disk_write_bytes", "bytes written to disks",
        number_after(io, "\nwrite_bytes:"));
  return cpu_seconds;
}

struct CpuReading {
  Instant at;
  double seconds = 0;
};

void write_idle(PrometheusText& out, CpuReading before, CpuReading now, size_t lanes) {
  const double available =
      std::chrono::duration<double>(now.at - before.at).count() * static_cast<double>(lanes);
  if (available <= 0) return;
  const double idle = std::clamp(1 - (now.seconds - before.seconds) / available, 0.0, 1.0);
  constexpr std::string_view kHelp = "0 to 1: how idle the lanes were since the last scrape";
  out.gauge("kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent", kHelp, idle);
  out.gauge("kafka_network_socketserver_networkprocessoravgidle_percent", kHelp, idle);
}

void write_node(PrometheusText& out, BrokerId id, const NodeInfo& node) {
  out.family("moldau_build_info", "gauge", "the release");
  out.sample().label("version", node.version).value(int64_t{1});
  out.family("moldau_node_info", "gauge", "the node");
  out.sample().label("node_id", int64_t{id.value}).label("cluster_id", node.cluster_id).value(int64_t{1});
  out.gauge("moldau_ready", "1 while clients are served", int64_t{node.running});
}

void write_hops(PrometheusText& out, io::Runtime& runtime) {
  int64_t hops = 0;
  for (const io::Lane* lane : runtime.all_lanes()) hops += lane->hops();
  out.family("moldau_lane_hops_total", "counter", "tasks that lanes received from other lanes and threads");
  out.sample().value(hops);
}

Writer sample_stalls(const io::StallWatch& watch) {
  PrometheusText out(0);
  out.family("moldau_lane_stalled", "gauge", "1 while the lane is blocked by a disk");
  for (size_t lane = 0; lane < watch.lanes(); ++lane)
    out.sample().label("lane", static_cast<int64_t>(lane)).value(int64_t{watch.is_stalled(lane)});
  out.family("moldau_lane_stalls_total", "counter",
             "times that a disk blocked the lane for a second or more");
  for (size_t lane = 0; lane < watch.lanes(); ++lane)
    out.sample().label("lane", static_cast<int64_t>(lane)).value(watch.stalls(lane));
  return [text = out.take()](PrometheusText& page) { page.append(text); };
}

}  // namespace

void add_process_metrics(Registry& registry, std::function<NodeInfo()> node) {
  io::Runtime& runtime = registry.runtime();
  const double start_time_s = static_cast<double>(runtime.clock().wall_ms()) / 1000;
  const auto last = std::make_shared<CpuReading>(CpuReading{runtime.clock().now()});
  registry.add([=, &runtime, node = std::move(node)](const Scrape& scrape) {
    return [=, &runtime, &scrape, info = node()](PrometheusText& out) {
      if (const auto cpu_seconds = write_process(out, runtime.files());
          cpu_seconds && !scrape.has_stalled_lane) {
        const CpuReading now{runtime.clock().now(), *cpu_seconds};
        write_idle(out, std::exchange(*last, now), now, runtime.lanes().size());
      }
      out.gauge("process_start_time_seconds", "start time, in seconds since 1970", start_time_s);
      write_node(out, scrape.node_id, info);
    };
  });
  registry.add(
      [&runtime](const Scrape&) { return [&runtime](PrometheusText& out) { write_hops(out, runtime); }; });
  if (const io::StallWatch* watch = runtime.stall_watch())
    registry.add([watch](const Scrape&) { return sample_stalls(*watch); });
}

}  // namespace moldau::metrics
