// TimeScanner: a strict reader of RFC 3339.
#pragma once
#include <absl/strings/ascii.h>
#include <absl/time/civil_time.h>

#include <string_view>

namespace moldau::registry {

inline constexpr int64_t kSecondsPerDay = 86'400;
inline constexpr absl::CivilSecond kEpoch(1970, 1, 1);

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

}  // namespace moldau::registry
