#include "log/close_logs.h"

#include <algorithm>
#include <span>
#include <utility>

#include "io/sync_group.h"

namespace moldau {
namespace {

constexpr size_t kClosedTogether =
    4096;  // bounds the memory of the flushes, and the time between two reports

struct ClosingLog {
  std::unique_ptr<Log> log;
  std::unique_ptr<FlushWork> work;
  bool syncs_alone = false;
};

void run_flushes(io::FileSystem& files, const std::string& root, std::span<ClosingLog> logs) {
  size_t needed = 0;
  for (const ClosingLog& each : logs) needed += each.work->syncs();
  io::SyncGroup group(files, root, needed), alone(files);
  for (const FlushWork::Step step : FlushWork::kSteps) {
    const io::IoStatus synced = group.run(logs.size(), [&](size_t index) {
      ClosingLog& each = logs[index];
      if (step == FlushWork::kSteps.front()) each.syncs_alone = !group.covers(each.log->directory());
      each.work->run_step(step, each.syncs_alone ? alone : group);
    });
    if (synced) continue;
    for (const ClosingLog& each : logs) each.work->on_sync_failed(synced.error());
    return;
  }
}

}  // namespace

Status close_logs(io::FileSystem& files, const std::string& root, std::vector<std::unique_ptr<Log>> logs,
                  const std::function<void(size_t)>& on_closed) {
  Status outcome;
  const auto note = [&](Status status) {
    if (outcome) outcome = std::move(status);
  };
  for (size_t first = 0; first < logs.size(); first += kClosedTogether) {
    const size_t count = std::min(kClosedTogether, logs.size() - first);
    std::vector<ClosingLog> closing;
    for (std::unique_ptr<Log>& log : std::span(logs).subspan(first, count)) {
      if (auto work = log->flusher().prepare_close())
        closing.push_back({std::move(log), std::move(*work)});
      else
        note(std::unexpected(std::move(work).error()));
    }
    run_flushes(files, root, closing);
    for (ClosingLog& each : closing) note(each.log->flusher().complete_close(std::move(each.work)));
    on_closed(count);
  }
  return outcome;
}

}  // namespace moldau
