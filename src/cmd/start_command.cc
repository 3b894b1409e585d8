#include "cmd/start_command.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/resource.h>
#include <unistd.h>

#include <climits>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "base/planted_bug.h"
#include "cli/playground/fault_file.h"
#include "cmd/machine_options.h"
#include "cmd/misplaced_data.h"
#include "cmd/node_console.h"
#include "cmd/read_node_options.h"
#include "cmd/ready_banner.h"
#include "cmd/service_manager.h"
#include "cmd/version.h"
#include "io/posix/posix_runtime.h"
#include "io/posix/posix_sources.h"
#include "server/disks/control_watch.h"
#include "server/node.h"
#include "server/options/access_options.h"

namespace moldau::cmd {
namespace {

// Four for the lane itself; the rest for segments and connections.
constexpr size_t kDescriptorsPerLane = 16;

// Text outside the log's own format: the banner and the last error.
std::string as_output(const io::LogStyle& style, io::Level level, const std::string& text) {
  if (!style.json) return text + "\n";
  return io::format_log_line(style, io::PosixClock().wall_ms(), level, "server", text);
}

int report_failure(const io::LogStyle& style, const std::string& sentence, bool was_running = false) {
  const bool is_full = sentence.ends_with(std::strerror(ENOSPC));
  const std::string text =
      fmt::format("{}: {}{}", was_running ? "cannot continue" : "cannot start", sentence,
                  is_full ? ". Free space on that disk or enlarge it, then start the node again." : "");
  io::OutputQueue(STDERR_FILENO).write(as_output(style, io::Level::kFatal, text));
  return 1;
}

void prepare_process() {
  // A closed standard descriptor would be reused for a segment or a socket, which would then receive log lines.
  for (const int descriptor : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
    if (::fcntl(descriptor, F_GETFD) < 0) ::open("/dev/null", O_RDWR);
  hide_new_files_from_others();
  // Kafka survives these: operators send SIGQUIT for a thread dump, and a file size limit makes a write fail.
  for (const int signal : {SIGQUIT, SIGXFSZ, SIGPIPE}) std::signal(signal, SIG_IGN);
}

// Raises the process's limit of descriptors as far as it may, and returns it.
size_t raise_descriptor_limit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return 1024;
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
  getrlimit(RLIMIT_NOFILE, &limit);
  return limit.rlim_cur;
}

// A port that a container publishes does not reach loopback. Commands look the address up with DescribeConfigs.
void open_default_admin_port(server::NodeOptions& options) {
  if (!options.admin_listener || !options.is_admin_listener_default) return;
  options.admin_listener->host.clear();
  options.given.emplace(server::kAdminListenerKey, fmt::format(":{}", options.admin_listener->port));
}

#ifdef MOLDAU_PLANTED_BUGS
// A build with planted bugs makes the one whose number the environment names.
void choose_planted_bug() {
  const char* chosen = std::getenv("MOLDAU_PLANTED_BUG");
  if (!chosen) return;
  planted_bug = static_cast<PlantedBug>(std::atoi(chosen));
  fmt::print("makes the planted bug {}\n", static_cast<int>(planted_bug));
  std::fflush(stdout);
}
#else
void choose_planted_bug() {}
#endif

}  // namespace

int run_start(const StartCommand& command) {
  prepare_process();
  choose_planted_bug();
  NodeConfiguration configuration{command.file, command.overrides, command.environment, command.in_container};
  if (!command.log_format.empty())
    configuration.overrides.push_back(fmt::format("{}={}", server::kLogFormatKey, command.log_format));
  auto options = read_node_options(configuration);
  if (!options) return report_failure({.json = wants_json_log(configuration)}, options.error().message);
  const io::LogStyle style{options->text(server::kLogFormatKey) == "json", options->node_id.value};
  if (const Status in_place = check_data_is_in_place(*options, command.file); !in_place)
    return report_failure(style, in_place.error().message);
  options->version = kVersion;
  if (!command.faults_folder.empty()) {
    const auto faults = cli::playground::map_parents_fault_file(command.faults_folder);
    if (!faults) return report_failure(style, faults.error().message);
    options->faults = *faults;
  }
  if (command.in_container) open_default_admin_port(*options);
  options->console_token = options->text(server::kConsoleTokenKey);
  if (options->console_token.empty()) options->console_token = io::PosixRandom().uuid().text();
  std::unique_ptr<server::Node> node;
  const auto serde = open_console_serde(*options, node);
  if (!serde) return report_failure(style, serde.error().message);

  int exit_code = 0;
  bool was_running = false;
  std::unique_ptr<io::PosixRuntime> runtime;
  const ServiceManager service_manager(std::getenv("NOTIFY_SOCKET"));
  const auto notify = [&](std::string_view state) {
    if (const Status sent = service_manager.notify(state); !sent)
      runtime->logger().warn("server", sent.error().message);
  };
  io::PosixOptions posix;
  posix.log_style = style;
  posix.listen_backlog = static_cast<int>(options->integer("socket.listen.backlog.size"));
  posix.control_lane = true;
  const bool may_be_replaced = options->is_broker && !options->is_only_voter() &&
                               options->boolean("broker.degradation.detection.enable");
  posix.admin_lane = options->admin_listener || may_be_replaced;
  posix.tier_lane = options->is_broker && options->boolean("remote.log.storage.system.enable");
  // A node that is only a controller has no work for data lanes.
  posix.lanes = options->is_broker ? static_cast<int>(options->integer("moldau.lanes")) : 1;
  options->descriptor_limit = raise_descriptor_limit();
  if (static_cast<size_t>(posix.lanes) * kDescriptorsPerLane > options->descriptor_limit)
    return report_failure(style,
                          fmt::format("moldau.lanes={} needs a limit of at least {} open files, but the "
                                      "limit is {}. Raise it, or set fewer lanes",
                                      posix.lanes, static_cast<size_t>(posix.lanes) * kDescriptorsPerLane,
                                      options->descriptor_limit));
  // There are still threads for flushes and reads while logs are loaded and created.
  posix.pool_threads += server::Node::busy_with_logs(*options);
  posix.on_stop_signal = [&](int) {
    notify("STOPPING=1");
    node->stop();
  };
  runtime = io::make_posix_runtime(std::move(posix));
  server::ControlWatch control_watch(*runtime);
  server::NodeEvents events;
  events.on_running = [&] {
    was_running = true;
    note_place_of_data(node->options(), command.file);
    if (may_be_replaced) control_watch.start(*node->inside().partitions);
    runtime->output().write(as_output(style, io::Level::kInfo, ready_banner(*node, style.json)));
    if (command.in_container)
      for (const std::string& line : kafka_ready_lines(node->options().node_id))
        runtime->output().write(as_output(style, io::Level::kInfo, line));
    notify("READY=1");
  };
  events.on_stopped = [&](const Status& closed) {
    if (!closed) exit_code = 1;
    runtime->stop();
  };
  events.on_failed = [&](const Error& error) {
    runtime->output().flush();
    exit_code = report_failure(style, error.message, was_running);
    // What is acknowledged is on disk; nothing that still runs may touch a directory that has failed.
    std::_Exit(exit_code);
  };
  // Half of the descriptors are for log segments; net::DescriptorShares divides the rest.
  const size_t open_files = std::min<size_t>(options->descriptor_limit / 2, 20'000);
  node = std::make_unique<server::Node>(*runtime, std::move(*options), open_files, std::move(events));
  auto console = attach_console(*runtime, *node, *serde);
  runtime->control_lane().post([&] { node->start(); });
  runtime->run();
  console.reset();
  node.reset();
  // The runtime's handlers end with it. A repeated signal must not change the exit code of a clean stop.
  sigset_t signals;
  sigfillset(&signals);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  return exit_code;
}

}  // namespace moldau::cmd
