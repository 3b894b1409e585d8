#include "config/reset_duration.h"

#include <algorithm>
#include <string>

#include "base/ascii.h"
#include "config/value.h"

namespace moldau::config {
namespace {

// Removes a number with this unit from the front, if there is one.
double take_duration_part(std::string_view& text, char unit) {
  const size_t end = text.find_first_not_of(unit == 's' ? "+-0123456789." : "+-0123456789");
  if (end == std::string_view::npos || text[end] != unit) return 0;
  const size_t point = std::min(text.find('.'), end);
  const std::optional<int64_t> whole = parse_integer(text.substr(0, point));
  const std::optional<double> fraction = parse_number("0" + std::string(text.substr(point, end - point)));
  if (!whole || !fraction) return 0;
  const double value = static_cast<double>(*whole) + (text.starts_with('-') ? -*fraction : *fraction);
  text.remove_prefix(end + 1);
  return value;
}

}  // namespace

std::optional<Duration> parse_iso_duration(std::string_view text) {
  const auto take = [&text](std::string_view prefix) {
    const bool found = text.starts_with(prefix);
    if (found) text.remove_prefix(prefix.size());
    return found;
  };
  std::string normalized = lower_case(text);
  std::ranges::replace(normalized, ',', '.');
  text = normalized;
  const bool negated = take("-p");
  if (!(negated || take("+p") || take("p")) || text.empty() || text.ends_with('t')) return std::nullopt;
  double seconds = 86'400 * take_duration_part(text, 'd');
  if (take("t")) {
    seconds += 3600 * take_duration_part(text, 'h');
    seconds += 60 * take_duration_part(text, 'm');
    seconds += take_duration_part(text, 's');
  }
  if (negated) seconds = -seconds;
  if (!text.empty() || seconds < 0) return std::nullopt;
  return from_seconds(seconds);
}

std::optional<Duration> parse_reset_duration(std::string_view text) {
  constexpr std::string_view kPrefix = "by_duration:";
  return text.starts_with(kPrefix) ? parse_iso_duration(text.substr(kPrefix.size())) : std::nullopt;
}

}  // namespace moldau::config
