#include "cli/playground/command.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <cstdlib>
#include <ostream>
#include <sstream>
#include <thread>

#include "base/escape.h"
#include "cli/command_line.h"
#include "cli/playground/actions.h"
#include "cli/playground/description.h"
#include "cli/playground/folder.h"
#include "cli/playground/sockets.h"
#include "cli/playground/supervisor.h"
#include "cli/wait_notices.h"

namespace moldau::cli::playground {
namespace {

constexpr int kMaxRegistryPort = 65535 - kNodeCount;

class Command {
 public:
  Command(std::ostream& out, std::ostream& err) : out_(out), err_(err) {}

  int run(std::span<const std::string> args) {
    CLI::App app(std::string(kDescription), name_);
    add_options(app);
    if (const auto code = parse_arguments(app, args, out_, err_)) return *code;
    for (const CLI::App* action : app.get_subcommands()) name_ += " " + action->get_name();
    const Status done = execute();
    if (done) return kDone;
    warn(done.error().message);
    return done.error().code == ErrorCode::kInvalidRequest ? kWrongUse : kRefused;
  }

  CommandSyntax syntax() {
    CLI::App app;
    add_options(app);
    return syntax_of(app);
  }

 private:
  void add_common_options(CLI::App& app) {
    app.add_option("--dir", setup_.folder,
                   "the playground's folder; default: ~/.local/state/moldau/playground")
        ->check(
            [](const std::string& folder) { return std::string(folder.empty() ? "must not be empty" : ""); });
    app.add_option("--format", format_, "the format of the output")
        ->check(CLI::IsMember({"table", "json"}))
        ->capture_default_str();
  }

  void add_options(CLI::App& app) {
    app.require_subcommand(0, 1);
    add_common_options(app);
    app.add_option("--port", setup_.ports.bootstrap, "the bootstrap port; the nodes use the next six")
        ->capture_default_str();
    app.add_option("--admin-port", setup_.ports.admin,
                   "the port of the active controller's pages; the nodes use the next three")
        ->capture_default_str();
    app.add_option("--override", setup_.overrides, "key=value for all nodes; may be repeated")
        ->allow_extra_args(false);
    app.add_flag("--schema-registry", has_registry_, "also serve the schema registry");
    app.add_option("--schema-registry-port", registry_port_,
                   "the registry's port; the nodes use the next three")
        ->check(CLI::Range(1, kMaxRegistryPort).description(""))
        ->needs("--schema-registry")
        ->capture_default_str();
    app.add_flag("--fresh", setup_.fresh, "delete the data of earlier runs first");
    constexpr std::pair<Verb, const char*> kActions[] = {
        {Verb::kStatus, "show the nodes of a running playground"},
        {Verb::kStop, "stop a node cleanly (SIGTERM)"},
        {Verb::kKill, "kill a node (SIGKILL)"},
        {Verb::kPause, "freeze a node (SIGSTOP)"},
        {Verb::kResume, "let a paused node continue"},
        {Verb::kStart, "start a node that was stopped or killed"}};
    for (const auto& entry : kActions) {
      const Verb verb = entry.first;
      CLI::App& action = add_action(app, std::string(name_of(verb)), entry.second, [this, verb] {
        return control({verb, node_});
      });
      if (verb != Verb::kStatus)
        action.add_option("NODE", node_, "1, 2 or 3")->required()->check(CLI::Range(1, kNodeCount));
    }
    const AddAction add = [&](const char* name, const char* description, RunningAction run) -> CLI::App& {
      return add_action(app, name, description, [this, run = std::move(run)]() -> Status {
        TRY_ASSIGN(const Snapshot snapshot, call({}));
        return run({setup_.folder, snapshot, from_seconds(timeout_s_), format(), out_});
      });
    };
    add_rule_actions(add);
    add_request_actions(add);
  }

  CLI::App& add_action(CLI::App& app, const std::string& name, const char* description,
                       std::function<Status()> run) {
    CLI::App& action = *app.add_subcommand(name, description);
    action.callback([this, run = std::move(run)] { action_ = run; });
    add_common_options(action);
    add_seconds_option(action, "--timeout", timeout_s_, 0.001, "seconds to wait for the result");
    return action;
  }

  Status execute() {
    if (const char* run = std::getenv(kRunFolderVariable); run && action_ && setup_.folder.empty())
      setup_.folder = run;
    TRY_ASSIGN(setup_.folder, resolve_folder(setup_.folder));
    if (has_registry_) setup_.ports.registry = registry_port_;
    if (!action_) return run_playground();
    if (setup_.fresh || !setup_.overrides.empty() || setup_.ports != Ports{})
      return invalid_request(
          "--fresh, --override, --schema-registry and the ports apply only to `moldau playground` without an "
          "action");
    return action_();
  }

  Status run_playground() {
    TRY(check_ports(setup_.ports));
    TRY(check_overrides(setup_.overrides));
    TRY_ASSIGN(setup_.program, path_of_this_program());
    setup_.properties = kTieringProperties;
    const auto report = [this](const std::string& event) { warn(event); };
    Supervisor supervisor(setup_, {report, report});
    Status started = start(supervisor);
    if (started && supervisor.stop_signal() == 0) {
      print_ready(supervisor.snapshot());
      supervisor.serve([] { return false; });
    }
    supervisor.stop_nodes();
    return started;
  }

  // The default of quorum.required.acks cannot be in a node's file.
  Status start(Supervisor& supervisor) const {
    TRY(supervisor.start_nodes());
    if (is_configured(setup_.folder)) return {};
    TRY(supervisor.run_client({"config", "alter", "broker", "default", "--set", "quorum.required.acks=2"}));
    return supervisor.stop_signal() == 0 ? mark_configured(setup_.folder) : Status();
  }

  void print_ready(const Snapshot& snapshot) {
    print_snapshot(snapshot);
    if (format_ == "table")
      out_ << "\nThe playground is ready. Ctrl-C ends it. In another terminal, try:\n"
           << "  moldau cluster health"
           << (setup_.ports.bootstrap == Ports{}.bootstrap
                   ? ""
                   : " -b " + loopback_address(setup_.ports.bootstrap))
           << "\n  moldau playground --help\n";
    out_.flush();
  }

  Result<Snapshot> call(const Request& request) const {
    TRY_ASSIGN(const std::string response,
               call_control(setup_.folder, encode_request(request), from_seconds(timeout_s_)));
    return decode_response(response);
  }

  Status control(const Request& request) {
    const Instant until = monotonic_now() + from_seconds(timeout_s_);
    const Instant report_from = monotonic_now() + kNoticeableWait;
    WaitNotices notices(name_, err_);
    TRY_ASSIGN(Snapshot snapshot, call(request));
    while (progress_of(request, snapshot) == Progress::kPending && monotonic_now() < until) {
      if (const Instant now = monotonic_now(); now >= report_from)
        notices.report(
            fmt::format("node {}, which is {}", request.node, name_of(snapshot.node(request.node).state)),
            now);
      std::this_thread::sleep_for(std::chrono::milliseconds(25));
      TRY_ASSIGN(snapshot, call({}));
    }
    print_snapshot(snapshot);
    const Progress progress = progress_of(request, snapshot);
    if (progress == Progress::kNeedsMajority)
      warn(fmt::format("node {} becomes ready once a second node runs: the quorum needs two", request.node));
    if (progress == Progress::kDone || progress == Progress::kNeedsMajority) return {};
    const std::string log = node_log(setup_.folder, request.node);
    const std::string what =
        progress == Progress::kEnded
            ? "has ended"
            : fmt::format("is still {} after {:g} s", name_of(snapshot.node(request.node).state), timeout_s_);
    return fail(ErrorCode::kBrokerNotAvailable, fmt::format("node {} {}. Its log {} ends with: {}",
                                                            request.node, what, log, last_line_of(log)));
  }

  void print_snapshot(const Snapshot& snapshot) {
    print(out_, format(), describe_nodes(snapshot, setup_.folder));
  }

  Format format() const { return format_ == "json" ? Format::kJson : Format::kTable; }

  void warn(std::string_view message) {
    out_.flush();
    err_ << name_ << ": " << escape_controls(message) << '\n';
  }

  std::ostream& out_;
  std::ostream& err_;
  std::string name_ = "moldau playground", format_ = "table";
  Setup setup_;
  std::function<Status()> action_;  // none: run the playground
  int node_ = 0;
  int registry_port_ = kRegistryPort;
  bool has_registry_ = false;
  double timeout_s_ = 60;
};

}  // namespace

int run_command(std::span<const std::string> args, std::ostream& out, std::ostream& err) {
  return Command(out, err).run(args);
}

CommandSyntax syntax() {
  std::ostringstream unused;
  return Command(unused, unused).syntax();
}

}  // namespace moldau::cli::playground
