// Session: what an action of a client command works with, and how it tells what went wrong.
#pragma once
#include <functional>
#include <iosfwd>
#include <set>
#include <string>

#include "base/time.h"
#include "cli/client_names.h"
#include "cli/phrases.h"
#include "cli/report.h"
#include "cli/schemas/schema_options.h"

namespace moldau::cli {

inline constexpr int kDone = 0, kRefused = 1, kWrongUse = 2;  // exit codes

struct Session {
  Cluster& cluster;
  std::vector<io::Endpoint> admin;  // ports of nodes; empty: find the active controller through the brokers
  Format format;
  std::string command;  // as it was called: moldau topic create
  std::istream& in;
  std::ostream& out;
  std::ostream& err;
  std::function<WallMs()> wall_ms;
  std::function<Result<std::string>(const std::string& path)> read_file;  // whole
  bool terminal = false;
  bool interactive = false;  // a person can answer a question
  std::function<std::function<bool()>()> catch_stop_signals;
  std::string command_config;  // the path of the client properties; empty: none
  SchemaEnvironment schemas;
  // Calls `use` with the cluster that a file of client properties names in bootstrap.servers.
  std::function<Status(const std::string& path, const std::function<Status(Cluster&)>& use)>
      with_other_cluster;

  // Waits until `out` is no longer in a pipe. False: the reader has left first, or `stop` holds. Null: `out` is no pipe.
  std::function<bool(const std::function<bool()>& stop)> await_reader;

  int exit_code = kDone;
  // One thing of several failed: a line on standard error; the others go on.
  void failed(const Error& error);
  // A line on standard error that does not change the exit code.
  void warn(std::string_view message);
  Warn warner() {
    return [this](const std::string& line) { warn(line); };
  }
  // For a node that is left out: only a warning if it lacks the feature, and otherwise a failure.
  std::function<void(const Error&)> skipper() {
    return [this](const Error& error) {
      error.code == ErrorCode::kUnsupportedVersion ? warn(error.message) : failed(error);
    };
  }
  // Warns, for each broker, that `missing` is not in the output.
  void warn_unresponsive(const std::set<BrokerId>& brokers, std::string_view missing);
  // On standard error, so that the output has the same form as that of a real run.
  void note_dry_run() { warn("dry run: nothing was changed"); }
  // Whether the output goes to a terminal, and not as JSON.
  bool is_read_by_person() const { return terminal && format == Format::kTable; }
  // Ends a change. A person gets `sentence`, as in "Deleted topic orders."; a pipe and JSON get `result`.
  // A table without rows means that nothing has changed: it gives no sentence, and is printed only as JSON.
  void conclude(std::string_view sentence, const Table& result);
  void conclude(std::string_view sentence, const Description& result);
  // The same for a change whose result is worth reading and has been printed: only a person gets the sentence.
  void conclude(std::string_view sentence);
  // Asks on standard error. Only "y" and "yes" agree.
  bool confirm(std::string_view question);
  // Before a change that destroys more than the command names. Shows the losses, if there are any. Without `yes` it asks at a
  // terminal, and refuses in a script.
  Status allow(std::span<const std::string> losses, bool yes);
};

// Does the work and prints its result. An error ends the command; failed() lets it go on.
using Action = std::function<Status(Session&)>;

}  // namespace moldau::cli
