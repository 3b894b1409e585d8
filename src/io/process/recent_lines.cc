#include "io/process/recent_lines.h"

#include <mutex>

namespace moldau::io {
namespace {

struct RecentLines {
  static constexpr size_t kHalfBytes = 128 << 10;
  static RecentLines& of_process() {
    static auto& lines = *new RecentLines;  // threads may log during exit
    return lines;
  }

  std::mutex mutex;
  std::string older, newer;
};

}  // namespace

void remember_log_line(std::string_view line) {
  if (line.size() > RecentLines::kHalfBytes) return;
  RecentLines& lines = RecentLines::of_process();
  const std::scoped_lock lock(lines.mutex);
  if (lines.newer.size() + line.size() > RecentLines::kHalfBytes) {
    lines.older.swap(lines.newer);
    lines.newer.clear();
  }
  lines.newer += line;
}

std::string recent_log_lines() {
  RecentLines& lines = RecentLines::of_process();
  const std::scoped_lock lock(lines.mutex);
  return lines.older + lines.newer;
}

}  // namespace moldau::io
