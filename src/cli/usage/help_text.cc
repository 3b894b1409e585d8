#include "cli/usage/help_text.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/usage/examples.h"

namespace moldau::cli {
namespace {

constexpr size_t kDescriptionColumn = 32, kHelpWidth = 100;

// At least two spaces separate a term from its description, which is wrapped at spaces.
std::string help_entry(std::string_view term, std::string_view description) {
  constexpr size_t kWidth = kHelpWidth - kDescriptionColumn;
  std::string text;
  if (term.size() + 4 > kDescriptionColumn || description.empty()) {
    text = fmt::format("  {}\n", term);
    term = "";
  }
  for (; !description.empty(); term = "") {
    size_t end = description.size() <= kWidth ? description.size() : description.rfind(' ', kWidth);
    if (end == std::string_view::npos) end = std::min(description.find(' '), description.size());
    text += fmt::format("  {:{}}{}\n", term, kDescriptionColumn - 2, description.substr(0, end));
    description.remove_prefix(std::min(end + 1, description.size()));
  }
  return text;
}

std::string option_entry(const CommandSyntax::Option& option) {
  const bool is_argument = !option.names.front().starts_with('-');
  std::string term = fmt::format("{}", fmt::join(option.names, ", "));
  if (!option.choices.empty())
    term += fmt::format(" {}", fmt::join(option.choices, "|"));
  else if (option.takes_value && !is_argument)
    term += " " + option.value_name;
  std::vector<std::string> notes;
  if (option.required && !is_argument) notes.emplace_back("required");
  if (!is_argument && option.value_name == kNumberValue && option.range.starts_with("from"))
    notes.push_back(option.range);
  if (!option.needs.empty()) notes.push_back(fmt::format("needs {}", fmt::join(option.needs, " and ")));
  if (!option.excludes.empty())
    notes.push_back(fmt::format("not with {}", fmt::join(option.excludes, " or ")));
  if (option.takes_value && !option.default_value.empty())
    notes.push_back("default: " + option.default_value);
  return help_entry(term, notes.empty() ? option.description
                                        : fmt::format("{} ({})", option.description, fmt::join(notes, "; ")));
}

std::string usage_line(std::string_view path, const CommandSyntax& command) {
  std::string line = fmt::format("Usage: {}", path);
  if (!command.subcommands.empty()) line += command.needs_subcommand ? " COMMAND" : " [COMMAND]";
  line += " [OPTIONS]";
  for (const CommandSyntax::Option& argument : command.arguments) {
    const std::string name = argument.names.front() + (argument.repeated ? "..." : "");
    line += argument.required ? " " + name : fmt::format(" [{}]", name);
  }
  return line;
}

}  // namespace

std::string help_text(std::string_view path, const CommandSyntax& command) {
  struct Section {
    std::string_view heading;
    std::string entries;
  };
  std::vector<Section> sections;  // in the order of their first entries
  const auto add = [&sections](std::string_view heading, const std::string& entry) {
    const auto at = std::ranges::find(sections, heading, &Section::heading);
    if (at == sections.end())
      sections.push_back({heading, entry});
    else
      at->entries += entry;
  };
  for (const CommandSyntax& sub : command.subcommands)
    add(sub.heading, help_entry(sub.name, sub.description));
  for (const CommandSyntax::Option& argument : command.arguments) add("Arguments", option_entry(argument));
  for (const bool common : {false, true})
    for (const CommandSyntax::Option& option : command.options)
      if (option.common == common) add(common ? kCommonOptions : "Options", option_entry(option));
  for (const UsageExample& example : examples_of(path))
    add("Examples", fmt::format("  # {}\n  {}\n", example.purpose, example.line));
  std::string text = fmt::format("{}\n\n{}\n", command.description, usage_line(path, command));
  for (const Section& section : sections) text += fmt::format("\n{}:\n{}", section.heading, section.entries);
  return text;
}

}  // namespace moldau::cli
