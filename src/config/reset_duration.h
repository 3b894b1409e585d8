// The duration in a value of share.auto.offset.reset.
#pragma once
#include <optional>
#include <string_view>

#include "base/time.h"

namespace moldau::config {

// Parses PnDTnHnMn.nS as java.time.Duration does: in any case, and with optional signs. Empty if the text is malformed or the
// duration is negative.
std::optional<Duration> parse_iso_duration(std::string_view text);
// by_duration: and such a duration.
std::optional<Duration> parse_reset_duration(std::string_view text);

}  // namespace moldau::config
