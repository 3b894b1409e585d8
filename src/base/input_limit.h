// The bound on a file or a line that a command holds in memory.
#pragma once
#include <string>

#include "base/result.h"

namespace moldau {

inline constexpr size_t kMaxInputBytes = size_t{256} << 20;

inline Status check_input_size(size_t bytes, const std::string& what) {
  if (bytes > kMaxInputBytes) return invalid_request(what + " is larger than 256 MiB");
  return {};
}

// Call it before `text` grows. Large input gets its room in two steps, because doubling would take three times as much.
inline void make_room_for_input(std::string& text, size_t more) {
  constexpr size_t kLargestRequest = size_t{100} << 20;  // by default
  const size_t needed = text.size() + more;
  if (needed <= text.capacity() || needed <= kLargestRequest / 16) return;
  text.reserve(needed <= kLargestRequest ? kLargestRequest : kMaxInputBytes + more);
}

}  // namespace moldau
