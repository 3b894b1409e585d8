#include "registry/avro/times.h"

#include <absl/strings/ascii.h>
#include <absl/time/civil_time.h>
#include <fmt/format.h>

namespace moldau::registry::avro {
namespace {

constexpr int64_t kSecondsPerDay = 86'400;
constexpr absl::CivilSecond kEpoch(1970, 1, 1);

int64_t ticks_per_second(const Type& type) {
  int64_t ticks = 1;
  for (int digit = 0; digit < type.scale; ++digit) ticks *= 10;
  return ticks;
}

// Reads the parts of a time in order. After a mistake it returns arbitrary numbers, and complete() is false.
class TimeScanner {
 public:
  explicit TimeScanner(std::string_view text) : rest_(text) {}

  bool complete() const { return ok_ && rest_.empty(); }
  void expect(char c) { ok_ = skip(c) && ok_; }

  int64_t days() {
    const int year = number(4, 9999);
    expect('-');
    const int month = number(2, 12);
    expect('-');
    const absl::CivilDay date(year, month, number(2, 31));
    ok_ = ok_ && date.month() == month;  // February 30 becomes a day in March
    return date - absl::CivilDay(kEpoch);
  }

  int64_t seconds_of_day() {
    const int64_t seconds = hours_and_minutes();
    expect(':');
    return seconds + number(2, 59);
  }

  int64_t fraction(int digits) {
    if (!skip('.')) return 0;
    int64_t ticks = number(1, 9);
    for (int digit = 1; digit < digits; ++digit) ticks = ticks * 10 + (at_digit() ? number(1, 9) : 0);
    while (skip('0')) {
    }
    return ticks;
  }

  int64_t zone_offset() {
    if (skip('Z')) return 0;
    if (skip('-')) return -hours_and_minutes();
    expect('+');
    return hours_and_minutes();
  }

 private:
  bool at_digit() const { return !rest_.empty() && absl::ascii_isdigit(rest_[0]); }

  bool skip(char c) {
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  int number(int digits, int max) {
    int value = 0;
    for (; digits > 0 && at_digit(); --digits) {
      value = value * 10 + (rest_[0] - '0');
      rest_.remove_prefix(1);
    }
    ok_ = ok_ && digits == 0 && value <= max;
    return value;
  }

  int64_t hours_and_minutes() {
    const int64_t hours = number(2, 23);
    expect(':');
    return (hours * 60 + number(2, 59)) * 60;
  }

  std::string_view rest_;
  bool ok_ = true;
};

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
