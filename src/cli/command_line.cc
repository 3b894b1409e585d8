#include "cli/command_line.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <cmath>
#include <cstdlib>
#include <set>
#include <utility>

#include "base/ascii.h"
#include "base/escape.h"
#include "cli/times.h"
#include "cli/usage/aliases.h"
#include "cli/usage/help_text.h"
#include "cli/usage/sizes.h"
#include "cli/usage/usage_error.h"
#include "config/value.h"

namespace moldau::cli {
namespace {

// CLI11 shows a fixed set of values only in the type's name: TEXT:{table,json}.
std::vector<std::string> choices_of(const CLI::Option& option) {
  const std::string type = option.get_type_name();
  const size_t open = type.find(":{"), close = type.find('}');
  if (open == type.npos || close == type.npos) return {};
  const auto choices = config::split_list(std::string_view(type).substr(open + 2, close - open - 2));
  return {choices.begin(), choices.end()};
}

// Likewise a range: INT:INT in [1 - 3].
std::string range_of(const CLI::Option& option) {
  const std::string type = option.get_type_name();
  if (type.ends_with(":NONNEGATIVE")) return "at least 0";
  if (type.ends_with(":POSITIVE")) return "at least 1";
  const size_t open = type.find('['), dash = type.find(" - "), close = type.find(']');
  if (open == type.npos || dash == type.npos || close == type.npos) return {};
  return fmt::format("from {} to {}", type.substr(open + 1, dash - open - 1),
                     type.substr(dash + 3, close - dash - 3));
}

std::vector<std::string> sorted_names(const std::set<CLI::Option*>& options) {
  std::set<std::string> names;
  for (const CLI::Option* option : options) names.insert(option->get_name());
  return {names.begin(), names.end()};
}

CommandSyntax::Option option_syntax(const CLI::Option& option, bool is_help) {
  const std::string type = option.get_type_name();
  CommandSyntax::Option syntax{
      .description = is_help ? "print this help" : option.get_description(),
      .takes_value = option.get_items_expected_max() > 0,
      .choices = choices_of(option),
      .value_name = type.starts_with("INT") ? kNumberValue : type.substr(0, type.find(':')),
      .default_value = option.get_default_str(),
      .range = range_of(option),
      .required = option.get_required(),
      .repeated = option.get_items_expected_max() > 1,
      .common = is_help || option.get_group() == kCommonOptions,
      .needs = sorted_names(option.get_needs()),
      .excludes = sorted_names(option.get_excludes())};
  if (option.get_positional()) syntax.names.push_back(option.get_name());
  for (const std::string& name : option.get_snames()) syntax.names.push_back("-" + name);
  for (const std::string& name : option.get_lnames()) syntax.names.push_back("--" + name);
  return syntax;
}

// Where the parser stopped: at the first command with a word that it does not know, or else at the innermost one.
struct ParserStop {
  std::string path;
  CommandSyntax command;
  std::optional<std::string> unknown_word;
};

ParserStop parser_stop(const CLI::App& app, const std::string& path) {
  for (const std::string& word : app.remaining())
    if (word != "--") return {path, syntax_of(app), word};
  const std::vector<CLI::App*> chosen = app.get_subcommands();
  if (chosen.empty()) return {path, syntax_of(app), std::nullopt};
  return parser_stop(*chosen.front(), path + " " + chosen.front()->get_name());
}

int report_wrong_use(const ParserStop& stop, std::string_view parser_message, std::ostream& err) {
  if (!stop.unknown_word && stop.command.needs_subcommand) {
    err << stop.path << ": a command is required\n\n" << help_text(stop.path, stop.command);
    return kWrongUse;
  }
  // An unknown word comes first, because it often causes the parser's error: a mistyped option is also a missing one.
  std::string message = stop.unknown_word ? point_to_other_command(stop.path, *stop.unknown_word)
                                          : explain_parser_error(stop.command, parser_message);
  if (message.empty() && stop.unknown_word) message = explain_unknown_word(stop.command, *stop.unknown_word);
  err << fmt::format("{0}: {1}\nRun `{0} --help` for more information.\n", stop.path,
                     escape_controls(message));
  return kWrongUse;
}

bool is_plain_number(const std::string& text) {
  char* end = nullptr;
  const double number = std::strtod(text.c_str(), &end);
  return !text.empty() && *end == '\0' && !std::isnan(number);  // NaN passes every range check
}

}  // namespace

CommandSyntax syntax_of(const CLI::App& app) {
  CommandSyntax syntax{
      .name = app.get_name(),
      .description = app.get_description(),
      .heading = equal_ignoring_case(app.get_group(), "Subcommands") ? "Commands" : app.get_group(),
      .needs_subcommand = app.get_require_subcommand_min() > 0};
  // An option without a group is hidden. Only this program passes those, to itself.
  for (const CLI::Option* option :
       app.get_options([](const CLI::Option* each) { return !each->get_group().empty(); }))
    (option->get_positional() ? syntax.arguments : syntax.options)
        .push_back(option_syntax(*option, option == app.get_help_ptr()));
  for (const CLI::App* sub : app.get_subcommands([](const CLI::App*) { return true; }))
    syntax.subcommands.push_back(syntax_of(*sub));
  return syntax;
}

std::optional<int> parse_arguments(CLI::App& app, std::span<const std::string> args, std::ostream& out,
                                   std::ostream& err) {
  const std::vector<std::string> words =
      resolve_aliases(syntax_of(app), std::vector<std::string>(args.begin(), args.end()));
  try {
    app.parse(std::vector<std::string>(words.rbegin(), words.rend()));
    return std::nullopt;
  } catch (const CLI::CallForVersion& version) {
    out << version.what() << '\n';
  } catch (const CLI::CallForHelp&) {
    const ParserStop stop = parser_stop(app, app.get_name());
    if (stop.command.needs_subcommand && stop.unknown_word == words.front())
      return report_wrong_use(stop, "", err);
    out << help_text(stop.path, stop.command);
  } catch (const CLI::ParseError& error) {
    return report_wrong_use(parser_stop(app, app.get_name()), error.what(), err);
  }
  return kDone;
}

CLI::Option* accept_duration(CLI::Option* option, int64_t unit_ms) {
  const bool is_integer = option->get_type_name().starts_with("INT");
  const auto convert = [unit_ms, is_integer](std::string& text) -> std::string {
    if (is_plain_number(text)) return {};
    const std::optional<int64_t> ms = parse_short_duration_ms(text);
    if (!ms) return fmt::format("'{}' is not a number, or a duration such as 90s or 1h30m", text);
    if (is_integer && *ms % unit_ms != 0)
      return fmt::format("'{}' is not a multiple of {} s", text, unit_ms / 1000);
    text = fmt::format("{}", static_cast<double>(*ms) / static_cast<double>(unit_ms));
    return {};
  };
  return option->type_name("DURATION")->transform(CLI::Validator(convert, ""));
}

CLI::Option* add_seconds_option(CLI::App& app, const std::string& name, double& seconds, double min,
                                const std::string& description) {
  return accept_duration(app.add_option(name, seconds, description), 1000)
      ->check(CLI::Range(min, 86400.0))
      ->capture_default_str();
}

void add_size_option(CLI::App& app, const std::string& name, int64_t& bytes, const std::string& description) {
  const auto convert = [](std::string& text) -> std::string {
    if (is_plain_number(text)) return {};
    const std::optional<int64_t> size = parse_size(text);
    if (!size) return fmt::format("'{}' is not a number of bytes, or a size such as 50MB or 1GiB", text);
    text = std::to_string(*size);
    return {};
  };
  app.add_option(name, bytes, description)
      ->type_name("SIZE")
      ->transform(CLI::Validator(convert, ""))
      ->check(CLI::Range(int64_t{1}, INT64_MAX));
}

CommandLine::CommandLine(std::string name, std::string description)
    : app_(std::make_unique<CLI::App>(std::move(description), "moldau " + name)) {
  chosen_.command = "moldau " + name;
}
CommandLine::~CommandLine() = default;

void CommandLine::add_brokers(CLI::App& app) {
  app.add_option("-b,--bootstrap-server", chosen_.bootstrap_server,
                 "brokers to connect to first, as host:port,host:port")
      ->type_name("ADDRESSES")
      ->group(kCommonOptions)
      ->capture_default_str()
      ->each([this](const std::string&) { chosen_.has_bootstrap_server = true; });
  app.add_option("--context", chosen_.context,
                 "use this saved context; default: $MOLDAU_CONTEXT, or the current context")
      ->type_name("NAME")
      ->group(kCommonOptions)
      ->check([](const std::string& name) { return std::string(name.empty() ? "must not be empty" : ""); });
  app.add_option("--command-config", chosen_.command_config,
                 "a file with Java client properties for TLS and SASL; default: that of the context")
      ->type_name("FILE")
      ->group(kCommonOptions)
      ->check([](const std::string& name) { return std::string(name.empty() ? "must not be empty" : ""); });
}

void CommandLine::add_format(CLI::App& app) {
  app.add_option("--format", chosen_.format, "the format of the output")
      ->group(kCommonOptions)
      ->check(CLI::IsMember({"table", "json"}))
      ->capture_default_str();
}

void CommandLine::add_common(CLI::App& app, Action run) {
  add_format(app);
  add_seconds_option(app, "--timeout", chosen_.timeout_s, 0.001,
                     "how long to wait for a response: seconds, or as in 2m")
      ->group(kCommonOptions);
  app.callback([this, &app, run = std::move(run)] {
    chosen_.run = run;
    if (&app != app_.get()) chosen_.command += " " + app.get_name();
  });
}

CLI::App& CommandLine::add(const std::string& action, const std::string& description, Action run) {
  app_->require_subcommand(1);
  CLI::App& app = *app_->add_subcommand(action, description);
  add_brokers(app);
  add_common(app, std::move(run));
  return app;
}

CLI::App& CommandLine::add_admin(const std::string& action, const std::string& description, Action run) {
  CLI::App& app = add(action, description, std::move(run));
  app.add_option("--admin", chosen_.admin,
                 "admin ports of the controllers (moldau.admin.listener), as host:port,host:port. With "
                 "--bootstrap-server or a context, the command looks the port up")
      ->type_name("ADDRESSES")
      ->capture_default_str()
      ->each([this](const std::string&) { chosen_.has_admin = true; });
  return app;
}

CLI::App& CommandLine::add_local(const std::string& action, const std::string& description, LocalAction run) {
  app_->require_subcommand(1);
  CLI::App& app = *app_->add_subcommand(action, description);
  add_format(app);
  app.callback([this, run = std::move(run)] { chosen_.run_local = run; });
  return app;
}

CLI::App& CommandLine::only(Action run) {
  add_brokers(*app_);
  add_common(*app_, std::move(run));
  return *app_;
}

const CommandLine::Chosen* CommandLine::parse(std::span<const std::string> args, std::ostream& out,
                                              std::ostream& err, int& code) {
  const std::optional<int> ended = parse_arguments(*app_, args, out, err);
  code = ended.value_or(code);
  return ended ? nullptr : &chosen_;
}

Result<std::pair<std::string_view, std::string_view>> split_pair(std::string_view option,
                                                                 std::string_view text) {
  const size_t equals = text.find('=');
  if (equals == 0 || equals == text.npos)
    return fail(ErrorCode::kInvalidRequest, fmt::format("{} {}: must be key=value", option, text));
  return std::pair(text.substr(0, equals), text.substr(equals + 1));
}

}  // namespace moldau::cli
