#include "cli/usage/aliases.h"

#include <algorithm>
#include <utility>

#include "config/keys.h"

namespace moldau::cli {
namespace {

using Arguments = std::vector<std::string>;

// The second name is an option, or a command's first argument.
constexpr std::pair<std::string_view, std::string_view> kOptionAliases[] = {
    {"--brokers", "--bootstrap-server"},
    {"--bootstrap-servers", "--bootstrap-server"},
    {"--replicas", "--replication-factor"},
    {"--num", "--max-messages"},
    {"--isolation-level", "--isolation"},
    {"--under-replicated-partitions", "--under-replicated"},
    {"--unavailable-partitions", "--unavailable"},
    {"--topic", "TOPIC"},
    {"--group", "GROUP"}};

// These may come before the command. Each takes a value.
constexpr std::string_view kLeadingOptions[] = {"-b",        "--bootstrap-server", "--bootstrap-servers",
                                                "--brokers", "--context",          "--command-config",
                                                "--admin",   "--format",           "--timeout"};

// --name=value and -nvalue have their value in the same word.
std::string_view option_name(std::string_view word) {
  if (!word.starts_with('-')) return {};
  return word.substr(0, word.starts_with("--") ? word.find('=') : 2);
}

std::string_view own_name(const CommandSyntax& command, std::string_view name) {
  if (command.option(name)) return name;
  for (const auto& [alias, own] : kOptionAliases)
    if (alias == name && command.option(own)) return own;
  return name;
}

bool takes_next_word(const CommandSyntax& command, std::string_view word) {
  if (word.starts_with("--")) {
    const CommandSyntax::Option* option = command.option(word);
    return option != nullptr && option->takes_value;
  }
  for (size_t i = 1; word.starts_with('-') && i < word.size(); ++i) {  // flags may be joined, as in -en 5
    const CommandSyntax::Option* option = command.option(std::string{'-', word[i]});
    if (option && option->takes_value) return i + 1 == word.size();
  }
  return false;
}

Arguments resolve_options(const CommandSyntax& command, const Arguments& args) {
  Arguments positional, rest;
  auto next = args.begin();
  while (next != args.end() && *next != "--") {
    const std::string& word = *next++;
    const std::string_view name = option_name(word), own = own_name(command, name);
    const std::string attached = word.substr(name.size());
    if (own == name || own.starts_with('-')) {
      rest.push_back(std::string(own) + attached);
      if (next != args.end() && takes_next_word(command, rest.back())) rest.push_back(*next++);
    } else if (attached.size() > 1 && attached[1] != '-') {
      positional.push_back(attached.substr(1));
    } else if (attached.empty() && next != args.end() && !next->starts_with('-')) {
      positional.push_back(*next++);
    } else {
      rest.push_back(word);  // the parser refuses it
    }
  }
  positional.insert(positional.end(), rest.begin(), rest.end());
  positional.insert(positional.end(), next, args.end());
  return positional;
}

Arguments take_leading_options(const CommandSyntax& command, Arguments& args) {
  auto end = args.begin();
  while (end != args.end()) {
    const std::string_view name = option_name(*end);
    if (!config::contains(kLeadingOptions, name) || command.option(name)) break;
    end += name == *end && end + 1 != args.end() ? 2 : 1;
  }
  Arguments taken(args.begin(), end);
  args.erase(args.begin(), end);
  return taken;
}

}  // namespace

std::vector<std::string> resolve_aliases(const CommandSyntax& command, std::vector<std::string> args) {
  if (command.subcommands.empty()) return resolve_options(command, args);
  Arguments rest = take_leading_options(command, args);
  if (args.empty()) return command.needs_subcommand ? args : rest;
  const bool precedes_command = args.size() > 1 && command.subcommand(args[1]) != nullptr;
  if (args[0] == "help" || (precedes_command && (args[0] == "--help" || args[0] == "-h"))) {
    // Before the first option, which could take it as its value and let the command run.
    args.erase(args.begin());
    args.insert(std::ranges::find_if(args, [](const std::string& word) { return word.starts_with('-'); }),
                "--help");
  }
  if (args[0] == "topic" && args.size() > 1 && (args[1] == "consume" || args[1] == "produce"))
    args.erase(args.begin());
  if (args[0] == "ls" && command.subcommand("list")) args[0] = "list";
  rest.insert(rest.end(), args.begin() + 1, args.end());
  if (const CommandSyntax* sub = command.subcommand(args[0])) rest = resolve_aliases(*sub, std::move(rest));
  rest.insert(rest.begin(), args[0]);
  return rest;
}

}  // namespace moldau::cli
