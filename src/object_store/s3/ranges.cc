#include "object_store/s3/ranges.h"

#include <fmt/format.h>

#include <charconv>

namespace moldau::s3 {

std::optional<int64_t> check_range(const http::Response& head, int64_t first, int64_t end) {
  const bool is_partial = head.status == 206;
  const std::string_view text = head.header(is_partial ? "content-range" : "content-length").value_or("");
  const std::string_view digits = text.substr(text.rfind('/') + 1);
  int64_t size = -1;
  std::from_chars(digits.data(), digits.data() + digits.size(), size);
  if (size < first) return std::nullopt;
  const bool matches = is_partial
                           ? text == fmt::format("bytes {}-{}/{}", first, std::min(end, size) - 1, size)
                           : head.status == 200 && first == 0 && size <= end;
  return matches ? std::optional(size) : std::nullopt;
}

}  // namespace moldau::s3
