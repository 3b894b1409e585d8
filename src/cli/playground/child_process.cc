#include "cli/playground/child_process.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <filesystem>

#include "base/assert.h"
#include "base/escape.h"
#include "cli/playground/layout.h"
#include "cli/playground/sockets.h"

namespace moldau::cli::playground {
namespace {

[[noreturn]] void become_child(pid_t parent, const std::function<bool()>& prepare, char** arguments) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(1);  // the parent ended before the line above
  if (prepare()) {
    for (const int number : {SIGTERM, SIGPIPE}) std::signal(number, SIG_DFL);
    sigset_t none;
    sigemptyset(&none);
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
    ::execvp(arguments[0], arguments);
  }
  const int code = errno == ENOENT ? 127 : 126;
  std::perror(("moldau: cannot run " + escape_controls(arguments[0])).c_str());
  ::_exit(code);
}

}  // namespace

Result<std::string> path_of_this_program() {
  std::error_code error;
  std::string path = std::filesystem::read_symlink("/proc/self/exe", error).string();
  if (error)
    return fail(ErrorCode::kUnknownServerError,
                "cannot find this program: /proc/self/exe: " + error.message());
  return path;
}

ChildProcess::~ChildProcess() {
  if (pid_ == 0) return;
  signal(SIGKILL);
  ::waitpid(pid_, nullptr, 0);
}

Status ChildProcess::start(std::vector<std::string> arguments, const std::string& folder,
                           const std::string& log) {
  const io::Descriptor input(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  if (!input) return errno_error("/dev/null");
  const io::Descriptor output(::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644));
  if (!output) return errno_error(log);
  std::vector<char*> environment;
  for (char** variable = environ; *variable; ++variable)
    if (!configures_node(*variable)) environment.push_back(*variable);
  environment.push_back(nullptr);
  return start(std::move(arguments), [&] {
    ::setpgid(0, 0);
    environ = environment.data();
    return ::dup2(input.get(), STDIN_FILENO) >= 0 && ::dup2(output.get(), STDOUT_FILENO) >= 0 &&
           ::dup2(output.get(), STDERR_FILENO) >= 0 && ::chdir(folder.c_str()) == 0;
  });
}

Status ChildProcess::start(std::vector<std::string> arguments, const std::function<bool()>& prepare) {
  ASSERT(pid_ == 0, "the previous child has ended");
  std::vector<char*> words(arguments.size() + 1);
  for (size_t i = 0; i < arguments.size(); ++i) words[i] = arguments[i].data();
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child < 0) return errno_error("cannot start a process");
  if (child == 0) become_child(parent, prepare, words.data());
  pid_ = child;
  return {};
}

void ChildProcess::signal(int number) const {
  if (pid_ > 0) ::kill(pid_, number);
}

std::optional<int> ChildProcess::update() {
  int status = 0;
  while (pid_ > 0 && ::waitpid(pid_, &status, WNOHANG | WUNTRACED | WCONTINUED) == pid_) {
    paused_ = WIFSTOPPED(status);
    if (WIFEXITED(status) || WIFSIGNALED(status)) {
      pid_ = 0;
      return status;
    }
  }
  return std::nullopt;
}

}  // namespace moldau::cli::playground
