// Parts of the sentences that commands print.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace moldau::cli {

// "1 partition", "3 partitions".
std::string count_phrase(int64_t count, std::string_view noun);

// "topic a", "topics a, b and c", or "12 topics" if the names would fill the line.
std::string names_phrase(std::string_view noun, std::span<const std::string> names);

}  // namespace moldau::cli
