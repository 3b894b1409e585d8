// The strings that stand for a Timestamp, a Duration and a path of a FieldMask. Each function returns nothing for an invalid value.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

namespace moldau::registry::proto {

struct Seconds {
  int64_t whole = 0;
  int64_t nanos = 0;
};

std::optional<std::string> format_timestamp(Seconds time);
std::optional<Seconds> parse_timestamp(std::string_view text);
std::optional<std::string> format_duration(Seconds time);
std::optional<Seconds> parse_duration(std::string_view text);
std::optional<std::string> format_mask_path(std::string_view path);
std::optional<std::string> parse_mask_path(std::string_view text);

}  // namespace moldau::registry::proto
