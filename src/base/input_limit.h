// The bound on a file or a line that a command holds in memory.
#pragma once
#include <string>

#include "base/result.h"

namespace moldau {

inline constexpr size_t kMaxInputBytes = size_t{100} << 20;  // the default of socket.request.max.bytes

// Call it before `text` grows. Large input gets all its room at once, because doubling would take three times as much.
inline Status make_room_for_input(std::string& text, size_t more, const std::string& what) {
  if (text.size() + more > kMaxInputBytes) return invalid_request(what + " is larger than 100 MiB");
  if (text.size() + more > kMaxInputBytes / 16) text.reserve(kMaxInputBytes);
  return {};
}

}  // namespace moldau
