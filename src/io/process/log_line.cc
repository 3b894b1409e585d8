#include "io/process/log_line.h"

#include <fmt/format.h>

#include <cstdlib>
#include <ctime>

#include "base/escape.h"
#include "base/json/json.h"

namespace moldau::io {
namespace {

std::string format_timestamp(WallMs time_ms, char before_time, char before_ms) {
  const auto seconds = static_cast<std::time_t>(time_ms / 1000);
  std::tm local{};
  ::localtime_r(&seconds, &local);
  const long offset_minutes = std::abs(local.tm_gmtoff) / 60;
  return fmt::format("{:04}-{:02}-{:02}{}{:02}:{:02}:{:02}{}{:03}{}{:02}:{:02}", local.tm_year + 1900,
                     local.tm_mon + 1, local.tm_mday, before_time, local.tm_hour, local.tm_min, local.tm_sec,
                     before_ms, time_ms % 1000, local.tm_gmtoff < 0 ? '-' : '+', offset_minutes / 60,
                     offset_minutes % 60);
}

}  // namespace

std::string format_log_line(const LogStyle& style, WallMs time_ms, Level level, std::string_view component,
                            std::string_view message) {
  constexpr std::string_view kNames[] = {"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"};
  const std::string_view name = kNames[static_cast<size_t>(level)];
  const std::string text = escape_controls(message);
  if (style.json)
    return json::serialize(json::Object{{"time", format_timestamp(time_ms, 'T', '.')},
                                        {"level", name},
                                        {"node", json::or_null(style.node_id)},
                                        {"component", component},
                                        {"message", text}}) +
           "\n";
  return fmt::format("[{}] {} {} ({}{})\n", format_timestamp(time_ms, ' ', ','), name, text, component,
                     style.node_id ? fmt::format(", node {}", *style.node_id) : "");
}

}  // namespace moldau::io
