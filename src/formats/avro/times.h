// Avro's dates, times and timestamps as RFC 3339 text.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "formats/avro/schema.h"

namespace moldau::registry::avro {

// Nothing for a plain number, for a year outside 0 to 9999, and for a time outside the day.
std::optional<std::string> format_time(const Type& type, int64_t value);
// Nothing if the type cannot hold the time exactly.
std::optional<int64_t> parse_time(const Type& type, std::string_view text);

}  // namespace moldau::registry::avro
