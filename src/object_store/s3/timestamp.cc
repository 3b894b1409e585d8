#include "object_store/s3/timestamp.h"

#include <absl/time/civil_time.h>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace moldau::s3 {
namespace {

constexpr absl::CivilSecond kUnixEpoch(1970, 1, 1, 0, 0, 0);

// A 0 in the pattern stands for any digit.
bool has_shape(std::string_view text, std::string_view pattern) {
  return std::ranges::equal(text, pattern,
                            [](char c, char p) { return p == '0' ? c >= '0' && c <= '9' : c == p; });
}

int64_t number_at(std::string_view text, size_t position) {
  int64_t number = 0;
  std::from_chars(text.data() + position, text.data() + text.size(), number);
  return number;
}

}  // namespace

std::string signing_timestamp(WallMs ms) {
  const absl::CivilSecond time = kUnixEpoch + ms / 1000;
  return fmt::format("{:04}{:02}{:02}T{:02}{:02}{:02}Z", time.year(), time.month(), time.day(), time.hour(),
                     time.minute(), time.second());
}

std::optional<WallMs> parse_timestamp(std::string_view text) {
  constexpr std::string_view kPattern = "0000-00-00T00:00:00";
  const std::string_view local = text.substr(0, kPattern.size());
  const size_t sign = text.find_first_not_of(".0123456789", kPattern.size());
  if (!has_shape(local, kPattern) || sign == std::string_view::npos) return std::nullopt;
  absl::CivilSecond time(number_at(local, 0), number_at(local, 5), number_at(local, 8), number_at(local, 11),
                         number_at(local, 14), number_at(local, 17));
  const std::string_view zone = text.substr(sign);
  if (has_shape(zone, "+00:00") || has_shape(zone, "-00:00"))
    time += (number_at(zone, 1) * 60 + number_at(zone, 4)) * (zone[0] == '+' ? -60 : 60);
  else if (zone != "Z")
    return std::nullopt;
  return (time - kUnixEpoch) * 1000;
}

}  // namespace moldau::s3
