#include "cli/playground/child_process.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>

#include "base/assert.h"
#include "cli/playground/layout.h"
#include "cli/playground/sockets.h"

namespace moldau::cli::playground {
namespace {

[[noreturn]] void become_child(pid_t parent, int input, int output, const char* folder, char** arguments,
                               char** environment) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(1);  // the parent ended before the line above
  ::setpgid(0, 0);
  std::signal(SIGTERM, SIG_DFL);
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  if (::dup2(input, STDIN_FILENO) >= 0 && ::dup2(output, STDOUT_FILENO) >= 0 &&
      ::dup2(output, STDERR_FILENO) >= 0 && ::chdir(folder) == 0)
    ::execve(arguments[0], arguments, environment);
  std::perror(arguments[0]);
  ::_exit(127);
}

}  // namespace

ChildProcess::~ChildProcess() {
  if (pid_ == 0) return;
  signal(SIGKILL);
  ::waitpid(pid_, nullptr, 0);
}

Status ChildProcess::start(std::vector<std::string> arguments, const std::string& folder,
                           const std::string& log) {
  ASSERT(pid_ == 0, "the previous child has ended");
  const io::Descriptor input(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  if (!input) return errno_error("/dev/null");
  const io::Descriptor output(::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644));
  if (!output) return errno_error(log);
  std::vector<char*> words(arguments.size() + 1), environment;
  for (size_t i = 0; i < arguments.size(); ++i) words[i] = arguments[i].data();
  for (char** variable = environ; *variable; ++variable)
    if (!configures_node(*variable)) environment.push_back(*variable);
  environment.push_back(nullptr);
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child < 0) return errno_error("cannot start a process");
  if (child == 0)
    become_child(parent, input.get(), output.get(), folder.c_str(), words.data(), environment.data());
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
