// The byte ranges of transfers: the parts of an upload, and the response to a ranged get.
#pragma once
#include <algorithm>

#include "http/http.h"

namespace moldau::s3 {

// Amazon's limits. The configuration keeps parts at 5 MiB or more.
inline constexpr int64_t kMaxParts = 10'000, kMaxPartBytes = int64_t{5} << 30;

constexpr int64_t part_size(int64_t object_bytes, int64_t configured) {
  return std::min(kMaxPartBytes, std::max(configured, (object_bytes + kMaxParts - 1) / kMaxParts));
}

// The object's size, if this is the head of a response with exactly the object's bytes in [first, end).
std::optional<int64_t> check_range(const http::Response& head, int64_t first, int64_t end);

}  // namespace moldau::s3
