#include "registry/avro/times.h"
#include "registry/codec/time_scanner.h"

#include <absl/strings/ascii.h>
#include <absl/time/civil_time.h>
#include <fmt/format.h>

namespace moldau::registry::avro {
namespace {

int64_t ticks_per_second(const Type& type) {
  int64_t ticks = 1;
  for (int digit = 0; digit < type.scale; ++digit) ticks *= 10;
  return ticks;
}

__int128 scan_time(const Type& type, TimeScanner& in) {
  if (type.logical == Logical::kDate) return in.days();
  __int128 seconds = 0;
  if (type.logical != Logical::kTime) {
    seconds = in.days() * kSecondsPerDay;
    in.expect('T');
  }
  seconds += in.seconds_of_day();
  const int64_t fraction = in.fraction(type.scale);
  if (type.logical == Logical::kTimestamp) seconds -= in.zone_offset();
  return seconds * ticks_per_second(type) + fraction;
}

}  // namespace

std::optional<std::string> format_time(const Type& type, int64_t value) {
  if (type.logical == Logical::kNone) return std::nullopt;
  const int64_t ticks = ticks_per_second(type);
  const int64_t fraction = (value % ticks + ticks) % ticks;
  const int64_t seconds =
      type.logical == Logical::kDate ? value * kSecondsPerDay : value / ticks - (value % ticks < 0 ? 1 : 0);
  const absl::CivilSecond at = kEpoch + seconds;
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
  TimeScanner in(text);
  const __int128 value = scan_time(type, in);
  if (!in.complete() || value < INT64_MIN || value > INT64_MAX) return std::nullopt;
  return static_cast<int64_t>(value);
}

}  // namespace moldau::registry::avro
