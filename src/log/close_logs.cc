#include "log/close_logs.h"

#include <algorithm>
#include <span>
#include <utility>

#include "io/grouped_work.h"

namespace moldau {
namespace {

constexpr size_t kClosedTogether =
    4096;  // bounds the memory of the flushes, and the time between two reports

struct ClosingLog {
  std::unique_ptr<Log> log;
  std::unique_ptr<FlushWork> work;
};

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
    std::vector<io::GroupedWork*> works;
    works.reserve(closing.size());
    for (const ClosingLog& each : closing) works.push_back(each.work.get());
    io::run_together(files, root, works, io::Sharing::kIfCheaper);
    for (ClosingLog& each : closing) note(each.log->flusher().complete_close(std::move(each.work)));
    on_closed(count);
  }
  return outcome;
}

}  // namespace moldau
