// Abseil's functions for the case of ASCII letters, for std::string_view. Debian's Abseil has a string_view of its own.
#pragma once
#include <absl/strings/ascii.h>
#include <absl/strings/match.h>

#include <string>
#include <string_view>

namespace moldau {

inline std::string lower_case(std::string_view text) {
  return absl::AsciiStrToLower(absl::string_view(text.data(), text.size()));
}

inline std::string upper_case(std::string_view text) {
  return absl::AsciiStrToUpper(absl::string_view(text.data(), text.size()));
}

inline bool equal_ignoring_case(std::string_view a, std::string_view b) {
  return absl::EqualsIgnoreCase({a.data(), a.size()}, {b.data(), b.size()});
}

}  // namespace moldau
