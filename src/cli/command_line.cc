#include "cli/command_line.h"

#include <CLI/CLI.hpp>
#include <cmath>
#include <cstdlib>
#include <utility>

#include "base/escape.h"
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

}  // namespace

CommandSyntax syntax_of(const CLI::App& app) {
  CommandSyntax syntax{app.get_name(), app.get_description()};
  bool seen_positional = false;
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_positional()) {
      if (!std::exchange(seen_positional, true)) syntax.first_argument_choices = choices_of(*option);
      continue;
    }
    CommandSyntax::Option described{
        {}, option->get_description(), option->get_items_expected_max() > 0, choices_of(*option)};
    for (const std::string& name : option->get_snames()) described.names.push_back("-" + name);
    for (const std::string& name : option->get_lnames()) described.names.push_back("--" + name);
    syntax.options.push_back(std::move(described));
  }
  for (const CLI::App* sub : app.get_subcommands([](const CLI::App*) { return true; }))
    syntax.subcommands.push_back(syntax_of(*sub));
  return syntax;
}

std::optional<int> parse_arguments(CLI::App& app, std::span<const std::string> args, std::ostream& out,
                                   std::ostream& err) {
  app.failure_message([](const CLI::App*, const CLI::Error& error) {
    return escape_controls(error.what()) + "\nRun with --help for more information.\n";
  });
  try {
    app.parse(std::vector<std::string>(args.rbegin(), args.rend()));
  } catch (const CLI::ParseError& error) {
    return app.exit(error, out, err) == 0 ? kDone : kWrongUse;
  }
  return std::nullopt;
}

void add_seconds_option(CLI::App& app, const std::string& name, double& seconds, double min,
                        const std::string& description) {
  const auto refuse_nan = [](const std::string& text) {  // NaN passes every range check
    return std::isnan(std::strtod(text.c_str(), nullptr)) ? "Value " + text + " is not a number"
                                                          : std::string();
  };
  app.add_option(name, seconds, description)
      ->check(refuse_nan)
      ->check(CLI::Range(min, 86400.0))
      ->capture_default_str();
}

CommandLine::CommandLine(std::string name, std::string description)
    : app_(std::make_unique<CLI::App>(std::move(description), "moldau " + name)) {
  chosen_.command = "moldau " + name;
}
CommandLine::~CommandLine() = default;

void CommandLine::add_brokers(CLI::App& app) {
  app.add_option("-b,--bootstrap-server", chosen_.bootstrap_server,
                 "brokers to connect to first, as host:port,host:port")
      ->capture_default_str()
      ->each([this](const std::string&) { chosen_.has_bootstrap_server = true; });
  app.add_option("--context", chosen_.context,
                 "use this saved context; default: $MOLDAU_CONTEXT, or the current context")
      ->check([](const std::string& name) { return std::string(name.empty() ? "must not be empty" : ""); });
  app.add_option("--command-config", chosen_.command_config,
                 "a file with Java client properties for TLS and SASL; default: that of the context")
      ->check([](const std::string& name) { return std::string(name.empty() ? "must not be empty" : ""); });
}

void CommandLine::add_format(CLI::App& app) {
  app.add_option("--format", chosen_.format, "table or json")
      ->check(CLI::IsMember({"table", "json"}))
      ->capture_default_str();
}

void CommandLine::add_common(CLI::App& app, Action run) {
  add_format(app);
  add_seconds_option(app, "--timeout", chosen_.timeout_s, 0.001, "seconds to wait for a response");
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

}  // namespace moldau::cli
