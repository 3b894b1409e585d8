#include "formats/avro/times.h"

#include <absl/time/civil_time.h>
#include <fmt/format.h>

#include "base/time_text.h"

namespace moldau::registry::avro {
namespace {

constexpr int64_t kSecondsPerDay = 86'400;

int64_t ticks_per_second(const Type& type) {
  int64_t ticks = 1;
  for (int digit = 0; digit < type.scale; ++digit) ticks *= 10;
  return ticks;
}

std::string_view format_of(Logical logical) {
  if (logical == Logical::kDate) return "%E4Y-%m-%d";
  if (logical == Logical::kTime) return "%H:%M:%E*S";
  return logical == Logical::kTimestamp ? kRfc3339 : "%E4Y-%m-%dT%H:%M:%E*S";
}

}  // namespace

std::optional<std::string> format_time(const Type& type, int64_t value) {
  if (type.logical == Logical::kNone) return std::nullopt;
  const int64_t ticks = ticks_per_second(type);
  const int64_t fraction = (value % ticks + ticks) % ticks;
  const int64_t seconds =
      type.logical == Logical::kDate ? value * kSecondsPerDay : value / ticks - (value % ticks < 0 ? 1 : 0);
  const absl::CivilSecond at = absl::CivilSecond(1970) + seconds;
  if (at.year() < 0 || at.year() > 9999) return std::nullopt;
  std::string date = fmt::format("{:04}-{:02}-{:02}", at.year(), at.month(), at.day());
  if (type.logical == Logical::kDate) return date;
  const std::string time =
      fmt::format("{:02}:{:02}:{:02}.{:0{}}", at.hour(), at.minute(), at.second(), fraction, type.scale);
  if (type.logical == Logical::kTime)
    return seconds >= 0 && seconds < kSecondsPerDay ? std::optional(time) : std::nullopt;
  return date + 'T' + time + (type.logical == Logical::kTimestamp ? "Z" : "");
}

std::optional<int64_t> parse_time(const Type& type, std::string_view text) {
  if (type.logical == Logical::kNone) return std::nullopt;
  const auto time = parse_time_as(format_of(type.logical), text);
  if (!time || (type.logical == Logical::kTime && *time >= absl::Hours(24))) return std::nullopt;
  const absl::Duration tick =
      type.logical == Logical::kDate ? absl::Hours(24) : absl::Seconds(1) / ticks_per_second(type);
  absl::Duration rest;  // also what an overflow leaves
  const int64_t value = absl::IDivDuration(*time, tick, &rest);
  return rest == absl::ZeroDuration() ? std::optional(value) : std::nullopt;
}

}  // namespace moldau::registry::avro
