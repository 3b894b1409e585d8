#include "cli/playground/supervisor.h"

#include <fmt/format.h>
#include <sys/signalfd.h>

#include <algorithm>
#include <csignal>

#include "cli/playground/fault_file.h"
#include "cli/playground/folder.h"
#include "cli/playground/logins.h"
#include "cli/playground/sockets.h"

namespace moldau::cli::playground {
namespace {

constexpr Duration kStartLimit = std::chrono::seconds(120), kStopLimit = std::chrono::seconds(15);
constexpr Duration kSocketLimit = std::chrono::seconds(1);
constexpr int kStartingPollMs = 10, kIdlePollMs = 1000;

Result<io::Descriptor> take_signals() {
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGCHLD, SIG_DFL);
  sigset_t signals;
  sigemptyset(&signals);
  for (const int number : {SIGINT, SIGTERM, SIGQUIT, SIGUSR1, SIGUSR2, SIGCHLD}) sigaddset(&signals, number);
  struct sigaction hangup {};
  ::sigaction(SIGHUP, nullptr, &hangup);
  if (hangup.sa_handler != SIG_IGN) sigaddset(&signals, SIGHUP);  // nohup ignores it
  ::sigprocmask(SIG_BLOCK, &signals, nullptr);
  io::Descriptor descriptor(::signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC));
  if (!descriptor) return errno_error("cannot watch signals");
  return descriptor;
}

}  // namespace

// Everything that can be refused comes before --fresh deletes data.
Status Supervisor::open() {
  TRY_ASSIGN(signals_, take_signals());
  TRY_ASSIGN(lock_, lock_folder(setup_.folder));
  if (setup_.ports.forwards()) {
    TRY_ASSIGN(bootstrap_, listen_on_loopback(setup_.ports.bootstrap));
    TRY_ASSIGN(admin_, listen_on_loopback(setup_.ports.admin));
    for (int id = 1; id <= setup_.ports.node_count(); ++id) TRY(nodes_.check_ports_are_free(id));
  }
  if (setup_.ports.registry > 0) {
    TRY_ASSIGN(registry_, listen_on_loopback(setup_.ports.registry));
  }
  TRY_ASSIGN(control_, listen_for_control(setup_.folder));
  TRY(create_fault_file(setup_.folder));
  return prepare_nodes(setup_.folder, setup_.ports,
                       setup_.properties + "moldau.console.token=" + setup_.console_token + "\n",
                       setup_.fresh);
}

int64_t Supervisor::count(NodeState state) const {
  return std::ranges::count(seen_.nodes, state, &Snapshot::Node::state);
}

Status Supervisor::start_nodes() {
  TRY(open());
  for (int id = 1; id <= setup_.ports.node_count(); ++id) TRY(nodes_.perform({Verb::kStart, id}));
  seen_ = nodes_.snapshot();
  events_.on_change("waiting for the nodes to start; their logs are in " + setup_.folder);
  const Instant until = monotonic_now() + kStartLimit;
  while (count(NodeState::kRunning) < setup_.ports.node_count() && stop_signal_ == 0) {
    turn();
    for (int id = 1; id <= setup_.ports.node_count(); ++id) {
      const NodeState state = seen_.node(id).state;
      if (has_process(state) && (state == NodeState::kRunning || monotonic_now() < until)) continue;
      const std::string log = node_log(setup_.folder, id);
      return fail(ErrorCode::kBrokerNotAvailable,
                  fmt::format("node {} did not start. Its log {} ends with: {}", id, log, last_line_of(log)));
    }
  }
  return {};
}

Status Supervisor::run_client(std::vector<std::string> arguments, int node) {
  const std::string log = setup_.folder + "/configure.log";
  arguments.insert(std::ranges::find(arguments, "--"),
                   {"--timeout=60", "--bootstrap-server=" + loopback_address(setup_.ports.broker_of(node))});
  if (has_logins(setup_.folder))
    arguments.insert(std::ranges::find(arguments, "--"),
                     "--command-config=" + admin_login_file(setup_.folder));
  arguments.insert(arguments.begin(), setup_.program);
  ChildProcess command;
  TRY(command.start(std::move(arguments), setup_.folder, log));
  while (stop_signal_ == 0) {
    turn();
    const auto status = command.update();
    if (status == 0) break;
    if (status) return fail(ErrorCode::kInvalidConfig, last_line_of(log));
  }
  return {};
}

void Supervisor::serve(const std::function<bool()>& is_done, const ChildProcess* command) {
  phase_ = Phase::kRunning;
  while (stop_signal_ == 0 && !is_done()) turn(command);
}

// All at once: the last of three could not shut down in order, since it has no quorum.
void Supervisor::stop_nodes() {
  const bool was_running = phase_ == Phase::kRunning;
  phase_ = Phase::kEnding;
  if (was_running) events_.on_change("stopping the nodes; a second Ctrl-C kills them");
  stop_signal_ = 0;
  const Instant until = monotonic_now() + kStopLimit;
  const auto perform_on_all = [this](Verb verb) {
    for (int id = 1; id <= setup_.ports.node_count(); ++id)
      (void)nodes_.perform({verb, id});  // these two cannot fail
  };
  perform_on_all(Verb::kStop);
  for (seen_ = nodes_.snapshot(); std::ranges::any_of(seen_.nodes, has_process, &Snapshot::Node::state);
       turn())
    if (stop_signal_ != 0 || monotonic_now() >= until) perform_on_all(Verb::kKill);
}

void Supervisor::read_signals(const ChildProcess* command) {
  for (signalfd_siginfo info{}; ::read(signals_.get(), &info, sizeof info) > 0;) {
    const int number = static_cast<int>(info.ssi_signo);
    if (number == SIGCHLD) continue;
    const bool is_typed =
        info.ssi_code == SI_KERNEL && number != SIGHUP;  // the terminal sends it to the command too
    if (!command)
      stop_signal_ = number;
    else if (!is_typed)
      command->signal(number);
  }
}

void Supervisor::turn(const ChildProcess* command) {
  std::vector<pollfd> interests;
  for (const io::Descriptor* each : {&signals_, &control_, &bootstrap_, &admin_, &registry_})
    interests.push_back({each->get(), POLLIN, 0});
  forwarder_.add_interests(interests);
  ::poll(interests.data(), interests.size(), count(NodeState::kStarting) > 0 ? kStartingPollMs : kIdlePollMs);
  read_signals(command);
  nodes_.update();
  serve_control();
  report_changes();
  if (io::Descriptor client = accept_with_limit(bootstrap_, kSocketLimit))
    if (const auto node = nodes_.any_running()) forward(std::move(client), setup_.ports.broker_of(*node));
  if (io::Descriptor client = accept_with_limit(admin_, kSocketLimit)) {
    const auto active = nodes_.active_controller();
    if (const auto node = active ? active : nodes_.any_running())
      forward(std::move(client), setup_.ports.admin_of(*node));
  }
  if (io::Descriptor client = accept_with_limit(registry_, kSocketLimit))
    if (const auto node = nodes_.any_running()) forward(std::move(client), setup_.ports.of(*node).registry);
  forwarder_.transfer();
}

void Supervisor::forward(io::Descriptor client, int port) {
  if (io::Descriptor server = connect_to_loopback(port, kSocketLimit))
    forwarder_.add(std::move(client), std::move(server));
}

void Supervisor::serve_control() {
  const io::Descriptor client = accept_with_limit(control_, kSocketLimit);
  const auto text = client ? receive_message(client) : std::nullopt;
  if (text) send_message(client, encode_response(respond(*text)));
}

Result<Snapshot> Supervisor::respond(std::string_view text) {
  const auto request = decode_request(text);
  if (!request)
    return invalid_request("the playground does not know this request; is it of another release?");
  if (request->verb != Verb::kStatus && phase_ != Phase::kRunning)
    return invalid_request(phase_ == Phase::kStarting ? "the playground is still starting"
                                                      : "the playground is ending");
  TRY(nodes_.perform(*request));
  return nodes_.snapshot();
}

void Supervisor::report_changes() {
  const Snapshot now = nodes_.snapshot();
  for (int id = 1; id <= setup_.ports.node_count() && phase_ == Phase::kRunning; ++id) {
    const NodeState state = now.node(id).state;
    if (state == seen_.node(id).state) continue;
    const std::string log = node_log(setup_.folder, id);
    if (state == NodeState::kFailed)
      events_.on_failure(
          fmt::format("node {} has failed. Its log {} ends with: {}", id, log, last_line_of(log)));
    else
      events_.on_change(fmt::format("node {} is {}", id, name_of(state)));
  }
  seen_ = now;
}

}  // namespace moldau::cli::playground
