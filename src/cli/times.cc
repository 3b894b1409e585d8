#include "cli/times.h"

#include <fmt/format.h>

#include <charconv>

#include "base/time_text.h"
#include "config/reset_duration.h"

namespace moldau::cli {

std::optional<WallMs> parse_time(std::string_view text) {
  WallMs ms = 0;
  const auto number = std::from_chars(text.data(), text.data() + text.size(), ms);
  if (number.ec == std::errc() && number.ptr == text.data() + text.size() && ms >= 0) return ms;
  for (const std::string_view between : {"T", " "})
    for (const std::string_view clock : {"%H:%M:%E*S%Ez", "%H:%M:%E*S", "%H:%M%Ez", "%H:%M"})
      if (const auto time = parse_time_as(fmt::format("%E4Y-%m-%d{}{}", between, clock), text))
        return absl::ToInt64Milliseconds(*time);
  const auto day = parse_time_as("%E4Y-%m-%d", text);
  return day ? std::optional(absl::ToInt64Milliseconds(*day)) : std::nullopt;
}

std::optional<int64_t> parse_duration_ms(std::string_view text) {
  const auto duration = config::parse_iso_duration(text);
  return duration ? std::optional(to_ms(*duration)) : std::nullopt;
}

std::optional<int64_t> parse_short_duration_ms(std::string_view text) {
  constexpr std::pair<std::string_view, int64_t> kUnits[] = {
      {"w", 604'800'000}, {"d", 86'400'000}, {"h", 3'600'000}, {"m", 60'000}, {"s", 1000}, {"ms", 1}};
  if (text.empty()) return std::nullopt;
  int64_t total = 0;  // 32-bit counts cannot overflow it
  for (const auto& [unit, ms] : kUnits) {
    uint32_t count = 0;
    const auto number = std::from_chars(text.data(), text.data() + text.size(), count);
    const std::string_view rest = text.substr(static_cast<size_t>(number.ptr - text.data()));
    if (number.ec != std::errc() || rest.substr(0, rest.find_first_of("0123456789")) != unit) continue;
    total += count * ms;
    text = rest.substr(unit.size());
  }
  return text.empty() ? std::optional(total) : std::nullopt;
}

std::string duration_text(int64_t ms) {
  const int64_t s = ms / 1000, h = s / 3600;
  if (s < 60) return fmt::format("{}.{}s", s, ms % 1000 / 100);
  if (s < 3600) return fmt::format("{}m {}s", s / 60, s % 60);
  if (h < 48) return fmt::format("{}h {}m", h, s % 3600 / 60);
  return fmt::format("{}d {}h", h / 24, h % 24);
}

std::string time_text(WallMs time) {
  if (time < 0) return "-";
  constexpr WallMs kYear10000 = 253'402'300'800'000;
  if (time >= kYear10000) return fmt::format("@{}", time);
  using namespace std::chrono;
  const sys_time<milliseconds> at{milliseconds(time)};
  const auto day = floor<days>(at);
  const year_month_day date(day);
  const hh_mm_ss clock(at - day);
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                     clock.hours().count(), clock.minutes().count(), clock.seconds().count(),
                     clock.subseconds().count());
}

}  // namespace moldau::cli
