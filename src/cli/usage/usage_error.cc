#include "cli/usage/usage_error.h"

#include <fmt/format.h>

#include "config/suggestion.h"

namespace moldau::cli {
namespace {

std::string explain_conversion(const CommandSyntax& command, std::string_view assignment) {
  const size_t equals = assignment.find(" = ");
  const std::string_view name = assignment.substr(0, equals);
  const CommandSyntax::Option* option = command.option(name);
  if (!option || equals == std::string_view::npos) return fmt::format("cannot read {}", assignment);
  if (!option->takes_value) return fmt::format("{} takes no value", name);
  return fmt::format(
      "{} {}: {}", name, assignment.substr(equals + 3),
      option->value_name == kNumberValue ? "is not a whole number, or is too large" : "is not valid");
}

struct OtherCommand {
  std::string_view path;
  std::string_view words;  // each between spaces
  std::string_view purpose, command;
};
constexpr std::string_view kSetTopicConfig = "moldau config alter topic TOPIC --set KEY=VALUE";
constexpr OtherCommand kOtherCommands[] = {
    {"moldau topic alter", " --set --config -c --add-config --append --subtract ",
     "change a topic's configuration", kSetTopicConfig},
    {"moldau topic alter", " --delete --delete-config ", "remove a key from a topic's configuration",
     "moldau config alter topic TOPIC --delete KEY"},
    {"moldau topic alter", " -r --replication-factor --replicas ", "change the replication factor",
     "moldau reassign start TOPIC --replication-factor N"},
    {"moldau topic", " set config alter-config ", "change a topic's configuration", kSetTopicConfig},
    {"moldau config", " set ", "change a configuration", "moldau config alter KIND NAME --set KEY=VALUE"}};

}  // namespace

std::string point_to_other_command(std::string_view path, std::string_view word) {
  word = word.substr(0, word.find('='));
  for (const OtherCommand& other : kOtherCommands)
    if (other.path == path && other.words.contains(fmt::format(" {} ", word)))
      return fmt::format("unknown {} {}; to {}, run `{}`", word.starts_with('-') ? "option" : "command", word,
                         other.purpose, other.command);
  return {};
}

std::string explain_unknown_word(const CommandSyntax& command, std::string_view word) {
  config::Words known;
  for (const CommandSyntax& sub : command.subcommands) known.emplace_back(sub.name);
  if (word.size() > 1 && word.starts_with('-')) {
    word = word.substr(0, word.find('='));  // the value may be a secret
    for (const CommandSyntax::Option& option : command.options)
      known.insert(known.end(), option.names.begin(), option.names.end());
    return fmt::format("unknown option {}{}", word, config::did_you_mean(word, known));
  }
  if (known.empty()) return fmt::format("unexpected argument {}", word);
  const std::string suggestion = config::did_you_mean(word, known);
  return fmt::format(
      "unknown command {}{}", word,
      suggestion.empty() ? fmt::format("; the commands are {}", fmt::join(known, ", ")) : suggestion);
}

std::string explain_parser_error(const CommandSyntax& command, std::string_view message) {
  const size_t colon = message.find(": ");
  if (colon == std::string_view::npos) return std::string(message);
  const std::string_view name = message.substr(0, colon), problem = message.substr(colon + 2);
  if (name == "Could not convert") return explain_conversion(command, problem);
  const CommandSyntax::Option* option = command.option(name);
  if (!option) return std::string(message);
  if (problem.starts_with("1 required ") && problem.ends_with(" missing"))
    return fmt::format("{} needs a value", name);
  if (problem.starts_with("At Most 1 ")) return fmt::format("{} may be given only once", name);
  const size_t end = problem.rfind(" not in ");
  if (end == std::string_view::npos) return std::string(message);
  const std::string_view value = problem.substr(0, end);
  if (!option->choices.empty())
    return config::unknown_choice(name, value, config::Words(option->choices.begin(), option->choices.end()));
  constexpr std::string_view kPrefix = "Value ";
  if (option->range.empty() || !value.starts_with(kPrefix)) return std::string(message);
  return fmt::format("{} {}: must be a number, {}", name, value.substr(kPrefix.size()), option->range);
}

}  // namespace moldau::cli
