// The actions of `moldau playground` that cause faults without ending a process.
#pragma once
#include <functional>
#include <iosfwd>
#include <string>

#include "base/time.h"
#include "cli/playground/control.h"
#include "cli/report.h"

namespace CLI {
class App;
}  // namespace CLI

namespace moldau::cli::playground {

// A playground or test run that has just responded.
struct Running {
  std::string folder;
  Snapshot snapshot;
  Duration timeout;
  Format format;
  std::ostream& out;
};

using RunningAction = std::function<Status(const Running&)>;
// Returns the action's parser, for its own options.
using AddAction = std::function<CLI::App&(const char* name, const char* description, RunningAction run)>;

void add_rule_actions(const AddAction& add);     // fail, delay, drop-response, faults, clear-faults
void add_request_actions(const AddAction& add);  // move-leader, expire-member

}  // namespace moldau::cli::playground
