// ChildProcess: one run of this program that the playground has started.
//   1. It signals only a child that it has not reaped, so the process id cannot belong to another process.
//   2. The child ends with this object, and with the playground's process even if that is killed.
//   3. The child has its own process group: Ctrl-C reaches only the playground, which then stops it.
// The process must have one thread, and must not ignore SIGCHLD.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace moldau::cli::playground {

class ChildProcess {
 public:
  ChildProcess() = default;
  ~ChildProcess();
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;

  // Runs `arguments` (the first is the program) in `folder`, and appends its output to `log`.
  Status start(std::vector<std::string> arguments, const std::string& folder, const std::string& log);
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
