#include "cli/command_line.h"

#include <CLI/CLI.hpp>
#include <cmath>
#include <cstdlib>

#include "base/escape.h"

namespace moldau::cli {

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
  app_->failure_message([](const CLI::App*, const CLI::Error& error) {
    return escape_controls(error.what()) + "\nRun with --help for more information.\n";
  });
}
CommandLine::~CommandLine() = default;

void CommandLine::add_brokers(CLI::App& app) {
  app.add_option("-b,--bootstrap-server", chosen_.bootstrap_server,
                 "brokers to begin with, host:port, separated by commas")
      ->capture_default_str();
}

void CommandLine::add_common(CLI::App& app, Action run) {
  app.add_option("--format", chosen_.format, "table or json")
      ->check(CLI::IsMember({"table", "json"}))
      ->capture_default_str();
  add_seconds_option(app, "--timeout", chosen_.timeout_s, 0.001, "seconds to wait for an answer");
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
  app_->require_subcommand(1);
  CLI::App& app = *app_->add_subcommand(action, description);
  app.add_option(
         "--admin", chosen_.admin,
         "admin ports of controllers (moldau.admin.listener), host:port, separated by commas: the active "
         "controller is told from the others")
      ->capture_default_str();
  add_common(app, std::move(run));
  return app;
}

CLI::App& CommandLine::only(Action run) {
  add_brokers(*app_);
  add_common(*app_, std::move(run));
  return *app_;
}

const CommandLine::Chosen* CommandLine::parse(std::span<const std::string> args, std::ostream& out,
                                              std::ostream& err, int& code) {
  try {
    app_->parse(std::vector<std::string>(args.rbegin(), args.rend()));
  } catch (const CLI::ParseError& error) {
    code = app_->exit(error, out, err) == 0 ? kDone : kWrongUse;
    return nullptr;
  }
  return &chosen_;
}

}  // namespace moldau::cli
