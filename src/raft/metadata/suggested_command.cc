#include "raft/metadata/suggested_command.h"

#include <algorithm>
#include <cctype>

namespace moldau {

std::string shell_word(std::string_view text) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("/._-=:,@+").contains(c);
  };
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return std::string(text);
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string(R"('\'')") : std::string(1, c);
  return word + "'";
}

std::string with_config_arguments(std::string message, std::string_view arguments) {
  constexpr std::string_view kPlaceholder = "--config FILE";
  if (arguments.empty()) return message;
  for (size_t at = message.find(kPlaceholder); at != std::string::npos;
       at = message.find(kPlaceholder, at + arguments.size()))
    message.replace(at, kPlaceholder.size(), arguments);
  return message;
}

}  // namespace moldau
