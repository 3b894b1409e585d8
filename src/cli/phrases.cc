#include "cli/phrases.h"

#include <fmt/format.h>

namespace moldau::cli {

std::string count_phrase(int64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

std::string names_phrase(std::string_view noun, std::span<const std::string> names) {
  constexpr size_t kMaxNames = 5;
  if (names.empty() || names.size() > kMaxNames) return count_phrase(std::ssize(names), noun);
  if (names.size() == 1) return fmt::format("{} {}", noun, names.front());
  return fmt::format("{}s {} and {}", noun, fmt::join(names.first(names.size() - 1), ", "), names.back());
}

}  // namespace moldau::cli
