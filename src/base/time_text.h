// Reads a point in time.
#pragma once
#include <absl/time/time.h>

#include <optional>
#include <string>
#include <string_view>

namespace moldau {

inline constexpr std::string_view kRfc3339 = "%E4Y-%m-%dT%H:%M:%E*S%Ez";

// The time since 1970. `format` is that of absl::ParseTime(). A text without an offset is in UTC.
inline std::optional<absl::Duration> parse_time_as(std::string_view format, std::string_view text) {
  absl::Time time;
  if (!absl::ParseTime(std::string(format), std::string(text), &time, nullptr) ||
      time == absl::InfiniteFuture() || time == absl::InfinitePast())
    return std::nullopt;
  return time - absl::UnixEpoch();
}

}  // namespace moldau
