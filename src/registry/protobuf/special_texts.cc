#include "registry/protobuf/special_texts.h"

#include <fmt/format.h>

#include "registry/codec/json_numbers.h"
#include "registry/codec/time_scanner.h"

namespace moldau::registry::proto {
namespace {

constexpr int kNanoDigits = 9;
constexpr int64_t kMaxNanos = 999'999'999, kMaxDurationSeconds = 315'576'000'000;

std::string fraction_text(int64_t nanos) {
  if (nanos == 0) return {};
  std::string text = fmt::format(".{:09}", std::abs(nanos));
  while (text.ends_with("000")) text.resize(text.size() - 3);
  return text;
}

}  // namespace

std::optional<std::string> format_timestamp(Seconds time) {
  const absl::CivilSecond at = kEpoch + time.whole;
  if (at.year() < 1 || at.year() > 9999 || time.nanos < 0 || time.nanos > kMaxNanos) return std::nullopt;
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}{}Z", at.year(), at.month(), at.day(), at.hour(),
                     at.minute(), at.second(), fraction_text(time.nanos));
}

std::optional<Seconds> parse_timestamp(std::string_view text) {
  TimeScanner in(text);
  Seconds time{in.days() * kSecondsPerDay};
  in.expect('T');
  time.whole += in.seconds_of_day();
  time.nanos = in.fraction(kNanoDigits);
  time.whole -= in.zone_offset();
  return in.complete() && format_timestamp(time) ? std::optional(time) : std::nullopt;
}

std::optional<std::string> format_duration(Seconds time) {
  const bool is_negative = time.whole < 0 || time.nanos < 0;
  if (time.whole < -kMaxDurationSeconds || time.whole > kMaxDurationSeconds ||
      std::abs(time.nanos) > kMaxNanos || (is_negative && (time.whole > 0 || time.nanos > 0)))
    return std::nullopt;
  return fmt::format("{}{}{}s", is_negative ? "-" : "", std::abs(time.whole), fraction_text(time.nanos));
}

std::optional<Seconds> parse_duration(std::string_view text) {
  const std::string digits(text.substr(0, text.find_first_of(".s")));
  const auto whole = number_from_text<int64_t>(digits);
  TimeScanner in(text.substr(digits.size()));
  const Seconds time{whole.value_or(0), in.fraction(kNanoDigits) * (text.starts_with('-') ? -1 : 1)};
  in.expect('s');
  return whole && in.complete() && format_duration(time) ? std::optional(time) : std::nullopt;
}

std::optional<std::string> format_mask_path(std::string_view path) {
  std::string text;
  for (size_t i = 0; i < path.size(); ++i)
    if (path[i] != '_') text += i > 0 && path[i - 1] == '_' ? absl::ascii_toupper(path[i]) : path[i];
  return parse_mask_path(text) == path ? std::optional(text) : std::nullopt;
}

std::optional<std::string> parse_mask_path(std::string_view text) {
  std::string path;
  for (const char c : text) {
    if (!absl::ascii_isgraph(c) || c == '_' || c == ',') return std::nullopt;
    if (absl::ascii_isupper(c)) path += '_';
    path += absl::ascii_tolower(c);
  }
  return path.empty() ? std::nullopt : std::optional(path);
}

}  // namespace moldau::registry::proto
