#include "cli/run/run_command.h"

#include <fcntl.h>
#include <fmt/ranges.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <ostream>

#include "base/escape.h"
#include "cli/apply/test_run_spec.h"
#include "cli/command_line.h"
#include "cli/playground/description.h"
#include "cli/playground/folder.h"
#include "cli/playground/sockets.h"
#include "cli/playground/supervisor.h"
#include "cli/run/denials.h"
#include "cli/run/settings.h"
#include "cli/run/spec_preview.h"
#include "cli/run/temporary_folder.h"

namespace moldau::cli::test_run {
namespace {

using playground::Supervisor;

constexpr int kMaxPort = 65535;

// How a process ends: with an exit code, or by a signal.
struct Ending {
  int code = kDone;
  int signal = 0;
};

// A shell continues its script after Ctrl-C unless the program has died of SIGINT. An exit code of 130 does not count.
int end_by_signal(int number) {
  constexpr int kSignalCodeBase = 128;  // as in a shell
  ::prctl(PR_SET_DUMPABLE, 0);          // a core file of this process would replace that of the command
  std::signal(number, SIG_DFL);
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, number);
  ::sigprocmask(SIG_UNBLOCK, &signals, nullptr);
  (void)std::raise(number);
  return kSignalCodeBase + number;  // the first process of a container cannot signal itself
}

struct RunOptions {
  int nodes = 1;
  int port = 0;  // 0: the system chooses
  bool keep = false;
  bool schema_registry = false;
  bool logins = false;
  bool has_nodes = false;  // --nodes is given
  std::vector<std::string> topics, overrides, command, files;
};

void add_run_options(CLI::App& app, RunOptions& options) {
  app.add_option("COMMAND", options.command,
                 "after --: the command, which gets KAFKA_BOOTSTRAP_SERVERS; without one, print the "
                 "addresses as a line of JSON, and end with the parent process");
  app.add_option("--topic", options.topics, "a topic to create, as NAME or NAME:PARTITIONS; may be repeated")
      ->allow_extra_args(false);
  app.add_option("--apply", options.files,
                 "a file or directory for `moldau apply`, with topics, users, ACLs and more; may be repeated")
      ->type_name("FILE")
      ->allow_extra_args(false)
      ->check(CLI::ExistingPath.description(""));
  app.add_flag(
      "--logins", options.logins,
      "clients must log in, and ACLs apply; each user's client settings are in the folder MOLDAU_LOGINS");
  app.add_option("--nodes", options.nodes,
                 "the number of nodes, or 3 if the file of --apply needs them; `moldau playground kill 2` "
                 "and its like control them")
      ->check(CLI::IsMember({1, playground::kNodeCount}))
      ->capture_default_str();
  app.add_option("--port", options.port,
                 "the port of node 1 for clients; further nodes take the next ones; default: free ports")
      ->check(CLI::Range(1, kMaxPort).description(""));
  app.add_option("--override", options.overrides, "key=value for all nodes; may be repeated")
      ->allow_extra_args(false);
  app.add_flag(
      "--schema-registry", options.schema_registry,
      "also serve the schema registry, at SCHEMA_REGISTRY_URL; schemas in the file of --apply imply it");
  app.add_flag("--keep", options.keep, "keep the folder with the nodes' data and logs");
}

class TestRun {
 public:
  TestRun(RunOptions options, std::ostream& out, std::function<void(const std::string&)> warn)
      : options_(std::move(options)), out_(out), warn_(std::move(warn)) {}

  Result<Ending> run() {
    TRY(prepare());
    if (options_.keep) warn_("the data and logs stay in " + folder_.path());
    Result<Ending> ending = serve();
    // A node on a full disk cannot log why it fails.
    if (!ending || ending->code != kDone)
      if (const Status space = folder_.check_space(); !space) warn_(space.error().message);
    return ending;
  }

 private:
  Result<Ending> serve() {
    Supervisor supervisor(setup_, {[](const std::string& /*change*/) {}, warn_});
    TRY(supervisor.start_nodes());
    repeat_warnings_about_overrides();
    TRY(create_topics(supervisor));
    if (supervisor.stop_signal() != 0) return Ending{.signal = supervisor.stop_signal()};
    if (!spec_.files.empty()) {
      TRY_ASSIGN(const Ending applied, apply_file(supervisor));
      if (applied.signal != 0) return applied;
      if (applied.code != kDone) return fail(ErrorCode::kInvalidConfig, files_text() + " was not applied");
    }
    if (!options_.command.empty()) return serve_command(supervisor);
    print(out_, Format::kJson, describe_nodes(supervisor.snapshot(), folder_.path()));
    // Not PR_SET_PDEATHSIG: it comes when the parent's thread ends.
    if (out_.flush()) serve_until(supervisor, [this] { return ::getppid() != parent_; });
    return Ending();
  }

  Status prepare() {
    for (const std::string& text : options_.topics) {
      TRY_ASSIGN(topics_.emplace_back(), parse_wanted_topic(text));
    }
    TRY(playground::check_overrides(options_.overrides));
    TRY_ASSIGN(setup_.program, playground::path_of_this_program());
    TRY(folder_.create(options_.keep));
    TRY(playground::lock_folder(folder_.path()));  // marks it as a run's, while it is still empty
    setup_.folder = folder_.path();
    setup_.overrides = options_.overrides;
    TRY_ASSIGN(spec_, preview_spec(options_.files, folder_.path()));
    follow_spec();
    if (options_.port + options_.nodes - 1 > kMaxPort)
      return invalid_request("--port " + std::to_string(options_.port) +
                             ": leaves no port for the last node");
    setup_.properties = test_properties(options_.nodes);
    if (spec_.has_tiered_topics) setup_.properties += playground::kTieringProperties;
    TRY(reserve_ports());
    return prepare_access();
  }

  std::string files_text() const { return fmt::format("{}", fmt::join(options_.files, " with ")); }

  void follow_spec() {
    options_.schema_registry |= spec_.has_schemas;
    // The application may read the same variable.
    for (const std::string& name : spec_.password_variables)
      if (const char* value = std::getenv(name.c_str()); !value || *value == 0)
        ::setenv(name.c_str(), io::PosixRandom().uuid().text().c_str(), 1);
    if (spec_.brokers <= options_.nodes || options_.nodes == playground::kNodeCount) return;
    if (!options_.has_nodes) options_.nodes = playground::kNodeCount;
    warn_(files_text() + " needs more than one broker" +
          (options_.has_nodes ? "; use --nodes 3" : ", so three nodes start"));
  }

  // Without logins, every client is a super user.
  Status prepare_access() {
    const bool has_own_authorizer =
        playground::overridden(options_.overrides, "authorizer.class.name").has_value();
    if (!options_.logins && (!spec_.has_acls || has_own_authorizer)) return {};
    std::ranges::move(
        authorizer_settings(playground::overridden(options_.overrides, "super.users").value_or("")),
        std::back_inserter(setup_.overrides));
    if (!options_.logins) {
      warn_("the ACLs are stored, but apply to nobody. Add --logins to enforce them");
      return {};
    }
    const playground::Login admin{playground::kRunAdmin, io::PosixRandom().uuid().text(), "PLAIN"};
    setup_.properties += login_properties(admin);
    return playground::write_login(folder_.path(), bootstrap_servers(setup_.ports), admin);
  }

  // The brokers' ports come first, so that the system does not choose one that --port names.
  Status reserve_ports() {
    setup_.ports.chosen.resize(static_cast<size_t>(options_.nodes));
    int offset = 0;
    for (playground::NodePorts& node : setup_.ports.chosen) {
      TRY_ASSIGN(node.broker, reserve(options_.port == 0 ? 0 : options_.port + offset++));
    }
    for (playground::NodePorts& node : setup_.ports.chosen) {
      TRY_ASSIGN(node.controller, reserve(0));
      TRY_ASSIGN(node.admin, reserve(0));
      if (!options_.schema_registry) continue;
      TRY_ASSIGN(node.registry, reserve(0));
    }
    if (options_.schema_registry && options_.nodes > 1) {
      TRY_ASSIGN(setup_.ports.registry, reserve(0));
    }
    return {};
  }

  Result<int> reserve(int wanted) {
    auto port = playground::reserve_port(wanted);
    if (!port && wanted != 0) port.error().message += ". Choose another --port, or leave it out";
    TRY_ASSIGN(ports_.emplace_back(), std::move(port));
    return ports_.back().number;
  }

  // Such as a misspelt key. Nobody reads the log of a test run.
  void repeat_warnings_about_overrides() const {
    std::ifstream log(playground::node_log(folder_.path(), 1));
    for (std::string line; std::getline(log, line);) {
      const auto is_named = [&](const std::string& setting) {
        return line.contains(setting.substr(0, setting.find('=')));
      };
      if (line.contains("WARN") && std::ranges::any_of(options_.overrides, is_named)) warn_(line);
    }
  }

  Status create_topics(Supervisor& supervisor) const {
    for (const WantedTopic& topic : topics_) {
      std::vector<std::string> arguments{"topic", "create"};
      if (topic.partitions > 0) arguments.push_back("--partitions=" + std::to_string(topic.partitions));
      arguments.insert(arguments.end(), {"--", topic.name});
      TRY(supervisor.run_client(std::move(arguments)));
    }
    for (int node = 2; node <= options_.nodes && !topics_.empty(); ++node)
      TRY(await_topics(supervisor, node));
    return {};
  }

  // A client may ask any node first. Nodes learn of topics in the order of their creation.
  Status await_topics(Supervisor& supervisor, int node) const {
    for (const Instant until = playground::monotonic_now() + std::chrono::seconds(60);;) {
      Status shown = supervisor.run_client({"topic", "describe", "--", topics_.back().name}, node);
      if (shown || playground::monotonic_now() >= until) return shown;
    }
  }

  // Unlike the other clients, this one has the caller's directory and variables, and prints its errors.
  Result<Ending> apply_file(Supervisor& supervisor) {
    playground::ChildProcess command;
    std::vector<std::string> arguments{
        setup_.program, "apply",        "--timeout=60",
        kTestRunOption, folder_.path(), "--bootstrap-server=" + bootstrap_servers(setup_.ports)};
    if (options_.logins)
      arguments.push_back("--command-config=" + playground::admin_login_file(folder_.path()));
    arguments.emplace_back("--");
    arguments.insert(arguments.end(), spec_.files.begin(), spec_.files.end());
    TRY(command.start(std::move(arguments), [] {
      const int nowhere = ::open("/dev/null", O_WRONLY | O_CLOEXEC);
      return nowhere >= 0 && ::dup2(nowhere, STDOUT_FILENO) >= 0;
    }));
    return await_end(supervisor, command);
  }

  Result<Ending> serve_command(Supervisor& supervisor) {
    playground::ChildProcess command;
    TRY(command.start(options_.command, [this] {
      folder_.release();  // it may leave daemons behind, as build tools do
      return ::unsetenv("MOLDAU_CONTEXT") == 0 &&
             (!options_.schema_registry ||
              ::setenv("SCHEMA_REGISTRY_URL", registry_url(setup_.ports).c_str(), 1) == 0) &&
             (options_.logins ? ::setenv(playground::kLoginsVariable,
                                         playground::logins_folder(folder_.path()).c_str(), 1)
                              : ::unsetenv(playground::kLoginsVariable)) == 0 &&
             ::setenv("KAFKA_BOOTSTRAP_SERVERS", bootstrap_servers(setup_.ports).c_str(), 1) == 0 &&
             ::setenv(playground::kRunFolderVariable, folder_.path().c_str(), 1) == 0;
    }));
    return await_end(supervisor, command);
  }

  void serve_until(Supervisor& supervisor, const std::function<bool()>& is_done,
                   const playground::ChildProcess* command = nullptr) {
    const auto report_denials = [this] {
      if (options_.logins) denials_.read(folder_.path(), warn_);
    };
    supervisor.serve([&] { return report_denials(), is_done(); }, command);
    report_denials();
  }

  Ending await_end(Supervisor& supervisor, playground::ChildProcess& command) {
    int status = 0;
    const auto has_ended = [&] {
      status = command.update().value_or(0);
      return command.pid() == 0;
    };
    serve_until(supervisor, has_ended, &command);
    return WIFEXITED(status) ? Ending{.code = WEXITSTATUS(status)} : Ending{.signal = WTERMSIG(status)};
  }

  RunOptions options_;
  SpecPreview spec_;
  Denials denials_;
  std::ostream& out_;
  const std::function<void(const std::string&)> warn_;
  const int parent_ = ::getppid();
  TemporaryFolder folder_;
  std::vector<playground::ReservedPort> ports_;
  std::vector<WantedTopic> topics_;
  playground::Setup setup_;
};

}  // namespace

int run_command(std::span<const std::string> args, std::ostream& out, std::ostream& err) {
  const auto warn = [&err](const std::string& text) {
    err << "moldau run: " << escape_controls(text) << '\n';
  };
  RunOptions options;
  CLI::App app(std::string(kDescription), "moldau run");
  add_run_options(app, options);
  const auto dashes = std::ranges::find(args, "--");
  if (const auto code = parse_arguments(app, {args.begin(), dashes}, out, err)) return *code;
  if (!options.command.empty() || args.end() - dashes == 1) {
    warn("put the command after --, as in: moldau run --topic orders:3 -- pytest");
    return kWrongUse;
  }
  if (dashes != args.end()) options.command.assign(dashes + 1, args.end());
  options.has_nodes = app.count("--nodes") > 0;
  const Result<Ending> ending = TestRun(options, out, warn).run();
  if (ending) return ending->signal == 0 ? ending->code : end_by_signal(ending->signal);
  warn(ending.error().message);
  if (ending.error().code == ErrorCode::kBrokerNotAvailable && !options.keep)
    warn("add --keep to read the whole log");
  return ending.error().code == ErrorCode::kInvalidRequest ? kWrongUse : kRefused;
}

CommandSyntax syntax() {
  RunOptions unused;
  CLI::App app;
  add_run_options(app, unused);
  return syntax_of(app);
}

}  // namespace moldau::cli::test_run
