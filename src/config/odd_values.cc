#include "config/odd_values.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "config/resolution.h"
#include "config/value.h"

namespace moldau::config {
namespace {

constexpr std::string_view kDirectoryKeys[] = {"log.dir", "log.dirs", "metadata.log.dir"};

bool is_quoted(std::string_view value) {
  constexpr std::string_view kQuotes[] = {"\"", "'", "“", "‘", "„"};
  return std::ranges::any_of(kQuotes, [&](std::string_view quote) { return value.starts_with(quote); });
}

bool has_inline_comment(std::string_view value) {
  constexpr std::string_view kStarts[] = {" #", "\t#", "# ", " //", " ;", " !"};
  return std::ranges::any_of(kStarts,
                             [&](std::string_view start) { return value.find(start) != value.npos; });
}

bool has_two_paths(std::string_view path) {
  return !has_inline_comment(path) && (path.find(";/") != path.npos || path.find(" /") != path.npos);
}

// $NAME or ${NAME}. Placeholders of config providers have a colon, and resolve_providers() reports them.
bool has_shell_variable(std::string_view value) {
  for (size_t at = value.find('$'); at != value.npos && at + 1 < value.size(); at = value.find('$', at + 1)) {
    const auto next = static_cast<unsigned char>(value[at + 1]);
    const size_t end = value.find_first_of(":}", at);
    if (next == '{' ? end == value.npos || value[end] == '}' : std::isupper(next) != 0) return true;
  }
  return false;
}

}  // namespace

std::vector<std::string> odd_value_warnings(const Properties& properties) {
  std::vector<std::string> warnings;
  for (const auto& entry : properties) {
    const std::string &name = entry.first, &value = entry.second;
    const Key* key = find_broker_key(name);
    // Passwords and mapping rules may contain anything. Unknown keys get their own warning.
    const bool is_ours = name.starts_with("moldau.") || name.starts_with("config.providers.");
    if (key ? key->type == Type::kPassword || name.ends_with(".rules") : !is_ours) continue;
    const auto warn = [&](std::string_view finding) {
      warnings.push_back(fmt::format("the value of {} {}", name, finding));
    };
    const std::vector<std::string_view> elements = split_list(value);
    if (std::ranges::any_of(elements, is_quoted))
      warn("is in quotes. The quotes are part of the value, as in Kafka; remove them.");
    if (has_inline_comment(value))
      warn(
          "seems to end in a comment. The comment is part of the value, as in Kafka; move it to its own "
          "line.");
    else if (value.ends_with(';'))
      warn("ends with a semicolon. The semicolon is part of the value, as in Kafka; remove it.");
    if (has_shell_variable(value) && key && key->type != Type::kClass)
      warn(
          "contains a shell variable. It is taken literally, as in Kafka; use ${env:NAME} with "
          "config.providers.");
    if (value.starts_with('='))
      warn("begins with a second =. It is part of the value, as in Kafka; remove it.");
    if (!contains(kDirectoryKeys, name)) continue;
    if (std::ranges::any_of(elements, [](std::string_view path) { return path.starts_with('~'); }))
      warn("begins with ~. It is taken literally, as in Kafka; write the full path.");
    if (std::ranges::any_of(elements, has_two_paths))
      warn("seems to list several paths without commas. They are read as one path, as in Kafka.");
  }
  return warnings;
}

}  // namespace moldau::config
