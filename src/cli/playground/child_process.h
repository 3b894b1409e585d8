// ChildProcess: a process that the playground or a test run has started.
//   1. It signals only a child that it has not reaped, so the process id cannot belong to another process.
//   2. The child ends with this object, and with the playground's process even if that is killed.
// The process must have one thread, and must not ignore SIGCHLD.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace moldau::cli::playground {

Result<std::string> path_of_this_program();

class ChildProcess {
 public:
  ChildProcess() = default;
  ~ChildProcess();
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;

  // Runs `arguments` (the first is the program) in `folder`, and appends its output to `log`.
  // It has its own process group: Ctrl-C reaches only the playground, which then stops it.
  Status start(std::vector<std::string> arguments, const std::string& folder, const std::string& log);
  // Runs `arguments` as a shell would, with this process's streams and process group. The child first calls `prepare`, and
  // ends if that fails.
  Status start(std::vector<std::string> arguments, const std::function<bool()>& prepare);
  void signal(int number) const;
  // Takes notice of pauses and of the end. Returns the wait status once, when the child has ended.
  std::optional<int> update();

  int pid() const { return pid_; }  // 0: there is no child
  bool is_paused() const { return paused_; }

 private:
  int pid_ = 0;
  bool paused_ = false;
};

}  // namespace moldau::cli::playground
