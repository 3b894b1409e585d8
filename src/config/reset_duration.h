// The duration in a value of share.auto.offset.reset.
#pragma once
#include <optional>
#include <string_view>

#include "base/time.h"

namespace moldau::config {

// Parses by_duration:PnDTnHnMn.nS as java.time.Duration does: in any case, and with optional signs. Empty if the text is malformed or
// the duration is negative.
std::optional<Duration> parse_reset_duration(std::string_view text);

}  // namespace moldau::config
