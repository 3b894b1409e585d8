// Session: what an action of a client command works with, and how it tells what went wrong.
#pragma once
#include <functional>
#include <iosfwd>
#include <string>

#include "base/time.h"
#include "cli/client/cluster.h"
#include "cli/report.h"

namespace moldau::cli {

inline constexpr int kDone = 0, kRefused = 1, kWrongUse = 2;  // exit codes

struct Session {
  Cluster& cluster;
  std::vector<io::Endpoint> admin;  // ports of nodes
  Format format;
  std::string command;  // as it was called: moldau topic create
  std::istream& in;
  std::ostream& out;
  std::ostream& err;
  std::function<WallMs()> wall_ms;
  std::function<Result<std::string>(const std::string& path)> read_file;  // whole
  bool terminal = false;

  int exit_code = kDone;
  // One thing of several failed: a line on standard error; the others go on.
  void failed(const Error& error);
  // A line on standard error that does not change the exit code.
  void warn(std::string_view message);
};

// Does the work and prints its result. An error ends the command; failed() lets it go on.
using Action = std::function<Status(Session&)>;

}  // namespace moldau::cli
