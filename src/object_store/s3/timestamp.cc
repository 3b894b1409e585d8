#include "object_store/s3/timestamp.h"

#include "base/time_text.h"

namespace moldau::s3 {

std::string signing_timestamp(WallMs ms) {
  return absl::FormatTime("%E4Y%m%dT%H%M%SZ", absl::FromUnixMillis(ms), absl::UTCTimeZone());
}

std::optional<WallMs> parse_timestamp(std::string_view text) {
  const auto time = parse_time_as(kRfc3339, text);
  return time ? std::optional(absl::ToInt64Seconds(*time) * 1000) : std::nullopt;
}

}  // namespace moldau::s3
