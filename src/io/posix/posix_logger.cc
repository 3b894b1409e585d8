#include "io/posix/posix_logger.h"

#include <fmt/format.h>
#include <unistd.h>

#include <ctime>

#include "base/escape.h"
#include "io/posix/posix_sources.h"

namespace moldau::io {
namespace {

std::string format_line(Level level, std::string_view component, std::string_view line) {
  constexpr std::string_view kNames[] = {"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"};
  const WallMs ms = PosixClock().wall_ms();
  const auto seconds = static_cast<std::time_t>(ms / 1000);
  std::tm local{};
  ::localtime_r(&seconds, &local);
  char time[32] = "";
  std::strftime(time, sizeof time, "%Y-%m-%d %H:%M:%S", &local);
  return fmt::format("[{},{:03}] {} {} ({})\n", time, ms % 1000, kNames[static_cast<size_t>(level)],
                     escape_controls(line), component);
}

}  // namespace

PosixLogger::PosixLogger(Level least) : output_(STDOUT_FILENO) {
  levels().set(LogLevels::kRoot, least);
}

void PosixLogger::write(Level level, std::string_view component, std::string_view line) {
  std::string text = format_line(level, component, line);
  const std::lock_guard lock(mutex_);
  if (dropped_ > 0)
    text.insert(
        0, format_line(Level::kWarn, "server",
                       fmt::format("dropped {} log lines: standard output was not being read", dropped_)));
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
