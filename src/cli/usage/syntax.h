// A command's arguments, options and subcommands as plain data: the source of --help, usage errors and shell completion.
#pragma once
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace moldau::cli {

inline constexpr const char* kCommonOptions = "Common options";  // a heading in --help
inline constexpr const char* kNumberValue = "NUMBER";

struct CommandSyntax {
  struct Option {
    std::vector<std::string> names;  // with their dashes, short ones first; or the name of an argument
    std::string description;
    bool takes_value = false;
    std::vector<std::string> choices;
    std::string value_name, default_value;
    std::string range;  // "from 1 to 3", "at least 0" or empty
    bool required = false, repeated = false, common = false;
    std::vector<std::string> needs, excludes;
  };
  std::string name, description;
  std::string heading;  // under which the parent's --help lists it
  std::vector<Option> arguments, options;
  std::vector<CommandSyntax> subcommands;
  bool needs_subcommand = false;

  // An option or an argument; null if there is none.
  const Option* option(std::string_view word) const {
    for (const auto* list : {&options, &arguments})
      for (const Option& each : *list)
        if (std::ranges::find(each.names, word) != each.names.end()) return &each;
    return nullptr;
  }
  const CommandSyntax* subcommand(std::string_view word) const {
    const auto at = std::ranges::find(subcommands, word, &CommandSyntax::name);
    return at == subcommands.end() ? nullptr : &*at;
  }
  std::vector<std::string> first_argument_choices() const {
    return arguments.empty() ? std::vector<std::string>() : arguments.front().choices;
  }
};

}  // namespace moldau::cli
