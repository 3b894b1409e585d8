#include "formats/protobuf/special_texts.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "base/time_text.h"

namespace moldau::registry::proto {
namespace {

constexpr int64_t kMaxNanos = 999'999'999, kMaxDurationSeconds = 315'576'000'000;

std::string fraction_text(int64_t nanos) {
  if (nanos == 0) return {};
  std::string text = fmt::format(".{:09}", std::abs(nanos));
  while (text.ends_with("000")) text.resize(text.size() - 3);
  return text;
}

// `whole`: the seconds of `time`. Empty if the rest is finer than a nanosecond.
std::optional<Seconds> split_seconds(absl::Duration time, absl::Duration whole) {
  absl::Duration rest;
  const Seconds split{absl::ToInt64Seconds(whole),
                      absl::IDivDuration(time - whole, absl::Nanoseconds(1), &rest)};
  return rest == absl::ZeroDuration() ? std::optional(split) : std::nullopt;
}

}  // namespace

std::optional<std::string> format_timestamp(Seconds time) {
  const absl::CivilSecond at = absl::CivilSecond(1970) + time.whole;
  if (at.year() < 1 || at.year() > 9999 || time.nanos < 0 || time.nanos > kMaxNanos) return std::nullopt;
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}{}Z", at.year(), at.month(), at.day(), at.hour(),
                     at.minute(), at.second(), fraction_text(time.nanos));
}

std::optional<Seconds> parse_timestamp(std::string_view text) {
  const auto since = parse_time_as(kRfc3339, text);
  const auto time = since ? split_seconds(*since, absl::Floor(*since, absl::Seconds(1))) : std::nullopt;
  return time && format_timestamp(*time) ? time : std::nullopt;
}

std::optional<std::string> format_duration(Seconds time) {
  const bool is_negative = time.whole < 0 || time.nanos < 0;
  if (time.whole < -kMaxDurationSeconds || time.whole > kMaxDurationSeconds ||
      std::abs(time.nanos) > kMaxNanos || (is_negative && (time.whole > 0 || time.nanos > 0)))
    return std::nullopt;
  return fmt::format("{}{}{}s", is_negative ? "-" : "", std::abs(time.whole), fraction_text(time.nanos));
}

std::optional<Seconds> parse_duration(std::string_view text) {
  absl::Duration length;
  if (!text.ends_with('s') || text.find_first_not_of("-.0123456789") != text.size() - 1 ||
      !absl::ParseDuration(std::string(text), &length))
    return std::nullopt;
  const auto time = split_seconds(length, absl::Trunc(length, absl::Seconds(1)));
  return time && format_duration(*time) ? time : std::nullopt;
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
