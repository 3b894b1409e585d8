#include "io/posix/posix_logger.h"

#include <fmt/format.h>
#include <unistd.h>

#include "io/posix/posix_sources.h"
#include "io/process/recent_lines.h"

namespace moldau::io {

PosixLogger::PosixLogger(Level least, LogStyle style) : style_(style), output_(STDOUT_FILENO) {
  levels().set(LogLevels::kRoot, least);
}

void PosixLogger::write(Level level, std::string_view component, std::string_view line) {
  const WallMs now = PosixClock().wall_ms();
  std::string text = format_log_line(style_, now, level, component, line);
  // Lower levels show the contents of requests, and audit lines would crowd out the rest.
  if (level >= Level::kInfo && component != "audit") remember_log_line(text);
  const std::lock_guard lock(mutex_);
  if (dropped_ > 0)
    text.insert(0,
                format_log_line(style_, now, Level::kWarn, "server",
                                fmt::format("dropped {} log lines: standard output was blocked", dropped_)));
  dropped_ = output_.write(text) ? 0 : dropped_ + 1;
}

void PosixLogger::write_limited(Level level, std::string_view component, std::string_view line,
                                const std::source_location& site) {
  std::unique_lock lock(mutex_);
  const std::optional<int64_t> dropped = limiter_.admit(site, PosixClock().now());
  lock.unlock();
  if (!dropped) return;
  if (*dropped == 0) return write(level, component, line);
  write(level, component, fmt::format("{} [{} similar lines were dropped]", line, *dropped));
}

}  // namespace moldau::io
