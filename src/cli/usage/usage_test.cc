#include <gtest/gtest.h>

#include <sstream>

#include "cli/usage/aliases.h"
#include "cli/usage/help_text.h"
#include "cli/usage/sizes.h"
#include "config/suggestion.h"

namespace moldau::cli {
namespace {

CommandSyntax sample_program() {
  CommandSyntax list{.name = "list", .description = "list things"};
  list.arguments.push_back(
      {.names = {"TOPIC"}, .description = "topic names", .takes_value = true, .repeated = true});
  list.options.push_back({.names = {"-b", "--bootstrap-server"},
                          .description = "brokers",
                          .takes_value = true,
                          .value_name = "ADDRESSES",
                          .default_value = "a:1",
                          .common = true});
  list.options.push_back({.names = {"-e"}, .description = std::string(66, 'x') + " wrapped"});
  CommandSyntax topic{.name = "topic", .needs_subcommand = true};
  topic.subcommands.push_back(list);
  CommandSyntax program;
  program.subcommands.push_back(topic);
  program.subcommands.emplace_back().name = "consume";
  return program;
}

std::string resolved(const std::string& line) {
  std::istringstream in(line);
  std::vector<std::string> args;
  for (std::string word; in >> word;) args.push_back(word);
  std::string result;
  for (const std::string& word : resolve_aliases(sample_program(), args))
    result += (result.empty() ? "" : " ") + word;
  return result;
}

TEST(Aliases, TranslateOtherToolsSpellings) {
  EXPECT_EQ(resolved("-b x topic ls"), "topic list -b x");
  EXPECT_EQ(resolved("topic --brokers=x ls"), "topic list --bootstrap-server=x");
  EXPECT_EQ(resolved("-bx topic consume t"), "consume -bx t");
  EXPECT_EQ(resolved("topic list -e --topic a --topic=b"), "topic list a b -e");
}

TEST(Aliases, HelpNeverRunsTheCommand) {
  EXPECT_EQ(resolved("help"), "--help");
  EXPECT_EQ(resolved("help topic list t -b"), "topic list t --help -b");
  EXPECT_EQ(resolved("topic help list -- t"), "topic list --help -- t");
}

TEST(Aliases, LeaveValuesAndArgumentsAlone) {
  for (const char* line :
       {"", "-b", "topic list help ls", "topic list -b --brokers", "topic list -eb --topic t",
        "topic list -- --brokers", "topic list --topic -e", "topic list --topic", "consume --brokers x"})
    EXPECT_EQ(resolved(line), line);
}

TEST(HelpText, WrapsDescriptionsAndEndsWithCommonOptions) {
  const std::string indent(32, ' ');
  EXPECT_EQ(help_text("moldau thing list", sample_program().subcommands[0].subcommands[0]),
            "list things\n\nUsage: moldau thing list [OPTIONS] [TOPIC...]\n\n"
            "Arguments:\n  TOPIC                         topic names\n\n"
            "Options:\n  -e                            " +
                std::string(66, 'x') + "\n" + indent +
                "wrapped\n\n"
                "Common options:\n  -b, --bootstrap-server ADDRESSES\n" +
                indent + "brokers (default: a:1)\n");
}

TEST(Suggestion, NamesOnlyANearWord) {
  const config::Words known = {"create", "describe", "list", "-p", "--dry-run"};
  EXPECT_EQ(config::nearest_word("craete", known), "create");
  EXPECT_EQ(config::nearest_word("DESC", known), "describe");
  EXPECT_EQ(config::nearest_word("--list", known), "list");
  EXPECT_EQ(config::nearest_word("-dryrun", known), "--dry-run");
  for (const char* far : {"", "--", "-x", "pop", "frobnicate"})
    EXPECT_EQ(config::nearest_word(far, known), "") << far;
}

TEST(Sizes, HaveDecimalAndBinaryUnits) {
  EXPECT_EQ(parse_size("50MB"), 50'000'000);
  EXPECT_EQ(parse_size("1.5 kib/s"), 1536);
  EXPECT_EQ(parse_size("7B"), 7);
  for (const char* bad : {"", "5", "1k", "MB", "-1MB", "nanMB", "infB", "1,5MB", "5Mbit", "5/s", "9999999TB"})
    EXPECT_FALSE(parse_size(bad)) << bad;
}

}  // namespace
}  // namespace moldau::cli
