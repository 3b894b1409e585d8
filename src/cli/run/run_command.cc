#include "cli/run/run_command.h"

#include <fcntl.h>
#include <sys/wait.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <ostream>

#include "base/escape.h"
#include "cli/command_line.h"
#include "cli/playground/description.h"
#include "cli/playground/folder.h"
#include "cli/playground/sockets.h"
#include "cli/playground/supervisor.h"
#include "cli/run/settings.h"
#include "cli/run/temporary_folder.h"

namespace moldau::cli::test_run {
namespace {

using playground::Supervisor;

constexpr int kSignalCodeBase = 128;  // as in a shell

struct RunOptions {
  int nodes = 1;
  bool keep = false;
  std::vector<std::string> topics, overrides, command;
  std::string file;
};

void add_run_options(CLI::App& app, RunOptions& options) {
  app.add_option("COMMAND", options.command,
                 "after --: the command, which gets KAFKA_BOOTSTRAP_SERVERS; without one, print the "
                 "addresses as a line of JSON, and end with the parent process");
  app.add_option("--topic", options.topics, "a topic to create, as NAME or NAME:PARTITIONS; may be repeated")
      ->allow_extra_args(false);
  app.add_option("--apply", options.file, "a file for `moldau apply`, with topics, configurations and more")
      ->type_name("FILE")
      ->check(CLI::ExistingFile.description(""));
  app.add_option("--nodes", options.nodes,
                 "the number of nodes; `moldau playground kill 2` and its like control them")
      ->check(CLI::IsMember({1, playground::kNodeCount}))
      ->capture_default_str();
  app.add_option("--override", options.overrides, "key=value for all nodes; may be repeated")
      ->allow_extra_args(false);
  app.add_flag("--keep", options.keep, "keep the folder with the nodes' data and logs");
}

class TestRun {
 public:
  TestRun(const RunOptions& options, std::ostream& out, std::function<void(const std::string&)> warn)
      : options_(options), out_(out), warn_(std::move(warn)) {}

  Result<int> run() {
    TRY(prepare());
    if (options_.keep) warn_("the data and logs stay in " + folder_.path());
    Supervisor supervisor(setup_, {[](const std::string& /*change*/) {}, warn_});
    TRY(supervisor.start_nodes());
    repeat_warnings_about_overrides();
    TRY(create_topics(supervisor));
    if (!options_.file.empty()) TRY(apply_file(supervisor));
    if (supervisor.stop_signal() != 0) return kSignalCodeBase + supervisor.stop_signal();
    if (!options_.command.empty()) return serve_command(supervisor);
    print(out_, Format::kJson, describe_nodes(supervisor.snapshot(), folder_.path()));
    // Not PR_SET_PDEATHSIG: it comes when the parent's thread ends.
    if (out_.flush()) supervisor.serve([this] { return ::getppid() != parent_; });
    return kDone;
  }

 private:
  Status prepare() {
    for (const std::string& text : options_.topics) {
      TRY_ASSIGN(topics_.emplace_back(), parse_wanted_topic(text));
    }
    TRY(playground::check_overrides(options_.overrides));
    TRY_ASSIGN(setup_.program, playground::path_of_this_program());
    TRY(folder_.create(options_.keep));
    setup_.folder = folder_.path();
    setup_.overrides = options_.overrides;
    setup_.properties = test_properties(options_.nodes);
    setup_.ports.chosen.resize(static_cast<size_t>(options_.nodes));
    for (playground::NodePorts& node : setup_.ports.chosen) {
      for (int* port : {&node.broker, &node.controller, &node.admin}) {
        TRY_ASSIGN(ports_.emplace_back(), playground::reserve_port());
        *port = ports_.back().number;
      }
    }
    return {};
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
  Status apply_file(Supervisor& supervisor) const {
    playground::ChildProcess command;
    TRY(command.start({setup_.program, "apply", "--timeout=60",
                       "--bootstrap-server=" + bootstrap_servers(setup_.ports), "--", options_.file},
                      [] {
                        const int nowhere = ::open("/dev/null", O_WRONLY | O_CLOEXEC);
                        return nowhere >= 0 && ::dup2(nowhere, STDOUT_FILENO) >= 0;
                      }));
    if (exit_code_of(supervisor, command) == kDone) return {};
    return fail(ErrorCode::kInvalidConfig, options_.file + " was not applied");
  }

  Result<int> serve_command(Supervisor& supervisor) {
    playground::ChildProcess command;
    TRY(command.start(options_.command, [this] {
      folder_.release();  // it may leave daemons behind, as build tools do
      return ::unsetenv("MOLDAU_CONTEXT") == 0 &&
             ::setenv("KAFKA_BOOTSTRAP_SERVERS", bootstrap_servers(setup_.ports).c_str(), 1) == 0 &&
             ::setenv(playground::kRunFolderVariable, folder_.path().c_str(), 1) == 0;
    }));
    return exit_code_of(supervisor, command);
  }

  static int exit_code_of(Supervisor& supervisor, playground::ChildProcess& command) {
    int status = 0;
    const auto has_ended = [&] {
      status = command.update().value_or(0);
      return command.pid() == 0;
    };
    supervisor.serve(has_ended, &command);
    return WIFEXITED(status) ? WEXITSTATUS(status) : kSignalCodeBase + WTERMSIG(status);
  }

  const RunOptions& options_;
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
  const Result<int> code = TestRun(options, out, warn).run();
  if (code) return *code;
  warn(code.error().message);
  if (code.error().code == ErrorCode::kBrokerNotAvailable && !options.keep)
    warn("add --keep to read the whole log");
  return code.error().code == ErrorCode::kInvalidRequest ? kWrongUse : kRefused;
}

CommandSyntax syntax() {
  RunOptions unused;
  CLI::App app;
  add_run_options(app, unused);
  return syntax_of(app);
}

}  // namespace moldau::cli::test_run
