#include "base/metrics/size_text.h"

#include <fmt/format.h>

#include <string_view>

namespace moldau {

std::string size_text(int64_t bytes) {
  if (bytes < 1024) return fmt::format("{} B", bytes);
  double value = static_cast<double>(bytes) / 1024;
  std::string_view prefixes = "KMGTPE";
  while (value >= 1024) {
    value /= 1024;
    prefixes.remove_prefix(1);
  }
  return fmt::format("{:.1f} {}iB", value, prefixes.front());
}

}  // namespace moldau
