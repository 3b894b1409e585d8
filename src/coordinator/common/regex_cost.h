// RE2 limits the size of a compiled expression, but can spend seconds on one before that limit applies. A client's expression is
// compiled on a lane, so its cost is estimated from the text first.
#pragma once
#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string_view>

namespace moldau {

// Each Unicode class costs hundreds of ranges, and a chain of optional parts costs the square of its length.
inline bool is_cheap_to_compile(std::string_view regex) {
  constexpr int64_t kMaxUnicodeClasses = 32, kMaxOptionalParts = 4000;
  constexpr int64_t kMaxCopies = 1000;  // RE2's limit for nested repetitions
  int64_t unicode_classes = 0, optional_parts = 0, copies = 1;
  for (size_t at = 0; at < regex.size(); ++at) {
    const std::string_view rest = regex.substr(at);
    if (rest.starts_with("\\p") || rest.starts_with("\\P")) ++unicode_classes;
    if (rest[0] == '?' || rest[0] == '*' || rest[0] == '|' || rest.starts_with("{0")) ++optional_parts;
    if (rest.starts_with("){")) {
      const std::string_view bounds =
          rest.substr(0, std::min(rest.find_first_not_of("0123456789,", 2), rest.size()));
      for (const size_t number_at : {size_t{2}, bounds.find(',') + 1}) {
        int16_t count = 1;
        std::from_chars(bounds.data() + number_at, bounds.data() + bounds.size(), count);
        copies = std::clamp(copies * count, copies, kMaxCopies);
      }
    }
    if (rest[0] == '\\') ++at;
  }
  return unicode_classes <= kMaxUnicodeClasses && optional_parts * copies <= kMaxOptionalParts;
}

}  // namespace moldau
